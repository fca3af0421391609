"""Finds the configuration history of a device, and the entry that a time or an id names."""

import re
import tempfile
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Final

import click

from gitops_ctl.api.object_names import build_object_name, validate_name, validate_namespace
from gitops_ctl.cli.checkout_options import checkout_option
from gitops_ctl.cli.connection import ClusterTarget, is_cluster_named, kubeconfig_options, run_with_client
from gitops_ctl.cli.installation import guess_system
from gitops_ctl.cli.option_groups import group_options
from gitops_ctl.cli.output import echo
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.duration import to_seconds
from gitops_ctl.core.errors import GitopsError, NotFound, Refused
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.repository.git_cli import read_git_config, run_git
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.config.history.location import SETTING, open_location
from gitops_ctl.devices.config.history.model import HistoryEntry
from gitops_ctl.devices.config.history.reader import HistoryReader
from gitops_ctl.devices.config.history.repository import HistoryRepository
from gitops_ctl.devices.config.history.states import StoredState
from gitops_ctl.workflows.checkout.cluster import read_checkout_cluster

_SETUP_HINT: Final = f"start the system with --history; if that is a URL, run `git config {SETTING} URL` here"
_TIME_HINT: Final = "give a time such as 2026-03-01T14:30, or an age such as 2h or 7d"

location_option = click.option(
    "--history",
    "location",
    metavar="URL|DIRECTORY",
    default="",
    help=f"The configuration history. Default: the Git setting {SETTING}, or that of the running system.",
)


@dataclass(frozen=True, slots=True)
class HistorySource:
    """Where to look for the history of a device. `location` is `--history`, and `directory` is the checkout."""

    location: str
    namespace: str
    directory: Path
    kubeconfig: Path | None
    context: str | None


def history_options[T](function: Callable[..., T]) -> Callable[..., T]:
    """Add DEVICE and `source_options`, which are the arguments of `open_history`."""
    return click.argument("device")(source_options(function))


def source_options[T](function: Callable[..., T]) -> Callable[..., T]:
    """Add `--history`, `--namespace`, `-C` and the kubeconfig, which the command receives as `source`."""
    function = group_options("source", HistorySource)(function)
    namespace = click.option("-n", "--namespace", default="", help="Needed if several have a device of this name.")
    return location_option(namespace(checkout_option(kubeconfig_options(function))))


@dataclass(frozen=True, slots=True)
class DeviceHistory:
    """The recorded running configurations of one device. There is at least one entry, and the newest is first."""

    repository: HistoryRepository
    device: NamespacedName
    entries: list[HistoryEntry]
    has_gap: bool = False
    """The worker was asked, and could not confirm that the newest entry is what the device has."""

    def require_current(self) -> None:
        """Raise NotFound if the latest change of the device may be missing."""
        if self.has_gap:
            hint = "run this again when `gitops-ctl history` can read the device"
            raise NotFound(f"the present configuration of {self.device.name} is not known", hint=hint)

    def read_state(self, entry: HistoryEntry) -> StoredState:
        return self.repository.read_state(entry)

    def find_previous(self, entry: HistoryEntry) -> HistoryEntry | None:
        return next(iter(self.entries[self.entries.index(entry) + 1 :]), None)

    def select(self, when: str, *, now: datetime) -> HistoryEntry:
        """Return the entry that `when` names: a unique prefix of its id, or a time or age at which it was current.

        A prefix needs 7 characters or more. Raises NotFound for a time before the first entry, and Refused for other
        text.
        """
        named = [entry for entry in self.entries if len(when) >= 7 and entry.id.startswith(when)]
        if len(named) == 1:
            return named[0]
        hint = f"{_TIME_HINT}, or a value of the column ID in `gitops-ctl history {self.device.name}`"
        at = parse_time(when, now, hint=hint)
        if (entry := next((entry for entry in self.entries if entry.at <= at), None)) is None:
            first = self.entries[-1]
            message = f"the history of {self.device.name} begins at {to_rfc3339(first.at)}, after {when}"
            raise NotFound(message, hint=f"its first entry is {first.id[:12]}")
        return entry


