"""`gitops-ctl status`: show readiness and revisions, and the reason for anything that is not ready."""

import re
import sys
from collections.abc import Iterator, Sequence
from contextlib import nullcontext
from pathlib import Path
from typing import TYPE_CHECKING

import click

from gitops_ctl.api.names import CHECKING_RESOLVED_FILES, DRIVER_BY_CONFIG_KIND, RESOLVED_FILES_STALE
from gitops_ctl.cli.config_status import format_enforcing, format_next_steps, locate_values
from gitops_ctl.cli.connection import ClusterTarget, cluster_options, connect, find_cluster, run_async
from gitops_ctl.cli.database_watch import watch_database
from gitops_ctl.cli.kinds import GIT_SOURCE, SYNC
from gitops_ctl.cli.output import CommandResult, OutputFormat, Table, echo, output_option, write_result
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.json_value import JsonObject, get_int, get_list, get_object, get_objects, get_str
from gitops_ctl.core.system.gc_pause import pause_gc
from gitops_ctl.devices.model.names import ROLLOUT_KIND
from gitops_ctl.documents.files.worktree import find_repository_root
from gitops_ctl.jobs.registry import get_description
from gitops_ctl.jobs.repository import list_resume_words
from gitops_ctl.jobs.verdict import list_unread
from gitops_ctl.server.state import SystemDirectory
from gitops_ctl.sync.causes import unify_causes
from gitops_ctl.workflows.checkout.cluster import read_checkout_cluster
from gitops_ctl.workflows.status.manager import fetch_manager_hint
from gitops_ctl.workflows.status.objects import fetch_live_objects, is_acceptable, list_rows

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient

_REFRESH_S = 1.0
_CHECK_WAIT_S = 20.0
"""How long to wait for the manager to compare the resolved files of a new commit with its data."""
_AFTER_THE_LIST = re.compile(r"; (`gitops-ctl rights |a prune also needs |not pruned yet: )")
"""What the message of the condition Ready can have after the held objects."""
_COLUMNS = ("KIND", "NAMESPACE", "NAME", "READY", "REASON", "ENFORCED", "REVISION", "SINCE", "MESSAGE")


@click.command()
@click.option("-w", "--watch", is_flag=True, help="Refresh when something changes, until Ctrl-C.")
@cluster_options
@output_option
def status(*, watch: bool, target: ClusterTarget, output: OutputFormat) -> int:
    """Show the status of sources, Syncs and everything they drive.

    This includes Talos clusters and their operations, waiting proposals, device configurations, network controllers,
    rollouts and scheduling.
    With one repository of devices, the table has a row for it and for each device; `-o wide` shows the Kubernetes kinds.
    A warning names the kinds that you may not list. They do not count for the exit code.

    Exit code: 0 if everything is Ready, 1 otherwise. A migration, drain, rollout or configuration change in progress, a
    paused configuration and a waiting proposal count as Ready. A source whose resolved files are stale does not, nor
    do onboarded devices while the local system runs without their worker. A write that `pause` or `suspend` holds is
    not Ready. Neither is a device that lacks a new value of `secret`, or whose last check is too old.
    """
    # A single run mostly imports modules, and those leave no garbage.
    with nullcontext() if watch else pause_gc():
        return run_async(_run_status(target, watch=watch, form=output))


async def show_status(client: KubeClient, *, namespace: str) -> None:
    """Print the status table once."""
    _print_table(*await fetch_status(client, namespace=namespace), form=OutputFormat.TABLE, repaint=False)


async def fetch_status(client: KubeClient, *, namespace: str) -> tuple[list[JsonObject], list[str]]:
    """Return a summary of every object that `status` shows, and the kinds that the user may not list."""
    live = await fetch_live_objects(client, namespace)
    return list_rows(locate_values(live)), list_unread(live)


