"""`gitops-ctl nac diff`: compares the devices of two revisions, or shows the drift that the workers last found."""

from collections.abc import Sequence
from pathlib import Path
from typing import Final, cast

import click

from gitops_ctl.api.object_names import build_object_name
from gitops_ctl.cli.checkout_options import checkout_option
from gitops_ctl.cli.connection import ClusterTarget, cluster_options, run_async
from gitops_ctl.cli.nac.diff_output import print_diffs, write_diffs
from gitops_ctl.cli.nac.observed import fetch_observations, preview_enforcing
from gitops_ctl.cli.nac.options import report_problems
from gitops_ctl.cli.output import OutputFormat, echo
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import NotFound
from gitops_ctl.core.ids import sort_names
from gitops_ctl.core.system.gc_pause import pause_gc
from gitops_ctl.devices.config.explain.device_diff import DeviceDiff, compare_fleets
from gitops_ctl.devices.config.explain.device_spec import DeclaredSpec
from gitops_ctl.devices.config.explain.text import DiffForm
from gitops_ctl.trust.checkout import Checkout, open_checkout
from gitops_ctl.workflows.projects.revisions import load_commit, load_work_tree
from gitops_ctl.workflows.projects.stale import StaleDirectory, find_stale

EXIT_DIFFERENT: Final = 2
_REMOVAL_NOTE: Final = (
    "note: what leaves the data may stay on the device, for example if Git does not own it yet; "
    "`gitops-ctl plan --enforce` shows what each device loses"
)


@click.command("diff")
@click.option("--device", metavar="NAME", help="Only this device.")
@click.option("--from", "old", metavar="REVISION", help="The old revision. Default: HEAD.")
@click.option("--to", "new", metavar="REVISION", help="The new revision. Default: the working tree.")
@checkout_option
@click.option(
    "--observed", is_flag=True, help="Compare each configuration in the cluster with its device, as last read."
)
@cluster_options
@click.option("--no-fold", is_flag=True, help="List each device separately, even if several have the same change.")
@click.option(
    "-o",
    "--output",
    type=click.Choice(["cli", "yang", "json", "yaml", "name"]),
    help="IOS commands, YANG paths, or a format for scripts. Default: the keys of the data.",
)
def command(  # noqa: PLR0913 - one parameter per option
    *,
    device: str | None,
    observed: bool,
    no_fold: bool,
    output: str | None,
    old: str | None,
    new: str | None,
    directory: Path,
    target: ClusterTarget,
) -> int:
    """Show what changes on each device between two revisions, or what differs on the devices now.

    Raw data in the working tree is resolved first, so an edit shows before `nac resolve` has written it. For a change
    that turns on enforcing, the cluster is asked what differs on the device.
    Exit code 0: no difference; 2: differences, or stale resolved files; 1: something could not be compared.
    """
    if observed and (old or new):
        raise click.UsageError("--observed cannot be combined with --from and --to")
    if observed:
        objects = run_async(fetch_observations(target, directory))
        diffs = [diff for diff in _select(objects, device, target.namespace, where="the cluster") if not diff.is_empty]
    else:
        diffs = _compare_revisions(directory, old, new, device=device, namespace=target.namespace)
    if any(diff.enforced for diff in diffs):
        diffs = preview_enforcing(diffs, target)
    stale = find_stale(directory, new)
    if output in ("json", "yaml", "name"):
        write_diffs(diffs, form=OutputFormat(output), stale=stale)
    else:
        messages = [_describe_stale(item, is_committed=bool(new)) for item in stale]
        print_diffs(diffs, form=cast("DiffForm", output or "data"), fold=not no_fold, stale=messages)
        if not observed and any(change.operation == "remove" for diff in diffs for change in diff.changes):
            echo(_REMOVAL_NOTE, err=True)
    if any(diff.error for diff in diffs) or any(item.error for item in stale):
        return 1
    return EXIT_DIFFERENT if diffs or stale else 0


@pause_gc()
def _compare_revisions(
    directory: Path, old: str | None = None, new: str | None = None, *, device: str | None = None, namespace: str = ""
) -> list[DeviceDiff]:
    """Return a diff for each device whose configuration differs between the revisions `old` and `new`.

    The defaults are HEAD and the working tree.
    """
    with open_checkout(directory) as checkout:
        is_first_commit = old is None and checkout.repository.head_is_unborn
        before = [] if is_first_commit else _load_revision(checkout, old or "HEAD")
        after = _load_revision(checkout, new)
    selected = {id(spec) for spec in _select([*before, *after], device, namespace, where="either revision")}
    return compare_fleets(*([spec for spec in specs if id(spec) in selected] for specs in (before, after)))


def _load_revision(checkout: Checkout, revision: str | None) -> list[DeclaredSpec]:
    """Return the device configurations at `revision`, or in the working tree if it is None.

    An error in the files ends the command.
    """
    specs, errors = load_commit(checkout, revision) if revision else load_work_tree(checkout.path)
    report_problems(errors, checkout.path)
    return specs


def _select[Item: (DeclaredSpec, DeviceDiff)](
    items: Sequence[Item], device: str | None, namespace: str, *, where: str
) -> list[Item]:
    """Return the items that match `device` and `namespace`. None or "" matches all.

    Raises NotFound if none matches, so that a typo does not look like "no difference". `where` says in that error where
    the items came from.
    """
    name = build_object_name(device or "")
    matches = [
        item
        for item in items
        if (device is None or name in (item.device, item.name)) and (not namespace or item.namespace in ("", namespace))
    ]
    if not matches:
        known = format_list(sort_names({item.device for item in items}))
        fix = "`gitops-ctl nac resolve PATH --write DIR` writes them from raw data"
        hint = f"the devices are {known}" if known else fix
        raise NotFound(
            f"there is no IOSXEConfig or IOSXRConfig{f' for the device {device}' if device else ''} in {where}",
            hint=hint,
        )
    return matches


def _describe_stale(stale: StaleDirectory, *, is_committed: bool) -> str:
    """Return the note on stale resolved files. For valid data in the working tree, it suggests `gitops-ctl commit`."""
    if is_committed or stale.error:
        return stale.message
    fixes = f"`gitops-ctl commit` resolves and commits the data; `{stale.command}` only resolves it"
    return f"the resolved files in {stale.directory or '.'} are stale: {fixes}"
