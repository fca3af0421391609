"""`gitops-ctl follow`: follow a commit device by device until it has landed or stopped."""

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from typing import Final

import click

from gitops_ctl.api.names import POLICY_PATH
from gitops_ctl.cli.checkout_options import checkout_option
from gitops_ctl.cli.connection import ClusterTarget, cluster_options, connect, run_async
from gitops_ctl.cli.output import CommandResult, OutputFormat, Table, echo, write_result
from gitops_ctl.cli.rollout.status import write_upgrade
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import Forbidden, NotFound
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.core.repository.history import is_ancestor
from gitops_ctl.devices.config.grant_reasons import GrantReason
from gitops_ctl.devices.upgrades.explain.standing import RolloutStanding
from gitops_ctl.jobs.state import CommitStage
from gitops_ctl.trust.checkout import Checkout, open_checkout
from gitops_ctl.trust.review_branches import ProposedChange, ReviewBranches, is_own_proposal, list_waiting_proposals
from gitops_ctl.workflows.changes.hosted_apps import describe_restarts, list_moved_hosts
from gitops_ctl.workflows.checkout.cluster import read_checkout_cluster
from gitops_ctl.workflows.follow.follower import CommitFollower, FollowRequest
from gitops_ctl.workflows.follow.migration_steps import MigrationProgress
from gitops_ctl.workflows.follow.migrations import MigrationFollower, require_committed_steering, select_migrations
from gitops_ctl.workflows.follow.rollouts import (
    RolloutFollower,
    combine_results,
    describe_unread_rollouts,
    list_rollouts,
    select_changed,
)
from gitops_ctl.workflows.follow.steps import FollowReason, FollowResult, FollowStep, decide_result, is_finished
from gitops_ctl.workflows.projects.stale import find_stale_in_commit
from gitops_ctl.workflows.status.manager import fetch_manager_hint

_TIMEOUT_S: Final = 600.0
_VERDICTS: Final = {
    FollowResult.LANDED: "has landed",
    FollowResult.NOT_WRITTEN: "was not written to every device",
    FollowResult.STOPPED: "has stopped and needs a person",
    FollowResult.STALE: "did not bring its data to the devices, because its resolved files are stale",
    FollowResult.TIMED_OUT: "is still on its way; follow it again, or with a longer --timeout",
}
_MIGRATION_VERDICTS: Final = {
    **_VERDICTS,
    FollowResult.LANDED: "has finished",
    FollowResult.NOT_WRITTEN: "was cancelled",
}
_COUNTED_AS: Final = {
    CommitStage.APPLIED: "written",
    CommitStage.UNCHANGED: "had it already",
    CommitStage.COMPARED: "only compared, not written",
    CommitStage.PAUSED: "paused, not written",
    CommitStage.ROLLED_BACK: "rolled back",
    CommitStage.WRITING: "being written",
}


@dataclass(frozen=True, slots=True)
class _Outcome:
    """The last step of each object that a commit passes, and the last state of each upgrade and migration."""

    steps: Sequence[FollowStep]
    upgrades: Sequence[JsonObject] = ()
    migrations: Sequence[MigrationProgress] = ()


