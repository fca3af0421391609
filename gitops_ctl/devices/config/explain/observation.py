"""Turns the status of a device configuration into the differences between its spec and its device.

They are also added to the diff of a change that sets `driftPolicy` to `revert`, because that writes all of them.
"""

from collections.abc import Callable
from dataclasses import replace
from datetime import datetime
from typing import Final

from gitops_ctl.api.cisco.config_kinds import parse_config
from gitops_ctl.api.cisco.device_config import DeviceConfig
from gitops_ctl.api.cisco.iosxe_config import IOSXEConfig
from gitops_ctl.api.cisco.iosxe_config_status import (
    DriftEntry,
    DriftStatus,
    IOSXEConfigStatus,
)
from gitops_ctl.api.fields import find_condition
from gitops_ctl.api.names import DRIVER_BY_CONFIG_KIND
from gitops_ctl.api.view import get_json
from gitops_ctl.core.duration import to_seconds
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.timestamps import from_rfc3339
from gitops_ctl.devices.config.driver import read_status_profile
from gitops_ctl.devices.config.explain.device_diff import UNKNOWN_WRITE_NOTE, DeviceDiff
from gitops_ctl.devices.config.explain.device_spec import DeclaredSpec, read_device_spec
from gitops_ctl.devices.config.explain.drift_diff import DriftReader
from gitops_ctl.devices.config.objects import (
    CHECK_TIME_REFRESH_S,
    get_inline,
    list_signed_entries,
    name_entries,
    view_config,
)
from gitops_ctl.devices.config.reasons import ConfigReason, TransactionReason
from gitops_ctl.devices.config.wait_reasons import COMPARED_WAITS
from gitops_ctl.devices.yang.data.diff import add_note
from gitops_ctl.devices.yang.data.tree import format_key
from gitops_ctl.devices.yang.plan.model import Change

_WAITING_REASONS: Final = COMPARED_WAITS | {
    ConfigReason.PROGRESSING,
    ConfigReason.REPAIR_BACKOFF,
    ConfigReason.WORKER_READ_ONLY,
    TransactionReason.RETRY_LIMIT,
}
"""With these the condition Ready is False after a successful comparison."""
SAVE_NOTE: Final = "the last write is not saved to startup yet, so it is saved too"
_FOREIGN_NOTE: Final = "not in Git; it stays until it is adopted, or its removal is signed"
_CONSENT_RISKS: Final = {
    "MassRemoval": "removes much of the configuration",
    "ManagementChange": "changes management access or removes a secret",
}


