"""Decide how long a new verdict must last before it gets a status write of its own. No I/O.

A write costs the API server as much as the whole object, and most states of a change last for moments.
"""

import math
from typing import Final

from gitops_ctl.core.json_value import JsonObject, get_int, get_object, get_str
from gitops_ctl.devices.config.grant_reasons import SLOT_REASONS, GrantReason
from gitops_ctl.jobs.judgement import Verdict
from gitops_ctl.kube.resources import DEVICE_CONFIGS

PASSING_S: Final = 2.0
"""For an object that is under way, and whose stored verdict says otherwise."""
MAX_LAG_S: Final = 14.0
"""For the next step of an object that is stored as under way already. With its write, no verdict is 15 seconds late."""
GRANT_S: Final = 10.0
"""For a device whose next grant carries the verdict, in case that grant does not come or its write takes long."""


def plan_delay_s(obj: JsonObject, verdict: Verdict, *, stored: JsonObject, is_fleet_busy: bool) -> float:
    """Return for how long `verdict` must differ from the `stored` one before it is written; infinite for "not yet"."""
    is_like_stored = get_str(stored, "ready") == verdict.ready
    has_stored_reason = is_like_stored and get_str(stored, "reason") == verdict.reason
    if verdict.failure is None and _awaits_grant(obj):
        is_current = has_stored_reason and get_int(stored, "observedGeneration") == verdict.generation
        if verdict.ready == "False" and not has_stored_reason:  # whatever else the fleet does
            return GRANT_S if is_like_stored else PASSING_S
        return _plan_device_delay_s(obj, verdict, is_current=is_current, is_fleet_busy=is_fleet_busy)
    if verdict.ready == "True" or verdict.steps or verdict.consents:
        return 0.0
    if verdict.ready == "False" and not has_stored_reason:
        return PASSING_S
    return MAX_LAG_S if is_like_stored else PASSING_S


def _plan_device_delay_s(config: JsonObject, verdict: Verdict, *, is_current: bool, is_fleet_busy: bool) -> float:
    """Return the delay for a device whose next grant carries the verdict. `is_current`: only the message differs."""
    # Few devices have a slot at a time, and the others wait for them. So a slow write is worth a status write.
    is_being_written = _has_slot(config) and verdict.ready != "True"
    if is_being_written and not is_current:
        return GRANT_S
    return math.inf if is_fleet_busy else GRANT_S


def _awaits_grant(obj: JsonObject) -> bool:
    """Return True for a device configuration that gets a grant soon: for its new spec, or `Completed`."""
    if get_str(obj, "kind") not in DEVICE_CONFIGS:
        return False
    grant = get_object(obj, "status", "grant")
    if get_int(grant, "generation") != get_int(obj, "metadata", "generation"):
        return True
    return _has_slot(obj) or get_str(grant, "reason") == GrantReason.NO_CHANGES


def _has_slot(config: JsonObject) -> bool:
    return get_str(config, "status", "grant", "reason") in SLOT_REASONS