def parse_time(text: str, now: datetime, *, hint: str = _TIME_HINT) -> datetime:
    """Parse an ISO date or time, or an age before `now` such as `2h` or `7d`. Otherwise raise Refused with `hint`."""
    with suppress(ValueError, OverflowError):
        if age := re.fullmatch(r"([0-9]{1,5})([dw])", text):
            return now - timedelta(days=int(age[1]) * (7 if age[2] == "w" else 1))
        return now - timedelta(seconds=to_seconds(text))
    # Without the dash, an id that happens to have only digits could pass for a date.
    with suppress(ValueError, OverflowError):
        if "-" in text:
            return datetime.fromisoformat(text).astimezone(UTC)
    raise Refused(f"{text!r} is not a time that is understood", code=ErrorCode.USAGE, hint=hint)


def list_locations(directory: Path, kubeconfig: Path | None = None) -> list[str]:
    """Return where the configuration history is: `git config gitops-ctl.history`, or else the local system."""
    if configured := read_git_config(SETTING, directory=directory):
        return [configured]
    return list(map(str, guess_system(directory, kubeconfig).list_histories()))


def require_locations(given: str, directory: Path, kubeconfig: Path | None = None) -> list[str]:
    """Return where the configuration history is: `given`, `git config gitops-ctl.history`, or the local system.

    The first of these that is not empty is used. Raises NotFound if there is none.
    """
    if not (locations := [given] if given else list_locations(directory, kubeconfig)):
        raise NotFound("no configuration history is known here", hint=_SETUP_HINT)
    return locations


@contextmanager
def open_history(device: str, source: HistorySource, *, refresh: bool = False) -> Iterator[DeviceHistory]:
    """Yield the configuration history of a device, from a directory, from a URL, or else from the network worker.

    From a URL, only the device's branch is fetched, with the user's Git settings. With `refresh` and no `--history`, the
    worker is asked to read the device first. If that fails, a known directory or URL is used, with a warning.

    Raises:
        NotFound: there is no history, or none of this device.
        Refused: USAGE, the fetch failed, or several namespaces have the device.
    """
    name = build_object_name(device)
    namespace = source.namespace
    recorded = read_checkout_cluster(source.directory)
    target = ClusterTarget(source.kubeconfig, source.context, validate_namespace(namespace))
    with tempfile.TemporaryDirectory(prefix="gitops-ctl-history-") as scratch:
        repositories, has_gap = (
            _open_repositories(name, source.location, source.directory, target, Path(scratch), refresh=refresh)
            if name
            else ([], False)
        )
        found = {space: repository for repository in repositories for space in repository.list_namespaces(name)}
        if len(found) > 1 and not namespace and recorded and recorded.namespace in found:
            namespace = recorded.namespace
        spaces = [space for space in found if namespace in ("", space)]
        if not spaces:
            hint = "`gitops-ctl history` lists the devices that have entries, and those that could not be read"
            raise NotFound(f"the history has no device {device}", hint=hint)
        if len(spaces) > 1:
            message = f"the namespaces {format_list(spaces)} have a device {device}"
            raise Refused(message, code=ErrorCode.USAGE, hint="choose one with --namespace")
        repository = found[spaces[0]]
        key = NamespacedName(spaces[0], name)
        yield DeviceHistory(repository, key, repository.list_entries(key), has_gap)


def _open_repositories(
    name: str, location: str, directory: Path, target: ClusterTarget, scratch: Path, *, refresh: bool
) -> tuple[list[HistoryRepository], bool]:
    """Return the repositories that may have the device, and whether its latest change may be missing in them."""
    has_gap = False
    locations = [location] if location else list_locations(directory, target.kubeconfig)
    if not location and (refresh or not locations) and is_cluster_named(target):
        try:
            repository, gaps = run_with_client(
                target,
                lambda client: HistoryReader(client, target.namespace).fetch_device(
                    validate_name(name), scratch, refresh=refresh
                ),
            )
        except GitopsError as error:
            if not locations:
                raise
            has_gap = True
            echo(f"warning: {name} was not read again, so its latest change may be missing: {error.message}", err=True)
        else:
            echo(*(f"warning: the latest change may be missing: {gap.describe()}" for gap in gaps), err=True)
            return [repository], bool(gaps)
    wanted = NamespacedName(target.namespace or "*", name)
    locations = require_locations(location, directory, target.kubeconfig)
    return [open_location(item, wanted, scratch, run_git) for item in locations], has_gap
