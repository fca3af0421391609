"""Shows a frozen plan with its preflight, asks, and signs the approval of its hash."""

from collections.abc import Collection
from functools import partial

from gitops_ctl.cli.output import Table, echo, format_table
from gitops_ctl.cli.upgrade.session import UpgradeSession
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list, group_by_cause
from gitops_ctl.core.errors import BlockedError, Refused
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_str
from gitops_ctl.devices.model.device import Preflight
from gitops_ctl.devices.upgrades.evaluate.approval_block import build_approval
from gitops_ctl.devices.upgrades.evaluate.readiness import describe_outdated, list_unchecked_targets
from gitops_ctl.devices.upgrades.evaluate.status import get_recorded_fence
from gitops_ctl.devices.upgrades.plan.frozen import FrozenRollout, parse_frozen_rollout
from gitops_ctl.devices.upgrades.plan.waves import CANARY_WAVE, LAST_WAVE
from gitops_ctl.documents.edit.location import DocumentLocation
from gitops_ctl.trust.committing import find_local_signer
from gitops_ctl.workflows.follow.rollouts import fetch_summary
from gitops_ctl.workflows.upgrade.live import LiveFleet, wait_for_preflight
from gitops_ctl.workflows.upgrade.plan_text import describe_findings, describe_plan
from gitops_ctl.workflows.upgrade.targets import get_model


def wait_for_plan(session: UpgradeSession, name: str) -> tuple[FrozenRollout, LiveFleet]:
    """Wait for the frozen plan and the preflight of a rollout. Raises BlockedError if there is no plan."""
    fleet = wait_for_checks(session, name)
    return require_plan(session, name, fleet), fleet


def wait_for_checks(session: UpgradeSession, name: str, *, optional: Collection[str] = ()) -> LiveFleet:
    """Wait for the frozen plan and the preflight of a rollout, or until one of the `optional` targets is found down."""
    echo("Checking the switches, read-only. After Ctrl-C, the same command goes on from here.")
    session.report["name"] = name
    key = NamespacedName(session.namespace, name)
    return session.cluster.run(partial(wait_for_preflight, key=key, patience_s=session.timeout_s, optional=optional))


def require_plan(session: UpgradeSession, name: str, fleet: LiveFleet) -> FrozenRollout:
    """Return the rollout with its frozen plan. Raises BlockedError if there is no plan."""
    obj = fleet.rollouts.get(name, EMPTY)
    if rollout := parse_frozen_rollout(obj):
        return rollout

    session.report["result"] = "NotPlanned"
    causes = group_by_cause(fleet.list_unready(obj).items())
    causes = causes or [get_str(obj, "status", "message") or "the plan was not ready in time; see `gitops-ctl doctor`"]
    hint = "remove the cause and run `gitops-ctl upgrade IMAGE` again, or add --exclude DEVICE"
    raise BlockedError("\n".join((f"{name} cannot be planned yet:", *causes)), code=ErrorCode.ROLLOUT_STATE, hint=hint)


def approve_plan(
    session: UpgradeSession,
    rollout: FrozenRollout,
    fleet: LiveFleet,
    *,
    plan_only: bool,
    accepts_restarts: bool,
    must_sign: bool = False,
) -> None:
    """Show a plan, and sign its approval if it can run, the user may approve it, and they agree."""
    results = fleet.list_preflights(rollout)
    show_plan(session, rollout, fleet)
    require_runnable(session, rollout, fleet)

    files = session.open_files()
    others = _list_other_approvers(session, rollout, files.rollouts[rollout.name])
    next_step = f"`gitops-ctl upgrade --approve --name {rollout.name}`"
    session.report["result"] = "AwaitingApproval"
    if others and (url := session.cluster.run(partial(fetch_summary, rollout=rollout.obj)).get("pullRequest")):
        next_step += f" or approve {url}"
    if others and must_sign:
        hint = f"have {others} run {next_step}; in a shared checkout, with --key FILE"
        raise Refused("the trust policy needs another person for this plan", code=ErrorCode.REVIEW_REQUIRED, hint=hint)
    if others or plan_only:
        echo("", f"Nothing is sent until the plan is approved. Next, for {others or 'you'}: {next_step}.")
        return

    approval = build_approval(rollout, results)
    restarts = "acceptedRestarts" in approval
    if restarts:
        require_accepted_restarts(session, is_accepted=accepts_restarts)

    echo("")
    if not session.request.yes:
        echo("If you say no, the plan waits. `gitops-ctl upgrade --cancel` removes it.")
    session.ask(f"Approve this plan, and reload these switches{' with their applications' if restarts else ''}?")
    files.set_block(rollout.name, "approval", approval)
    if session.commit(files.edits, f"{rollout.name}: approve the plan"):
        session.report["result"] = "Approved"
        echo("The upgrade has started. Next: `gitops-ctl follow`. To stop it: `gitops-ctl pause`.")


