"""Predicts from Git and the last status what will keep a configuration change from being written. No I/O.

The worker decides on the device's running configuration. Git holds only a part of that, so the need for a signed
consent is reported as likely, and never as certain.
"""

from collections.abc import Iterator
from dataclasses import dataclass, replace
from typing import Final

from gitops_ctl.api.cisco.device import CiscoDevice
from gitops_ctl.api.view import view_as
from gitops_ctl.core.json_value import JsonObject, get_object
from gitops_ctl.devices.config.driver import load_driver
from gitops_ctl.devices.config.explain.device_diff import DeviceDiff
from gitops_ctl.devices.config.explain.device_spec import DeclaredSpec
from gitops_ctl.devices.config.explain.live_config import LiveConfig
from gitops_ctl.devices.config.explain.lost_secrets import describe_lost_secrets
from gitops_ctl.devices.config.worker.decision import find_write_blocker
from gitops_ctl.devices.drivers.base import LockoutFinder
from gitops_ctl.devices.drivers.lockouts import describe_lockout
from gitops_ctl.devices.drivers.model import TransactionMode
from gitops_ctl.devices.yang.plan.model import Change, is_mass_removal
from gitops_ctl.devices.yang.tables.engine import InvalidConfiguration, render_configuration
from gitops_ctl.devices.yang.tree import ConfigNode

_NEEDS_CONSENT: Final = "so it will probably wait for a signed consent; `gitops-ctl follow` then gives the command"
_WAITS_FOR_CONSENT: Final = "It will probably wait for a signed consent; `gitops-ctl follow` then gives the command"
_OTHERWISE_WAITS: Final = "Otherwise the write will probably wait for the consent management-change"


@dataclass(frozen=True, slots=True)
class WriteObstacle:
    """What a write will wait for: the reason of a blocker, or the type of a consent. `cause` starts the message."""

    reason: str
    message: str
    cause: str = ""


@dataclass(frozen=True, slots=True)
class PlannedWrite:
    """A change of one device. `config` is the live IOSXEConfig and `device` its CiscoDevice; both may be empty."""

    old: DeclaredSpec | None
    new: DeclaredSpec
    diff: DeviceDiff
    config: JsonObject
    device: JsonObject
    obstacles: tuple[WriteObstacle, ...] = ()


def forecast_obstacles(write: PlannedWrite) -> Iterator[WriteObstacle]:
    """Yield what will probably keep a change from being written to the device: a blocker, or a consent to be signed.

    Those that come from earlier differences on the device are in the notes of the diff instead.
    """
    old = write.old
    # A CLI block is sent once, and again only if its name or its text changes.
    blocks = [text for name, text in write.new.cli.items() if old is None or old.cli.get(name) != text]
    if not write.diff.changes and not blocks:
        return

    # A device that has not reported its mode is taken to have a confirmed commit. No rollback covers a CLI block.
    live = LiveConfig(write.config)
    reported_mode = live.status.transaction_mode
    mode = next((item for item in TransactionMode if item == reported_mode), TransactionMode.CONFIRMED_COMMIT)
    lacks_rollback = bool(blocks) or not mode.has_rollback_timer
    if lacks_rollback:
        yield from _forecast_blocker(write, live, mode)

    # Without an earlier spec, Git does not show what the write replaces or removes.
    if old is None:
        return
    yield from _forecast_management_consent(write, blocks, lacks_rollback=lacks_rollback)
    if write.diff.lost_secrets:
        cause = describe_lost_secrets(write.diff.lost_secrets)
        yield WriteObstacle("ManagementChange", f"{cause}. {_OTHERWISE_WAITS}", cause)
    yield from _forecast_mass_removal(old, write.new, write.diff.changes)