def read_observation(
    config: IOSXEConfig, locate: Callable[[str], str] = lambda _pointer: "", *, now: datetime | None = None
) -> DeviceDiff:
    """Return what a write would send to the device, according to the last comparison in the status.

    If this spec has no current comparison, the diff's `error` says why. `locate` turns a pointer into the data into a
    file location, for notes. With `now`, a comparison that is too old is reported.
    """
    empty = DeviceDiff(config.metadata.namespace, config.metadata.name, config.spec.device_ref.name)
    status = config.status
    drift = config.status.drift or DriftStatus()

    # Without a comparison of this spec, an empty diff would read as "no differences".
    if config.spec.drift_policy == "pause":
        return replace(empty, error="driftPolicy is pause, so the device is not read")
    if status.plan is None or status.plan.generation != config.metadata.generation:
        suffix = next((f" ({condition.reason})" for condition in status.conditions if condition.type == "Ready"), "")
        return replace(empty, error=f"the device has not been read since its data changed{suffix}")

    # A comparison that may be out of date still shows what it found, after a warning. It cannot prove that
    # nothing differs, so then the doubt is an error.
    notes = list_status_notes(status)
    if doubt := _find_silence(config, now) or _find_obstacle(status):
        if not (notes or drift.entries or status.foreign):
            return replace(empty, error=doubt)
        notes.insert(0, doubt)
    if not drift.entries and not status.foreign:
        return replace(empty, notes=tuple(notes))

    # The status has YANG paths. A network engineer needs the keys of the data, to see which VLAN or port differs.
    # The data lacks the values that come from Secrets, so their references tell that those keys are declared too.
    secrets = {ref.pointer: f"{ref.name}/{ref.key}" for ref in config.spec.secret_refs}
    driver = config.spec.driver if isinstance(config, DeviceConfig) else DRIVER_BY_CONFIG_KIND[config.kind]
    profile = read_status_profile(driver, status)
    reader = DriftReader(get_inline(config), secrets, profile)
    if drift.last_changed_by:
        notes.append(f"the device was last changed by {drift.last_changed_by}")

    # Two kinds of difference are not sent, so they get notes and are not changes: a value that the device did not
    # keep, and a foreign entry, such as an ACL line added by hand, which stays until a person adopts or removes it.
    for entry in drift.entries:
        if not entry.unverified:
            continue
        location = entry.pointer and locate(entry.pointer)
        name = format_key(reader.name_place(entry.path, entry.pointer)) + (location and f" ({location})")
        notes.append(f"{name} was written and did not come back; it is not sent again")
    if status.foreign:
        notes.append(f"these entries are not in Git: {name_entries(status.foreign.ids)}")
    sent = [entry for entry in drift.entries if not entry.unverified]
    data = reader.compare([entry.to_dict() for entry in sent])
    foreign = reader.compare([entry.to_dict() for entry in status.foreign.entries]).changes if status.foreign else ()
    changes = tuple(map(_build_change, sent))
    return replace(empty, notes=tuple(notes), changes=changes, data=data, staying=add_note(foreign, _FOREIGN_NOTE))


def add_foreign_entries(diff: DeviceDiff, spec: DeclaredSpec, live: JsonObject) -> DeviceDiff:
    """Add to the diff of an enforced device its foreign entries: as removals if `spec` names them, else as a note."""
    status = view_config(live).status
    foreign = status.foreign
    if foreign is None:
        return diff

    signed = set(list_signed_entries(spec.removals))
    if unsigned := [entry for entry in foreign.ids if entry not in signed]:
        note = f"these entries are not in Git, and stay unless this commit adopts them: {name_entries(unsigned)}"
        return replace(diff, notes=(*diff.notes, note))

    removed = DriftReader.from_object(live).compare(list(map(get_json, foreign.entries))).changes
    notes = diff.notes
    if unlisted := foreign.total - len(foreign.entries):
        notes = (*notes, f"{unlisted} more values of these entries are not listed")
    if status.drift and any(entry.unverified for entry in status.drift.entries):
        notes = (*notes, "the values of these lists that were written and did not come back are sent again")
    return replace(
        diff,
        notes=notes,
        changes=(*diff.changes, *map(_build_change, foreign.entries)),
        data=replace(diff.data, changes=(*diff.data.changes, *removed)),
    )


def list_status_notes(status: IOSXEConfigStatus) -> list[str]:
    """Return what a write sends or waits for besides the listed differences."""
    notes = [
        f"CLI block {block.name} is {block.state}" for block in status.cli if block.state in ("Sending", "Unknown")
    ]
    drift = status.drift or DriftStatus()
    plan = status.plan
    is_due = (
        drift.total or (plan and plan.saves_startup and status.unsaved) or any(b.state != "Sent" for b in status.cli)
    )
    if plan is None or (status.phase == "InSync" and not is_due):
        return notes  # the plan of a finished write stays until the next check
    notes += list_plan_notes(status)
    if plan.counts.total > plan.counts.cli and not drift.total:
        notes.append(f"the plan has {plan.counts.total} changes that the status does not list")
    return notes