@click.command()
@click.argument("revision", metavar="[COMMIT]", default="")
@click.option(
    "--timeout",
    type=click.FloatRange(min=0),
    help="Seconds to wait. Default: 600, and no limit for an upgrade or a migration.",
)
@click.option("--upgrade", is_flag=True, help="Follow the current software upgrade, whichever commit started it.")
@click.option("--migration", is_flag=True, help="Follow the current kube-proxy migration, whichever commit started it.")
@checkout_option
@cluster_options
@click.option("-o", "--output", type=click.Choice(["json", "yaml"]), help="Output format. Progress goes to stderr.")
def follow(  # noqa: PLR0913 - one parameter per option
    *,
    revision: str,
    timeout: float | None,
    directory: Path,
    output: str | None,
    target: ClusterTarget,
    upgrade: bool,
    migration: bool,
) -> int:
    """Follow COMMIT (default: HEAD) through the cluster to each device, network controller or cluster that it changes.

    `A..B` follows all that changed from A to B, such as a push of several commits. The cluster is asked to fetch at
    once. Devices that it releases, as a consent does, and those that get a new value of `gitops-ctl secret` are
    followed too. Stopping this command stops nothing on the devices; `gitops-ctl pause` does. A software upgrade or a
    kube-proxy migration that the commit changes is followed too. A migration shows the pull request that it waits for.

    Exit code: 0 if it has landed; 1 if it failed, halted, waits for a person, was rejected, is not pushed or has stale
    resolved files; 2 if something was not written, such as in report mode or after the canaries of an upgrade, or cannot
    be assessed; 3 if the time is up, or would be before its window opens. Without COMMIT, it is also 1 while a change that you
    proposed waits for approval.
    """
    with open_checkout(directory) as checkout:
        base, commit = _parse_range(checkout, revision or "HEAD")
        if not revision and (recorded := read_checkout_cluster(checkout.path)) and recorded.is_pinned:
            require_committed_steering(checkout.path)
        stale = find_stale_in_commit(directory, commit)
        proposals = [] if revision else list_waiting_proposals(checkout)
        own = [proposal for proposal in proposals if is_own_proposal(checkout, proposal)]
        by_pull_request = bool(own) and ReviewBranches.find(checkout).uses_pull_requests(POLICY_PATH)
        if others := [proposal.name for proposal in proposals if proposal not in own]:
            echo(f"note: not approved yet, and so not applied: {format_list(others)}", err=True)
        request = FollowRequest(checkout, commit, base, target.namespace, _TIMEOUT_S if timeout is None else timeout)
        outcome = run_async(
            _follow(target, request, timeout, err=output is not None, upgrade=upgrade, migration=migration)
        )

    steps = outcome.steps
    if not any(map(_is_stopped_at_source, steps)):  # resolving would adopt the data of a rejected commit
        echo(*(f"error: in {commit[:12]}, {item.message}" for item in stale), err=True)
    result = decide_result(steps, is_stale=bool(stale), has_proposal=bool(own))
    result = combine_results(result, outcome.upgrades, *(item.result for item in outcome.migrations))
    if output is None:
        _print_result(commit, outcome, is_stale=bool(stale))
        echo(*_describe_proposals(own, by_pull_request=by_pull_request))
    else:
        data: JsonObject = {
            "commit": commit,
            "result": result.value,
            "stale": [item.to_json() for item in stale],
            "notApproved": [proposal.name for proposal in own],
            "objects": [step.to_json() for step in steps if not step.is_device],
            "devices": [step.to_json() for step in steps if step.is_device],
            "upgrades": list(outcome.upgrades),
            "migrations": [item.to_json() for item in outcome.migrations],
        }
        write_result(CommandResult("Follow", data, Table((), ())), form=OutputFormat(output))
    return result.exit_code


def _is_stopped_at_source(step: FollowStep) -> bool:
    """Return True if the commit is pushed, and its GitSource does not accept it."""
    is_source = step.kind == "GitSource" and not step.is_object
    return is_source and step.stage.is_failure and step.reason != FollowReason.NOT_PUSHED


def _parse_range(checkout: Checkout, text: str) -> tuple[str, str]:
    first, dots, last = text.partition("..")
    commit = checkout.commit((last or "HEAD") if dots else first)
    base = checkout.commit(first) if dots else ""
    if base and (base == commit or not is_ancestor(checkout.store, base, commit)):
        raise click.UsageError(f"{first} is not before {last or 'HEAD'} in the history")
    return base, commit


async def _follow(
    target: ClusterTarget, request: FollowRequest, timeout_s: float | None, *, upgrade: bool, migration: bool, err: bool
) -> _Outcome:
    """Follow the commit, and then its upgrades and migrations, for which `timeout_s` counts anew."""
    show = partial(echo, err=err)
    warn = partial(echo, err=True)
    is_onboarded = read_checkout_cluster(request.checkout.path) is not None
    report = partial(_print_step, advised={}, err=err, is_onboarded=is_onboarded)
    async with connect(target) as client:
        if hint := await fetch_manager_hint(client, ()):
            echo(hint, err=True)
        steps = await CommitFollower(client, request, report, show, warn).follow()
        is_applied = all(step.is_target or step.stage is CommitStage.APPLIED for step in steps)
        if not (is_applied or upgrade or migration):
            return _Outcome(steps)

        hosts = list_moved_hosts(request.checkout.store, request.base, request.commit, request.namespace)
        show(*await describe_restarts(client, hosts))

        try:
            rollouts = _select_rollouts(await list_rollouts(client, request.namespace), request, any_upgrade=upgrade)
        except Forbidden:
            if upgrade:
                raise
            rollouts = []
            for step in describe_unread_rollouts(request.checkout.store, request.base, request.commit):
                report(step)
                steps.append(step)
        clusters = await select_migrations(client, request, any_commit=migration, warn=warn)
        upgrades = await RolloutFollower(client, show, timeout_s=timeout_s).follow(rollouts)
        migrations = await MigrationFollower(client, show, timeout_s=timeout_s).follow(clusters)
        return _Outcome(steps, upgrades, migrations)


def _select_rollouts(live: Sequence[JsonObject], request: FollowRequest, *, any_upgrade: bool) -> list[NamespacedName]:
    """Return the rollouts to follow, and name the unfinished ones that the commit does not change."""
    if not live:
        if any_upgrade:
            raise NotFound("there is no upgrade to follow", hint="start one with `gitops-ctl upgrade IMAGE`")
        return []

    unfinished = [obj for obj in live if get_str(obj, "status", "phase") not in ("Succeeded", "Cancelled")]
    if any_upgrade:
        followed = unfinished or live[-1:]
    else:
        followed = select_changed(request.checkout.store, request.base, request.commit, live)
    if others := [get_str(obj, "metadata", "name") for obj in unfinished if obj not in followed]:
        echo(f"note: the upgrade {format_list(others)} has not finished; see `gitops-ctl follow --upgrade`", err=True)
    return list(map(NamespacedName.from_object, followed))