def _forecast_blocker(write: PlannedWrite, live: LiveConfig, mode: TransactionMode) -> Iterator[WriteObstacle]:
    """Yield the blocker of a write that the device cannot roll back, unless its CiscoDevice allows such writes."""
    allows_unconfirmed = bool(view_as(CiscoDevice, write.device).spec.allow_unconfirmed_writes)
    blocker = find_write_blocker(mode, write.new.driver, allows_unconfirmed=allows_unconfirmed)
    if blocker is None:
        return

    # With differences that are pending on the device, the notes of the diff already have the last plan's blockers.
    noted = (live.last_plan.blockers or ()) if write.diff.pending else ()
    if all(item.reason != blocker.reason for item in noted):
        yield WriteObstacle(blocker.reason, f"nothing will be written ({blocker.reason}): {blocker.message}")


def _forecast_management_consent(
    write: PlannedWrite, blocks: list[str], *, lacks_rollback: bool
) -> Iterator[WriteObstacle]:
    changes = write.diff.changes
    not_new = (change for change in changes if change.operation != "create")

    # A rollback protects only the worker's own access, and not that of people. So a login needs a consent even with one.
    if risks := _list_lockout_risks(write):
        cause = describe_lockout(risks)
        yield WriteObstacle("ManagementChange", f"{cause}. {_WAITS_FOR_CONSENT}", cause)
    elif any(load_driver(write.new.driver).is_login_change(change) for change in not_new):
        yield _build_consent("ManagementChange", "this replaces or removes a login")
    # Any other change that cuts the worker off is undone by the device's timer, if one runs.
    elif lacks_rollback and _risks_access(write, changes, blocks):
        yield _build_consent("ManagementChange", "this changes management access without a rollback")


def _forecast_mass_removal(
    old: DeclaredSpec, new: DeclaredSpec, changes: tuple[Change, ...]
) -> Iterator[WriteObstacle]:
    # A write removes what Git owns, and nothing is owned under `report`. There, only `spec.removals` removes anything.
    chosen = [get_object(removal, "inline") for removal in new.removals if removal not in old.removals]
    if old.settings["driftPolicy"] != "revert" and not chosen:
        return
    # Each removed entry is at least one change, so a small diff needs no rendering.
    if not is_mass_removal(sum(change.operation == "remove" for change in changes), owned=0):
        return

    before = _list_entries(_render(old))
    for data in chosen:
        before |= _list_entries(_render(replace(new, configuration=data, secrets={})))
    removed = len(before - _list_entries(_render(new)))

    # The entries in Git stand for those that the worker owns.
    if is_mass_removal(removed, owned=len(before)):
        yield _build_consent("MassRemoval", f"this removes {removed} of {len(before)} entries")


def _build_consent(reason: str, cause: str) -> WriteObstacle:
    return WriteObstacle(reason, f"{cause}, {_NEEDS_CONSENT}", cause)


def _list_lockout_risks(write: PlannedWrite) -> list[str]:
    driver = load_driver(write.new.driver)
    if not isinstance(driver, LockoutFinder) or not any(map(driver.may_lock_out, write.diff.changes)):
        return []
    before = _render(write.old or write.new)
    after = _render(write.new)
    if before is None or after is None:
        return []
    address = view_as(CiscoDevice, write.device).spec.address
    return driver.list_lockout_risks(before, after, write.new.profile, address)


def _risks_access(write: PlannedWrite, changes: tuple[Change, ...], blocks: list[str]) -> bool:
    tree = _render(write.old or write.new)
    driver = load_driver(write.new.driver)
    address = view_as(CiscoDevice, write.device).spec.address
    management = driver.find_management_path(None if tree is None else driver.build_redacted(tree), address, "")
    return any(map(management.is_cut_by, changes)) or any(map(management.is_cut_by_cli, blocks))


def _render(spec: DeclaredSpec) -> ConfigNode | None:
    try:
        return render_configuration(spec.configuration, spec.profile, secret_pointers=spec.secrets)
    except InvalidConfiguration:
        return None


def _list_entries(node: ConfigNode | None, path: tuple[object, ...] = ()) -> set[tuple[object, ...]]:
    if node is None:
        return set()
    entries = {path} if node.keys else set()
    for node_id, child in node.children.items():
        entries |= _list_entries(child, (*path, node_id))
    return entries
