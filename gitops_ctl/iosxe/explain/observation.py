"""Turns the status of an IOSXEConfig into the differences between its spec and its device."""

from collections.abc import Callable

from gitops_ctl.api.cisco.iosxe_config import IOSXEConfig
from gitops_ctl.api.cisco.iosxe_config_status import DriftEntry, DriftStatus
from gitops_ctl.iosxe.explain.device_diff import DeviceDiff
from gitops_ctl.iosxe.mapping.data import describe_pointer
from gitops_ctl.iosxe.plan.diff import Change


def read_observation(config: IOSXEConfig, locate: Callable[[str], str] = lambda _pointer: "") -> DeviceDiff:
    """Return what a write would change, as of the last read. Without a read of this spec, that is an error."""
    names = config.metadata.namespace, config.metadata.name, config.spec.device_ref.name
    status = config.status
    if config.spec.drift_policy == "pause":
        return DeviceDiff(*names, error="driftPolicy is pause, so the device is not read")
    if status.plan is None or status.plan.generation != config.metadata.generation:
        suffix = next((f" ({condition.reason})" for condition in status.conditions if condition.type == "Ready"), "")
        return DeviceDiff(*names, error=f"the device has not been read for this spec{suffix}")
    drift = status.drift or DriftStatus()
    notes = [f"CLI block {block.name} is {block.state}" for block in status.cli if block.state != "Sent"]
    if drift.total > len(drift.entries):
        notes.append(f"the status holds the first {len(drift.entries)} of {drift.total} differences")
    for entry in (entry for entry in drift.entries if entry.unverified):
        location = entry.pointer and locate(entry.pointer)
        name = f"{describe_pointer(entry.pointer) or entry.path}{location and f' ({location})'}"
        notes.append(f"{name} was written and did not come back; it is not sent again")
    changes = tuple(_build_change(entry) for entry in drift.entries if not entry.unverified)
    return DeviceDiff(*names, tuple(notes), changes)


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
