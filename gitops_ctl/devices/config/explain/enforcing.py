"""Adds the device's last comparison to a change that turns on enforcing, because that change writes all of it."""

from dataclasses import replace
from datetime import datetime

from gitops_ctl.api.base import parse
from gitops_ctl.api.cisco.iosxe_config import IOSXEConfig
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.config.explain.device_diff import UNKNOWN_WRITE_NOTE, DeviceDiff
from gitops_ctl.devices.config.explain.device_spec import read_device_spec
from gitops_ctl.devices.config.explain.observation import read_observation


def add_comparison(diff: DeviceDiff, live: JsonObject | None, *, now: datetime) -> DeviceDiff:
    """Return the diff with what `live`, the object in the cluster, says will be written, or with why that is not known."""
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
        return replace(diff, error="the cluster does not have this IOSXEConfig")
    if read_device_spec(live).content_digest not in diff.enforced:
        return replace(diff, error="the cluster has another revision of this IOSXEConfig")
    try:
        return read_observation(parse(IOSXEConfig, live), now=now)
    except Refused as error:
        return replace(diff, error=error.message)