async def _run_status(target: ClusterTarget, *, watch: bool, form: OutputFormat) -> int:
    clock = SystemClock()
    deadline_s = clock.boot_s() + _CHECK_WAIT_S
    shown: tuple[list[JsonObject], str] | None = None
    async with connect(target) as client, watch_database(client, namespace=target.namespace):
        _warn_of_expiring_login(client)
        while True:
            items, unread = await fetch_status(client, namespace=target.namespace)
            has_devices = any(item.get("kind") in DRIVER_BY_CONFIG_KIND for item in items)
            unserved = build_worker_hint(target, has_devices=has_devices)
            hint = (await fetch_manager_hint(client, items) if items else "") or unserved
            is_checking = any(get_str(item, "reason") == CHECKING_RESOLVED_FILES for item in items)
            if not watch and not hint and is_checking and clock.boot_s() < deadline_s:
                await clock.sleep(_REFRESH_S / 4)
                continue
            if (items, hint) != shown:
                _print_table(items, unread, form=form, repaint=watch and sys.stdout.isatty())
                if hint:
                    echo(hint, err=True)
                shown = (items, hint)
            if not watch:
                if not any(get_str(item, "reason") == RESOLVED_FILES_STALE for item in items):
                    warn_of_edited_data(Path())
                return 0 if not unserved and all(map(is_acceptable, items)) else 1
            await clock.sleep(_REFRESH_S)


def _warn_of_expiring_login(client: KubeClient) -> None:
    from gitops_ctl.notify.trouble.expiry import find_own_login_trouble  # noqa: PLC0415 - slow to import

    for trouble in find_own_login_trouble(client.config, now=client.clock.wall()):
        echo(f"warning: {trouble.message}; {trouble.fix}", err=True)


def build_worker_hint(target: ClusterTarget, *, has_devices: bool = True) -> str:
    """Return a warning if the local system runs without a device worker for this checkout's namespace, or else "".

    The local system is the one that `onboard` recorded in the current checkout. Returns "" if `target` selects another
    cluster, or if the checkout has only Talos clusters, or only network controllers whose workers run.
    """
    recorded = find_cluster(target).recorded
    if recorded is None:
        return ""
    system = SystemDirectory(recorded.kubeconfig.parent)
    state = system.state() if recorded.kubeconfig == system.admin_kubeconfig else None
    if state is None or state.kind != "processes" or state.devices == recorded.namespace:
        return ""
    is_for_other_job = recorded.is_pinned or state.controllers == recorded.namespace  # `cni import` pins its checkout
    if is_for_other_job and not has_devices:
        return ""
    up = f"up --devices {recorded.namespace}" if is_for_other_job else "up"
    fix = f"run `{system.format_command('down')}`, then `{system.format_command(up)}` in this directory"
    return f"warning: the local system runs without its device worker, so no device is compared or written; {fix}"


def warn_of_edited_data(directory: Path) -> None:
    """Print a warning if the Network as Code data was edited after the per-device files were resolved from it.

    Does nothing unless `directory` is in a checkout that `onboard` set up.
    """
    if read_checkout_cluster(directory) is None:
        return
    from gitops_ctl.workflows.projects.resolve_cache import is_checkout_unchanged  # noqa: PLC0415 - slow to import

    checkout = find_repository_root(directory)
    if is_checkout_unchanged(checkout):
        return
    from gitops_ctl.workflows.projects.stale import find_stale_in_checkout  # noqa: PLC0415 - it loads the drivers

    for stale in find_stale_in_checkout(checkout):
        cause = f"the data was edited, and the resolved files in {stale.directory or '.'} are stale"
        echo(f"warning: {cause}. This status does not include the edit; `gitops-ctl commit` commits it.", err=True)