def require_accepted_restarts(session: UpgradeSession, *, is_accepted: bool) -> None:
    """Refuse to restart hosted applications on --yes alone, since nobody has read their names."""
    if session.request.yes and not is_accepted:
        hint = "run `gitops-ctl upgrade --approve --yes --accept-restarts`, or plan anew with --exclude DEVICE"
        raise Refused("the reloads would restart hosted applications", code=ErrorCode.USAGE, hint=hint)


def show_plan(session: UpgradeSession, rollout: FrozenRollout, fleet: LiveFleet) -> None:
    """Print a plan, its switches and the findings, and add them to the report."""
    results = fleet.list_preflights(rollout)
    devices: list[JsonObject] = []
    for target in sorted(rollout.targets, key=lambda target: target.wave):
        device = fleet.devices.get(target.device_name)
        devices.append(
            {
                "device": target.device_name,
                "model": get_model(device) if device else "",
                "order": {CANARY_WAVE: "canary", LAST_WAVE: "last"}.get(target.wave, "later"),
                **_encode_preflight(results.get(target.device_name)),
            }
        )
    session.report |= {
        "name": rollout.name,
        "planHash": rollout.plan_hash,
        "plan": rollout.plan.obj,
        "devices": devices,
        "expectedWaves": rollout.expected_waves,
        "down": list(rollout.down_devices),
    }

    fields = ("device", "model", "runs", "order", "preflight")
    rows = tuple(tuple(get_str(item, field) for field in fields) for item in devices)
    table = format_table(Table(tuple(map(str.upper, fields)), rows), wide=True, width=None)
    echo("", f"Plan {rollout.name}", *(f"  {line}" for line in describe_plan(rollout)), "", *table.splitlines())
    if findings := list(describe_findings(rollout, results)):
        echo("", *findings)
    down = sorted(fleet.list_down(now=SystemClock().wall()) - {target.device_name for target in rollout.targets})
    if down and not rollout.plan.is_in_waves:
        echo(
            f"warning: no answer from {format_list(down)}. That counts as down, so the upgrade may wait until it is "
            "back, or retired with `gitops-ctl device retire`."
        )


def _encode_preflight(result: Preflight | None) -> JsonObject:
    if result is None:
        return {"preflight": "Pending"}
    return {
        "runs": ".".join(result.running_version.split(".")[:3]),
        "preflight": "Warned" if result.is_approvable and result.result == "Failed" else result.result,
        "hostedApplications": list(result.hosted_apps),
        "removals": list(result.removals),
        "findings": [
            {"check": check.name, "status": check.status, "reason": check.reason, "message": check.message}
            for check in result.checks
            if check.status != "Pass"
        ],
    }


def require_runnable(session: UpgradeSession, rollout: FrozenRollout, fleet: LiveFleet) -> None:
    """Raise if the plan is out of date, or a switch has not passed its preflight."""
    fence = get_recorded_fence(rollout.obj)
    cause = describe_outdated(rollout, fleet.devices, now=SystemClock().wall())
    if fence is not None:
        cause = fence.message or fence.reason
    if cause:
        session.report["result"] = "Outdated"
        hint = "run `gitops-ctl upgrade IMAGE` again, which makes a new plan"
        raise Refused(f"the plan is out of date: {cause}", code=ErrorCode.ROLLOUT_STATE, hint=hint)

    if failed := list_unchecked_targets(rollout, fleet.list_preflights(rollout)):
        session.report["result"] = "PreflightFailed"
        raise BlockedError(
            f"the checks have not passed on {format_list(failed)}, so no switch was changed",
            code=ErrorCode.ROLLOUT_STATE,
            hint="fix what is listed above and run this command again, or plan anew with --exclude DEVICE",
        )


def _list_other_approvers(session: UpgradeSession, rollout: FrozenRollout, document: DocumentLocation) -> str:
    """Name who can approve a plan if the user cannot; else return "". The commit is verified in any case."""
    policy = session.policy
    rule = policy.find_rule(path=document.file.as_posix(), verb="approve", kind=document.id.group_kind)
    signer = find_local_signer(session.checkout, policy)
    if rule is None or signer is None:
        return ""

    people = [person for person in policy.people.values() if policy.has_role(person.name, rule.roles)]
    if len(people) > 1 and not rule.is_distinct("approve") and not policy.requires_review:
        fix = f"remove `distinctFromAuthor: false` from rule {rule.number} of {policy.path}"
        echo(f"warning: authors may approve their own plans; to require a colleague, {fix}", err=True)

    author = get_str(rollout.plan.obj, "requestedBy") if rule.is_distinct("approve") else ""
    names = [person.name for person in people if person.kubernetes_user != author]
    if signer.key.owner.name in names:
        return ""
    return " or ".join(names) or f"a second person with the role {rule.roles[0]}"