def _print_result(commit: str, outcome: _Outcome, *, is_stale: bool) -> None:
    own = [step for step in outcome.steps if not step.is_for_secret]
    secrets = [step for step in outcome.steps if step.is_for_secret]
    result = decide_result(own, is_stale=is_stale)
    has_operations = outcome.upgrades or outcome.migrations
    if secrets and result is FollowResult.LANDED:  # that may be long ago, so its devices are not counted
        echo("", f"Commit {commit[:12]} {_VERDICTS[result]}.", _summarize_secret(secrets))
    elif secrets:
        echo("", _summarize(commit, result, own), _summarize_secret(secrets))
    elif not has_operations or result is not FollowResult.LANDED or any(step.is_device for step in own):
        echo("", _summarize(commit, result, own))

    for summary in outcome.upgrades:
        write_upgrade(summary, with_devices=False)
        if get_str(summary, "standing") == RolloutStanding.RUNNING and (cause := get_str(summary, "cause")):
            echo(f"  now:  {cause}")
    for progress in outcome.migrations:
        _print_migration(progress)


def _print_migration(progress: MigrationProgress) -> None:
    goal = "Cilium" if progress.target == "replaced" else "kube-proxy"
    echo("", f"The migration of {progress.cluster.name} to {goal} {_MIGRATION_VERDICTS[progress.result]}.")
    if progress.message and progress.result is not FollowResult.TIMED_OUT:
        echo(f"  {progress.message}")
    if progress.next_step:
        echo(f"  next: {progress.next_step}")


def _print_step(step: FollowStep, *, advised: dict[str, str], err: bool, is_onboarded: bool) -> None:
    """Print the stage of one object. In a checkout of `onboard`, a source or a Sync is called "repository".

    Each advice is printed once, and not if the message has its command. `advised` remembers for which object.
    """
    kind = "repository" if is_onboarded and not step.is_object else step.kind
    name = step.name if step.is_device else f"{kind} {step.name}"
    if step.stage is CommitStage.WRITING:
        step = replace(step, reason="", message="")
    reason = f" ({step.reason})" if step.reason not in ("", step.stage_name) else ""
    echo(f"{name}: {step.stage_name}{reason}{step.message and f': {step.message}'}", err=err)
    advices = [advice for advice in (step.next_step, *step.other_steps) if advice not in step.named_steps]
    if not step.next_step or not advices:
        return

    first, *others = advices
    first = f"as for {advised[first]} above" if first in advised else first
    echo(f"  next: {first}", *(f"  or:   {other}" for other in others if other not in advised), err=err)
    for advice in advices:
        advised.setdefault(advice, name)


def _describe_proposals(proposals: Sequence[ProposedChange], *, by_pull_request: bool) -> Iterator[str]:
    for proposal in proposals:
        yield f"Your change {proposal.name} is not approved yet, and so not applied."
        if by_pull_request:
            yield f"  next: open a pull request for {proposal.branch}, and merge it once it is approved"
            yield "  or:   if it is merged already, run `git pull`"
        else:
            yield f"  next: a colleague runs `gitops-ctl review approve {proposal.argument}`"
            yield "  or:   if they have done so in their own clone, run `git pull`"


def _count_devices(steps: Sequence[FollowStep]) -> list[str]:
    counts = Counter(step.stage for step in steps if step.is_device)
    return [f"{counts[stage]} {_COUNTED_AS.get(stage, stage.lower())}" for stage in CommitStage if counts[stage]]


def _summarize_secret(steps: Sequence[FollowStep]) -> str:
    verdict = _VERDICTS[decide_result(steps, is_stale=False)]
    return f"The new secret {verdict}. Devices: {'; '.join(_count_devices(steps))}."


def _summarize(commit: str, result: FollowResult, steps: Sequence[FollowStep]) -> str:
    parts = _count_devices(steps)
    devices = f" Devices: {'; '.join(parts)}." if parts else ""
    objects = [step for step in steps if step.is_object]
    if result is FollowResult.LANDED and not parts and not objects:
        devices = " It changes the configuration of no device."
    if results := [f"{step.kind} {step.name}: {step.stage}" for step in objects]:
        devices += f" {format_list(results)}."

    verdict = _VERDICTS[result]
    if result is FollowResult.NOT_WRITTEN and not parts:
        verdict = "is applied, but was not written or cannot be assessed"
    if result is FollowResult.STOPPED and not is_finished(steps):
        verdict = "needs a person, and is still on its way to other devices; `gitops-ctl pause` stops it"
    elif result is FollowResult.TIMED_OUT and is_finished(steps):
        is_staged = any(step.reason == GrantReason.STAGE_PENDING for step in steps)
        awaited = "a stage that does not start" if is_staged else "a window that does not open"
        verdict = f"waits for {awaited} within --timeout; follow it again then"
    return f"Commit {commit[:12]} {verdict}.{devices}"