def _print_table(items: Sequence[JsonObject], unread: Sequence[str] = (), *, form: OutputFormat, repaint: bool) -> None:
    if repaint:
        click.clear()
    has_details = form is OutputFormat.TABLE
    has_devices = any(map(format_enforcing, items))
    is_plain = has_details and _has_only_devices(items)
    hidden = {"ENFORCED": not has_devices, "NAMESPACE": is_plain}
    columns = tuple(column for column in _COLUMNS if not hidden.get(column))
    shown = [{**item, "message": shorten_held_message(item)} if has_details else item for item in items]
    rows = tuple(_format_plain_rows(shown, columns) if is_plain else (_format_row(item, columns) for item in shown))
    names = tuple(f"{get_str(item, 'kind').lower()}/{get_str(item, 'name')}" for item in items)
    table = Table(columns, rows, droppable=("SINCE", "REVISION"))
    data: JsonObject = {"items": list(items), **({"unread": list(unread)} if unread else {})}
    write_result(CommandResult("StatusList", data, table, names), form=form)
    if unread:
        echo(f"warning: you may not list {', '.join(unread)}, so nothing is known of those", err=True)
    if has_details:
        if not items:
            echo("no GitSources or Syncs found; create them with `gitops-ctl bootstrap`", err=True)
        for item in items:
            _print_details(item, is_plain=is_plain)
            echo(*get_description(get_str(item, "kind")).format_details(item))
            if get_str(item, "kind") == ROLLOUT_KIND:
                _print_rollout(item, is_plain=is_plain)
        # The details of a rejected commit and of an upgrade have the next step already.
        others = (
            item for item in items if not item.get("rejected") and not (is_plain and item["kind"] == ROLLOUT_KIND)
        )
        echo(*format_next_steps(list(others)))


def _print_rollout(item: JsonObject, *, is_plain: bool) -> None:
    from gitops_ctl.cli.rollout.status import write_rollout, write_upgrade  # noqa: PLC0415 - few systems have a rollout

    if not is_plain:
        write_rollout(item)
    elif get_str(item, "ready") != "True":
        write_upgrade(item)


def _has_only_devices(items: Sequence[JsonObject]) -> bool:
    """Return True if the summaries are of one GitSource, one Sync and device configurations, all in one namespace.

    That is what `onboard` sets up. There may be rollouts too, and their pull requests.
    """
    kinds = (get_str(item, "kind") for item in items if not get_str(item, "purpose").startswith("rollout-"))
    others = [kind for kind in kinds if kind not in (*DRIVER_BY_CONFIG_KIND, ROLLOUT_KIND)]
    has_devices = any(get_str(item, "kind") in DRIVER_BY_CONFIG_KIND for item in items)
    namespaces = {get_str(item, "namespace") for item in items}
    return others == [GIT_SOURCE.name, SYNC.name] and has_devices and len(namespaces) == 1


def _format_plain_rows(items: Sequence[JsonObject], columns: Sequence[str]) -> Iterator[tuple[str, ...]]:
    """Yield the rows of a repository and its devices. The Sync gets one only if it is behind, or is not Ready."""
    source, sync, *devices = (item for item in items if get_str(item, "kind") not in (ROLLOUT_KIND, "Proposal"))
    upgrades = [
        {**item, "message": get_str(item, "progress")} for item in items if get_str(item, "kind") == ROLLOUT_KIND
    ]
    is_applied = get_str(sync, "ready") == "True" and get_str(sync, "revision") == get_str(source, "revision")
    for kind, group in (
        ("repository", [source] if is_applied else [source, sync]),
        ("device", devices),
        ("upgrade", upgrades),
        ("pull request", [item for item in items if get_str(item, "kind") == "Proposal"]),
    ):
        yield from ((kind, *_format_row(item, columns)[1:]) for item in group)


