"""Print what a commit will change before it is signed: each device's diff, the files, and the order of the writes."""

from collections.abc import Iterator, Sequence
from typing import Final

from gitops_ctl.app.changes.cluster_view import ClusterView
from gitops_ctl.app.changes.draft import CommitDraft
from gitops_ctl.app.changes.forecast import WaveForecast
from gitops_ctl.cli.nac.diff_output import print_diffs
from gitops_ctl.cli.output import echo
from gitops_ctl.core.conditions import format_list
from gitops_ctl.devices.config.explain.commit_specs import ChangedSpecs
from gitops_ctl.devices.config.explain.device_diff import DeviceDiff
from gitops_ctl.devices.config.explain.waves import format_estimate
from gitops_ctl.devices.config.plan.pace import DEFAULT_DEVICES_AT_ONCE

_SHOWN_WAVES: Final = 20
_IN_SYNC_FILE: Final = "(in sync.yaml, if `onboard` wrote the repository)"


def print_review(draft: CommitDraft, changed: ChangedSpecs, diffs: Sequence[DeviceDiff], view: ClusterView) -> None:
    """Print the preview of an unsigned commit: the diff of each device, and the files that change or are left out.

    It also names the devices that are not enforced and so will not be written, and says if the cluster could not be
    read.
    """
    print_diffs(diffs)
    policies = {(spec.namespace, spec.name): spec.settings["driftPolicy"] for spec in changed.after}
    edited = [(diff.name, policies.get((diff.namespace, diff.name))) for diff in diffs if diff.changes]
    if unwritten := [name for name, policy in edited if policy in ("report", "pause")]:
        echo(f"Not enforced, so nothing is written to {format_list(unwritten)}. To write it, add --enforce.")
    if view.error and "revert" in policies.values():
        echo(f"Not known: whether the devices can roll back, or need a consent or an opt-in ({view.error}).")
    configs = {spec.file for spec in (*changed.before, *changed.after)}
    others = [file.path + ("" if file.new else " (deleted)") for file in changed.files if file.path not in configs]
    counted = [f"{len(configs)} configuration {'file' if len(configs) == 1 else 'files'}"] if configs else []
    echo("", "The commit changes:", *(f"  {line}" for line in (*others, *counted)))
    print_left_out(draft)


def print_left_out(draft: CommitDraft) -> None:
    """Name the untracked files that are not committed."""
    if draft.left_out:
        echo(f"Untracked files that are not included (`git add` includes one): {format_list(draft.left_out)}")


def describe_waves(forecast: WaveForecast) -> Iterator[str]:
    """Yield lines that list the waves (groups of devices written at once), their total time, and what limits them."""
    fleet, changes, waves = forecast.fleet, forecast.changes, forecast.waves
    total = format_estimate(forecast.total_s)
    yield ""
    if fleet.limit == 1:
        yield f"{len(changes)} devices are written one at a time, in about {total}."
    else:
        yield f"{len(changes)} devices are written in {len(waves)} waves, in about {total}:"
        for number, wave in enumerate(waves[:_SHOWN_WAVES], 1):
            yield f"  {number}. {format_list([device.name for device in wave])}"
        if len(waves) > _SHOWN_WAVES:
            yield f"  and {len(waves) - _SHOWN_WAVES} more"
    if fleet.policy_limit:
        yield f"The fleet policy allows {fleet.policy_limit} at once. Its limits for zones and risk groups can add waves."
    elif not fleet.setting:
        yield f"To write several at once, add `devicesAtOnce: {DEFAULT_DEVICES_AT_ONCE}` beside `sourceRef` {_IN_SYNC_FILE}."
    elif fleet.limit == 1:
        yield f"`devicesAtOnce` is {fleet.setting}, which allows one device. For several, set it to 2 or more {_IN_SYNC_FILE}."
    if fleet.setting and fleet.limit > 1:
        cabling = fleet.build_cabling(changes)
        if alone := [
            item.device.name for item in changes if not item.is_harmless and not cabling.is_known(item.device)
        ]:
            yield f"CDP and LLDP do not show the neighbors of {format_list(alone)}, so each of these is written alone."
