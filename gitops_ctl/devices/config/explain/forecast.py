"""Predicts from Git and the last status what will keep a configuration change from being written. No I/O.

The worker decides on the device's running configuration. Git holds only a part of that, so the need for a signed
consent is reported as likely, and never as certain.
"""

from collections.abc import Iterator
from dataclasses import dataclass, replace

from gitops_ctl.api.cisco.device import CiscoDevice
from gitops_ctl.api.view import view_as
from gitops_ctl.core.json_value import JsonObject, get_object
from gitops_ctl.devices.config.driver import load_driver
from gitops_ctl.devices.config.explain.device_diff import DeviceDiff
from gitops_ctl.devices.config.explain.device_spec import DeclaredSpec
from gitops_ctl.devices.config.explain.live_config import LiveConfig
from gitops_ctl.devices.config.worker.decision import find_write_blocker
from gitops_ctl.devices.drivers.model import TransactionMode
from gitops_ctl.devices.yang.plan.model import MASS_REMOVAL_ENTRIES, MASS_REMOVAL_SHARE, Change
from gitops_ctl.devices.yang.tables.engine import InvalidConfiguration, render_configuration
from gitops_ctl.devices.yang.tree import ConfigNode


@dataclass(frozen=True, slots=True)
class WriteObstacle:
    """What a write will wait for: the reason of a blocker, or the type of a consent."""

    reason: str
    message: str


@dataclass(frozen=True, slots=True)
class PlannedWrite:
    """A change of one device. `config` is the live IOSXEConfig and `device` its CiscoDevice; both may be empty."""

    old: DeclaredSpec | None
    new: DeclaredSpec
    diff: DeviceDiff
    config: JsonObject
    device: JsonObject


def forecast_obstacles(write: PlannedWrite) -> Iterator[WriteObstacle]:
    """Yield what will probably keep a change from being written to the device: a blocker, or a consent to be signed.

    Those that come from earlier differences on the device are in the notes of the diff instead.
    """
    old = write.old
    new = write.new
    changes = write.diff.changes
    blocks = [text for name, text in new.cli.items() if old is None or old.cli.get(name) != text]
    if not changes and not blocks:
        return
    live = LiveConfig(write.config)
    mode = next((item for item in TransactionMode if item == live.status.transaction_mode), None)
    lacks_rollback = bool(blocks) or (mode is not None and not mode.has_rollback_timer)
    allows_unconfirmed = bool(view_as(CiscoDevice, write.device).spec.allow_unconfirmed_writes)
    blocker = find_write_blocker(
        mode or TransactionMode.CONFIRMED_COMMIT, new.driver, allows_unconfirmed=allows_unconfirmed
    )
    listed = (live.last_plan.blockers or ()) if write.diff.pending else ()
    if lacks_rollback and blocker and all(item.reason != blocker.reason for item in listed):
        yield WriteObstacle(blocker.reason, f"nothing will be written ({blocker.reason}): {blocker.message}")
    if old is None:
        return
    consent = "so it will probably wait for a signed consent; `gitops-ctl follow` then gives the command"
    if any(change.operation != "create" and load_driver(new.driver).is_login_change(change) for change in changes):
        yield WriteObstacle("ManagementChange", f"this replaces or removes a login, {consent}")
    elif lacks_rollback and _risks_access(write, changes, blocks):
        yield WriteObstacle("ManagementChange", f"this changes management access without a rollback, {consent}")
    removals = sum(change.operation == "remove" for change in changes)
    chosen = [get_object(removal, "inline") for removal in new.removals if removal not in old.removals]
    if (old.settings["driftPolicy"] == "revert" or chosen) and removals > MASS_REMOVAL_ENTRIES:
        before = _list_entries(_render(old))
        for data in chosen:
            before |= _list_entries(_render(replace(new, configuration=data, secrets={})))
        after = _list_entries(_render(new))
        if (removed := len(before - after)) > max(MASS_REMOVAL_ENTRIES, len(before) * MASS_REMOVAL_SHARE):
            yield WriteObstacle("MassRemoval", f"this removes {removed} of {len(before)} entries, {consent}")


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
    entries = {path} if node is not None and node.keys else set()
    for node_id, child in node.children.items() if node is not None else ():
        entries |= _list_entries(child, (*path, node_id))
    return entries
