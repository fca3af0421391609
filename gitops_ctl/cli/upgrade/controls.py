"""Shows, continues and cancels an upgrade."""

from collections.abc import Sequence
from functools import partial

from gitops_ctl.cli.output import echo
from gitops_ctl.cli.rollout.status import write_upgrade
from gitops_ctl.cli.upgrade.session import UpgradeSession
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import NotFound, Refused
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_bool, get_object, get_str
from gitops_ctl.devices.model.upgrade import decode_upgrade
from gitops_ctl.devices.upgrades.explain.progress import rollout_summary
from gitops_ctl.devices.upgrades.explain.spec_blocks import LiveRollout, build_cancel, build_resume
from gitops_ctl.devices.upgrades.explain.standing import RolloutStanding, decide_standing
from gitops_ctl.devices.upgrades.plan.frozen import parse_frozen_rollout
from gitops_ctl.devices.upgrades.proposals.canaries import describe_canaries
from gitops_ctl.devices.upgrades.proposals.desired import waits_after_canaries
from gitops_ctl.workflows.follow.rollouts import fetch_summary, list_rollouts, list_upgrades
from gitops_ctl.workflows.upgrade.live import LiveFleet
from gitops_ctl.workflows.upgrade.repository import UpgradeFiles


def show_upgrades(session: UpgradeSession, name: str) -> None:
    """Print where the named upgrade stands, or each one."""
    rollouts = session.cluster.run(partial(list_rollouts, namespace=session.namespace))
    shown = [obj for obj in rollouts if name in ("", get_str(obj, "metadata", "name"))]
    if name and not shown:
        raise NotFound(f"there is no upgrade {name}", hint="`gitops-ctl upgrade` lists them")

    summaries = [session.cluster.run(partial(fetch_summary, rollout=obj)) for obj in shown]
    session.report |= {"result": "Shown", "upgrades": summaries}
    for summary in summaries:
        write_upgrade(summary)
    if not _show_proposals(session, name) and not summaries:
        echo("There is no upgrade. Start one with `gitops-ctl upgrade IMAGE`.")


def continue_upgrade(session: UpgradeSession, name: str) -> None:
    """Let an upgrade go on after its canaries, or after a pause from Git."""
    files = session.open_files()
    fleet = session.fetch_fleet()
    paused = (RolloutStanding.CANARIES_PASSED, RolloutStanding.PAUSED)
    waiting = [key for key in files.rollouts if _get_standing(fleet, key) in paused]
    if not waiting:
        show_upgrades(session, name)
    name = choose_rollout(waiting, name, state="waits to be continued")

    live = fleet.rollouts[name]
    summary = session.cluster.run(partial(fetch_summary, rollout=live))
    write_upgrade(summary, with_next_step=False)
    results = _fetch_canary_results(session, live)
    echo(*(f"  {line}" for line in results))
    if session.uses_pull_requests and (url := get_str(summary, "pullRequest")):
        echo(f"The pull request {url} does the same, so a colleague can just approve that one.")

    session.ask("Upgrade and reload the remaining switches?")
    declared = get_object(files.rollouts[name].obj, "spec")
    files.set_block(name, "control", build_resume(LiveRollout(live, ()), declared, reason=""))
    session.report["name"] = name
    if session.commit(files.edits, f"{name}: continue", details="\n".join(results)):
        session.report["result"] = "Continued"
        echo("Next: `gitops-ctl follow`.")


def cancel_upgrade(session: UpgradeSession, name: str) -> None:
    """End an upgrade for good. One that was never approved, or that a restore has left out, is removed."""
    files = session.open_files()
    fleet = session.fetch_fleet()
    unfinished = [
        key
        for key, document in files.rollouts.items()
        if not _get_standing(fleet, key).has_ended and not get_bool(document.obj, "spec", "control", "cancel")
    ]
    _show_proposals(session, name)
    name = choose_rollout(unfinished, name, state="can be cancelled")

    if name in fleet.rollouts and get_object(files.rollouts[name].obj, "spec", "approval"):
        write_upgrade(session.cluster.run(partial(fetch_summary, rollout=fleet.rollouts[name])), with_next_step=False)
        echo("A step that a switch has begun ends as usual. Upgraded switches keep the new version.")
        plan_cancel(files, fleet, name)
    else:
        echo(f"{name} is not running, so its file is removed.")
        files.remove_document(files.rollouts[name])

    session.ask(f"Cancel {name}?")
    session.report["name"] = name
    if session.commit(files.edits, f"{name}: cancel"):
        session.report["result"] = "Cancelled"
    else:
        echo("Until then it is not cancelled. `gitops-ctl pause` stops it at once.")


def plan_cancel(files: UpgradeFiles, fleet: LiveFleet, name: str) -> None:
    """Plan the edit that cancels a live rollout."""
    declared = get_object(files.rollouts[name].obj, "spec")
    files.set_block(name, "control", build_cancel(LiveRollout(fleet.rollouts[name], ()), declared, reason=""))


def choose_rollout(candidates: Sequence[str], name: str, *, state: str) -> str:
    """Return the candidate with this name, or the only one. `state` says what the candidates have in common."""
    found = [candidate for candidate in candidates if name in ("", candidate)]
    if not found:
        message = f"no upgrade {f'named {name} ' if name else ''}{state}"
        raise Refused(message, code=ErrorCode.ROLLOUT_STATE, hint="`gitops-ctl upgrade` shows where each one stands")
    if len(found) > 1:
        message = f"more than one upgrade {state}: {format_list(found)}"
        raise Refused(message, code=ErrorCode.USAGE, hint="choose one with --name")
    return found[0]


def _fetch_canary_results(session: UpgradeSession, live: JsonObject) -> list[str]:
    """Return how the canaries did, or nothing if the upgrade is paused for another reason."""
    rollout = parse_frozen_rollout(live)
    if rollout is None or not waits_after_canaries(rollout):
        return []
    upgrades = session.cluster.run(partial(list_upgrades, rollout=live))
    return list(describe_canaries(rollout, list(map(decode_upgrade, upgrades))))


def _show_proposals(session: UpgradeSession, name: str) -> bool:
    """Name the steps that wait for a review, and return True if there are any."""
    proposals = session.list_proposals(name)
    how = "review of its pull request" if session.uses_pull_requests else "`gitops-ctl upgrade --approve`"
    for proposal in proposals:
        echo("", f"{proposal.branch} waits for a second person's {how}.")
        echo(f"  To drop it: `gitops-ctl review withdraw {proposal.argument}`")
    return bool(proposals)


def _get_standing(fleet: LiveFleet, name: str) -> RolloutStanding:
    return decide_standing(rollout_summary(fleet.rollouts.get(name, EMPTY), {}))