def _print_details(item: JsonObject, *, is_plain: bool = False) -> None:
    label = "/".join(text for name in ("kind", "namespace", "name") if (text := get_str(item, name)))
    label = f"repository {get_str(item, 'name')}" if is_plain else label
    for pause in get_objects(item, "pauses"):
        namespace = get_str(pause, "namespace") or get_str(item, "namespace")
        echo("", f"{label}: since {get_str(pause, 'since') or 'an unknown time'}, {get_str(pause, 'message')}")
        echo(f"  to go on: gitops-ctl {' '.join(list_resume_words(pause))} -n {namespace}")
    rejected = get_object(item, "rejected")
    if rejected:
        echo("", f"{label}: rejected commit {get_str(rejected, 'commit')[:12]}")
        if command := get_str(rejected, "recoverCommand"):
            echo(f"  to recover: {command}", "              or `recover ratify`, to keep the change")
        for name in ("reason", "person", "key", "path", "verb", "rule", "hint"):
            if get_str(rejected, name):
                echo(f"  {name + ':':<8}{get_str(rejected, name)}")
    if recoveries := get_objects(item, "recoveries"):
        record = recoveries[-1]
        echo(
            "",
            f"{label}: last recovery {get_str(record, 'commit')[:12]} by {get_str(record, 'person')}, for the rejected "
            f"commit {get_str(record, 'rejected')[:12]} ({get_str(record, 'reason')})",
        )
    held = get_objects(item, "held")
    if held:
        echo("", f"{label}: {get_int(item, 'heldCount', default=len(held))} held")
        echo(*format_held_objects(held))
        _print_remainder(get_int(item, "heldCount") - len(held))
    drift = get_objects(item, "drift")
    if drift:
        echo("", f"{label}: {get_int(item, 'driftCount', default=len(drift))} drifted")
        for entry in drift:
            pointers = ", ".join(map(str, get_list(entry, "pointers")))
            manager = f" by {get_str(entry, 'manager')}" if get_str(entry, "manager") else ""
            more = f" and {get_int(entry, 'more')} more fields" if get_int(entry, "more") else ""
            echo(f"  {get_str(entry, 'object')}: {get_str(entry, 'change')}{manager} {pointers}{more}".rstrip())
        _print_remainder(get_int(item, "driftCount") - len(drift))


def _print_remainder(count: int) -> None:
    if count > 0:
        echo(f"  and {count} more; run `gitops-ctl diff` in a checkout to list all")


def _format_row(item: JsonObject, columns: Sequence[str] = _COLUMNS) -> tuple[str, ...]:
    if get_str(item, "kind") != "TopologySource":  # its revision is no commit
        item = {**item, "revision": get_str(item, "revision")[:12]}
    item = {**item, "enforced": format_enforcing(item)}
    return tuple(get_str(item, column.lower()) for column in columns)


def format_held_objects(held: Sequence[JsonObject]) -> Iterator[str]:
    """Yield the lines for the entries of `status.held`. Objects that share a cause are listed above it."""
    # List root causes before the objects that only wait for them.
    entries = sorted(held, key=lambda entry: get_str(entry, "reason") == ErrorCode.DEPENDENCY_NOT_READY.reason)
    groups: dict[str, list[str]] = {}
    for subject, cause in unify_causes([_describe_entry(entry) for entry in entries]):
        groups.setdefault(cause, []).append(subject)
    for cause, subjects in groups.items():
        if len(subjects) == 1:
            yield f"  {subjects[0]}: {cause}"
        else:
            yield from (*(f"  {subject}" for subject in subjects), f"    all {len(subjects)}: {cause}")


def _describe_entry(entry: JsonObject) -> tuple[str, str]:
    place = f" ({get_str(entry, 'file')}:{get_int(entry, 'line')})" if get_str(entry, "file") else ""
    return f"{get_str(entry, 'object')}{place}", f"{get_str(entry, 'reason')}: {get_str(entry, 'message')}"


def shorten_held_message(summary: JsonObject) -> str:
    """Return a summary's message with its list of held objects replaced by "N held, see below".

    Any other message is returned unchanged.
    """
    message = get_str(summary, "message")
    held = get_objects(summary, "held")
    is_list = held and message.startswith(get_str(held[0], "object"))
    if not is_list or get_str(summary, "reason") != ErrorCode.OBJECTS_HELD.reason:
        return message
    rest = _AFTER_THE_LIST.search(message)
    return f"{get_int(summary, 'heldCount') or len(held)} held, see below{message[rest.start() :] if rest else ''}"