def _find_silence(config: IOSXEConfig, now: datetime | None) -> str:
    checked = config.status.last_device_check
    if now is None or checked is None:
        return ""
    limit_s = CHECK_TIME_REFRESH_S + 2 * to_seconds(config.spec.drift_detect_interval)
    if (now - from_rfc3339(checked)).total_seconds() <= limit_s:
        return ""
    return f"the last comparison is from {checked}, and the worker has reported none since"


def _find_obstacle(status: IOSXEConfigStatus) -> str:
    """Return a warning that the last comparison with the device may be out of date, or "".

    There is one if Ready is not True for a reason that the plan and the grant do not explain, such as an unreachable
    device. Routine waiting is no such reason.
    """
    ready = find_condition(status.conditions, "Ready")
    if ready is None or ready.status == "True" or ready.reason in _WAITING_REASONS:
        return ""
    known = [blocker.reason for blocker in (status.plan and status.plan.blockers) or ()]
    if ready.reason in (*known, *((status.grant.reason, status.grant.state) if status.grant else ())):
        return ""
    since = f" of {status.last_device_check}" if status.last_device_check else ""
    return f"the comparison{since} may be out of date ({ready.reason}): {ready.message}"


def _build_change(entry: DriftEntry) -> Change:
    key = entry.pointer[1:].partition("/")[0]
    steps = (entry.path.removeprefix("/"),)
    return Change(
        entry.operation,
        steps,
        entry.pointer,
        key,
        entry.desired or "",
        entry.observed or "",
        restores=bool(entry.restores),
    )


def list_plan_notes(status: IOSXEConfigStatus) -> list[str]:
    """Return notes on a planned write: unlisted changes, steps, CLI templates, the save, consents and blockers.

    The list is empty if the status has no plan.
    """
    plan = status.plan
    drift = status.drift
    notes = []
    if plan is None:
        return []
    if drift is not None and drift.total > len(drift.entries):
        notes.append(f"{drift.total - len(drift.entries)} more changes are not listed; {drift.total} in all")
    notes += plan.notes or ()
    notes += [f"CLI template {block.name} is sent" for block in status.cli if block.state in ("Pending", "Failed")]
    if plan.saves_startup and status.unsaved:
        notes.append(SAVE_NOTE)
    notes += [
        f"the write {_CONSENT_RISKS[consent]}, so it needs a signed consent"
        for consent in plan.consents_needed
        if status.grant is None or not status.grant.has_consent(consent, plan.digest)
    ]
    return notes + [f"nothing can be written ({item.reason}): {item.message}" for item in plan.blockers or ()]


def add_comparison(diff: DeviceDiff, live: JsonObject | None, *, now: datetime) -> DeviceDiff:
    """Add the device's existing drift to the diff of a change that sets `driftPolicy` to `revert`, which writes it.

    The drift comes from the status of `live`, the object in the cluster. If it is not known, a note says why. Any other
    diff is returned as it is.
    """
    if not diff.enforced:
        return diff
    notes = tuple(note for note in diff.notes if note != UNKNOWN_WRITE_NOTE)
    observed = _read_comparison(diff, live, now)
    if observed.error:
        unknown = f"this also writes whatever differs on the device, which is not known: {observed.error}"
        return replace(diff, notes=(*notes, f"{unknown}; see `gitops-ctl nac diff --observed`"))
    if observed.is_empty:
        return replace(diff, notes=(*notes, "in its last comparison, the device had nothing else to be written"))
    source = "what differed in the device's last comparison is written too, and is listed here"
    return replace(diff, notes=(*notes, source, *observed.notes), pending=observed)


def _read_comparison(diff: DeviceDiff, live: JsonObject | None, now: datetime) -> DeviceDiff:
    if live is None:
        return replace(diff, error="the controller does not have this configuration")
    if read_device_spec(live).content_digest not in diff.enforced:
        return replace(diff, error="the controller has another revision of this configuration")
    try:
        return read_observation(parse_config(live), now=now)
    except Refused as error:
        return replace(diff, error=error.message)
