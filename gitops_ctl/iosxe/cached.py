"""Trimmed informer entries of IOSXEConfigs. The configuration and the ownership record, which are large, are not kept."""

from dataclasses import dataclass, field
from typing import TypeVar

from gitops_ctl.api.base import Model, parse
from gitops_ctl.api.cisco.iosxe_config import IOSXEConfigSpec
from gitops_ctl.api.cisco.iosxe_config_status import ApplyRecord, Grant, Outcome, PublishedPlan
from gitops_ctl.api.summary import NO_SUMMARY, ObjectSummary, summarize
from gitops_ctl.core.canonical import digest
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_int, get_object, get_objects, get_str
from gitops_ctl.fleet.json_fields import get_time
from gitops_ctl.iosxe.model import ConfigState, GrantReason
from gitops_ctl.trust.attribution.declared import OwnedObject, parse_owner

_M = TypeVar("_M", bound=Model)


@dataclass(frozen=True, slots=True)
class CachedConfig:
    """One IOSXEConfig. Two entries are equal when the change between them cannot affect any grant."""

    state: ConfigState
    marked: OwnedObject
    spec_digest: str
    phase: str = field(default="", compare=False)
    summary: ObjectSummary = field(default=NO_SUMMARY, compare=False)


def digest_spec(obj: JsonObject) -> str:
    """Return the digest of an object's spec with defaults filled in, or an empty string for an invalid spec."""
    spec = _parse_or_none(IOSXEConfigSpec, get_object(obj, "spec"))
    return digest(spec.to_dict()) if spec is not None else ""


def trim_config(obj: JsonObject, previous: CachedConfig | None = None) -> CachedConfig:
    """Trim a live object. `previous`, its last entry, saves digesting the spec again when only the status changed."""
    key, status = NamespacedName.from_object(obj), get_object(obj, "status")
    uid, generation = get_str(obj, "metadata", "uid"), get_int(obj, "metadata", "generation")
    plan = _parse_or_none(PublishedPlan, get_object(status, "plan"))
    state = ConfigState(
        key=key,
        generation=generation,
        created=get_str(obj, "metadata", "creationTimestamp"),
        device=NamespacedName(key.namespace, get_str(obj, "spec", "deviceRef", "name")),
        drift_policy=get_str(obj, "spec", "driftPolicy"),
        keys=frozenset(get_object(obj, "spec", "source", "inline")),
        plan=plan if plan is not None and plan.generation == generation else None,
        outcome=_read_outcome(status, generation),
        grant=_parse_or_none(Grant, get_object(status, "grant")),
        failed_write=_read_failed_write(status),
        is_writing=bool(get_str(status, "attempt")),
        is_checked_since_grant=_is_checked_since_grant(status),
    )
    is_same_spec = previous is not None and (previous.marked.uid, previous.state.generation) == (uid, generation)
    spec_digest = previous.spec_digest if previous is not None and is_same_spec else digest_spec(obj)
    return CachedConfig(
        state,
        OwnedObject(uid, parse_owner(obj)),
        spec_digest,
        get_str(status, "phase", default="Pending"),
        summarize(obj),
    )


def _read_outcome(status: JsonObject, generation: int) -> Outcome | None:
    outcome = _parse_or_none(Outcome, get_object(status, "outcome"))
    if outcome is None or outcome.generation != generation:
        return None
    writes = (write for write in get_objects(status, "history") if get_int(write, "generation") == generation)
    triggers = {get_str(write, "trigger", default="Change") for write in writes}
    # A repair on a device that already had the change says nothing about that change, so it passes no canary.
    is_repair = outcome.result == "Applied" and bool(triggers) and "Change" not in triggers
    return outcome.model_copy(update={"result": "Unchanged"}) if is_repair else outcome


def _read_failed_write(status: JsonObject) -> ApplyRecord | None:
    last = next(iter(get_objects(status, "history")), EMPTY)
    return _parse_or_none(ApplyRecord, last) if get_str(last, "result") in ("Failed", "RolledBack") else None


def _is_checked_since_grant(status: JsonObject) -> bool:
    # Computed only where the planner needs it, so that a routine check of a device does not trigger a reconcile.
    if get_str(status, "grant", "reason") != GrantReason.NOT_STARTED:
        return False
    checked, since = get_time(status, "lastDeviceCheck"), get_time(get_object(status, "grant"), "since")
    return checked is not None and since is not None and checked >= since


def _parse_or_none(model: type[_M], obj: JsonObject) -> _M | None:
    try:
        return parse(model, obj) if obj else None
    except Refused:
        return None
