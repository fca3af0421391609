"""`gitops-ctl diff`: show what a checkout would change in the cluster."""

from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from typing import Final

import click

from gitops_ctl.app.registry import register_domains
from gitops_ctl.cli.checkout_options import checkout_option, open_renderer
from gitops_ctl.cli.connection import ClusterTarget, cluster_options, require_namespace, run_with_client
from gitops_ctl.cli.namesakes import DiffCommand, format_device_diff, has_device
from gitops_ctl.cli.output import CommandResult, OutputFormat, Table, echo, output_option, write_result
from gitops_ctl.cli.scheduling.options import check_options
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.kube.resources import DEVICE_CONFIGS
from gitops_ctl.sync.drift.diff import format_differences
from gitops_ctl.sync.explain.model import (
    CheckoutComparison,
    DiffAction,
    DiffItem,
    LiveDiagnostic,
    lacks_permissions,
)
from gitops_ctl.workflows.checkout.diff import DiffOptions, compare_checkout
from gitops_ctl.workflows.projects.stale import find_stale

_COLUMNS: Final = ("ACTION", "OBJECT", "PLACE", "REASON")
_DEVICES_NOTE: Final = (
    "This compares the checkout with the objects in the cluster, not with the devices. `gitops-ctl plan` shows what "
    "your edits would send, and `gitops-ctl status` shows which devices differ from Git."
)


@click.command(cls=DiffCommand)
@click.argument("sync", required=False, default="")
@checkout_option
@click.option("--revision", default="", help="Commit to compare. Default: the work tree.")
@click.option(
    "--as-sync", is_flag=True, help="Impersonate the Sync's ServiceAccount, which requires permission to do so."
)
@cluster_options
@check_options
@output_option
def diff(  # noqa: PLR0913 - one parameter per option
    *,
    sync: str,
    directory: Path,
    revision: str,
    as_sync: bool,
    target: ClusterTarget,
    output: OutputFormat,
    options: SchedulingOptions,
) -> int:
    """Show what a checkout would change in the cluster.

    SYNC may be omitted if the namespace has only one. The command uses server-side dry runs and writes nothing.

    For the configuration of switches, use `gitops-ctl plan` or `gitops-ctl nac diff`.

    Exit code: 2 if something would change, 1 if an object is held or could not be checked, 0 if the cluster matches the
    checkout.
    """
    name = sync.removeprefix("gsync/").removeprefix("sync/")
    settings = DiffOptions(target.namespace, name, directory, revision, as_sync, open_renderer, options)
    with _suggest_device_diff(directory, sync):
        require_namespace(target.namespace)
        register_domains(options)
        comparison = run_with_client(target, partial(compare_checkout, settings=settings))

    write_result(build_diff_result(comparison), form=output)
    if output.is_table:
        echo(*format_details(comparison))
        if not as_sync and lacks_permissions(comparison):
            account = "use --as-sync if you may impersonate its ServiceAccount"
            echo(f"hint: you lack permissions that the Sync may have; {account}", err=True)
    _warn_about_stale_files(directory, revision)
    return comparison.exit_code


@contextmanager
def _suggest_device_diff(directory: Path, name: str) -> Iterator[None]:
    """Add `nac diff` to the hint of an error if `name` is a device, or is empty in a checkout with devices."""
    try:
        yield
    except GitopsError as error:
        if has_device(directory, name):
            advice = (
                f"for what your edits change on {name or 'the switches'}, run `{format_device_diff(directory, name)}`"
            )
            error.hint = "; ".join(filter(None, (error.hint, advice)))
        raise


def _warn_about_stale_files(directory: Path, revision: str) -> None:
    """Warn about Network as Code data that is not resolved yet, because the comparison sees only the resolved files."""
    try:
        stale = find_stale(directory, revision)
    except GitopsError as error:  # a partial clone may lack the data, and the comparison is still valid
        echo(f"note: the resolved files were not compared with their data: {error.message}", err=True)
        return
    for item in stale:
        echo(f"warning: {item.message}", err=True)
    if stale:
        echo(f"hint: `{format_device_diff(directory)}` shows what the data would change on each device", err=True)


def build_diff_result(comparison: CheckoutComparison) -> CommandResult:
    """Convert a checkout's comparison with the cluster into the output of `diff`. The table omits unchanged objects."""
    shown = [item for item in comparison.items if item.action is not DiffAction.SAME]
    rows = tuple((item.action.value, str(item.object), item.location, _format_reason(item)) for item in shown)
    data: JsonObject = {
        "sync": str(comparison.sync),
        "counts": {action.value: count for action, count in comparison.counts.items()},
        "prune": {"digest": comparison.removals.digest, "blocked": comparison.removals.blocked},
        **({"window": comparison.window} if comparison.window else {}),
        "items": [_item_to_json(item) for item in comparison.items],
        "findings": [_diagnostic_to_json(item) for item in comparison.findings],
    }
    names = tuple(str(item.object) for item in comparison.items if item.action.changes)
    return CommandResult("Diff", data, Table(_COLUMNS, rows), names)


def _diagnostic_to_json(item: LiveDiagnostic) -> JsonObject:
    return {
        "object": str(item.object),
        "file": item.file,
        "line": item.line,
        "reason": item.reason,
        "message": item.message,
    }


def _item_to_json(item: DiffItem) -> JsonObject:
    return {
        "action": item.action.value,
        "object": str(item.object),
        "file": item.file,
        "line": item.line,
        "reason": item.reason,
        "message": item.message,
        "changes": [
            {"pointer": change.pointer, "live": change.live, "wanted": change.desired} for change in item.changes
        ],
    }


def _format_reason(item: DiffItem) -> str:
    return ": ".join(part for part in (item.reason, item.message) if part)


def _is_device_config(item: DiffItem) -> bool:
    return any(item.object.group_kind == resource.gvk.group_kind for resource in DEVICE_CONFIGS.values())


def format_details(comparison: CheckoutComparison) -> Iterator[str]:
    """Yield the lines below the table of `diff`: changed fields, prune set, window, findings and totals."""
    for item in comparison.items:
        if item.changes:
            yield from ("", str(item.object), *(f"  {line}" for line in format_differences(item.changes)))
    if comparison.removals.digest:
        yield from ("", f"set to prune: {comparison.removals.digest}")
    if comparison.removals.blocked:
        yield f"prune is blocked: {comparison.removals.blocked}"
    if comparison.window:
        yield from ("", f"changes wait: {comparison.window}")
    for finding in comparison.findings:
        location = f"{finding.file}:{finding.line}"
        yield from ("", f"{finding.object} ({location}) would be {finding.reason}: {finding.message}")
    if any(_is_device_config(item) for item in comparison.items):
        yield from ("", _DEVICES_NOTE)
    counts = ", ".join(f"{count} {action.value}" for action, count in comparison.counts.items())
    yield from ("", f"{comparison.sync}: {counts or 'nothing is declared'}")
