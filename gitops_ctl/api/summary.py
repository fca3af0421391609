"""The few fields of any kind's status that metrics and notifications need, small enough to cache for a whole fleet."""

from dataclasses import dataclass
from sys import intern
from typing import Final

from gitops_ctl.api.write_holds import Pause, parse_pauses
from gitops_ctl.core.conditions import Condition, Status, get_condition
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_bool, get_int, get_object, get_objects, get_str

KEYS_EXPIRING: Final = "KeysExpiring"
EMERGENCY_UNRATIFIED: Final = "EmergencyUnratified"
"""The condition of a GitSource that names expiring keys."""
_STATUSES: Final[dict[str, Status]] = {"True": "True", "False": "False"}
_CONSENT_HOLDS: Final = ("ConsentMissing", "RecreateRequired")


@dataclass(frozen=True, slots=True, kw_only=True)
class ObjectSummary:
    """The parts of one object's state that metrics and notifications need.

    Times are RFC 3339, and a field is empty for the kinds that do not have it.

    Attributes:
        ready_since: when the status of Ready last changed, or else when the object was created.
        changed_at: the same for any condition.
        accepted_at: when a GitSource accepted its revision.
        checked_at: when the device or network controller was last read.
        check_interval: how often it is read, as a duration.
        repaired_at: when drift on the device was last repaired.
        applied: the digest of the document that a network controller has, and when it was last written.
        refused_commit: the oldest rejected commit of a GitSource.
        emergencies: its emergency reverts that nobody has ratified, each as the commit and a message.
        consent_holds: the objects that a Sync does not apply for lack of a consent, each with its message.
        url: the pull request of a Proposal.
        attempted: identifies the configuration that the status is about.
        plan_digest: the hexadecimal digest of the plan of a config or rollout.
        halt: the digest of the failure that halts an IOSXEConfig, and its message.
        pauses: the write pauses of a Sync, including those that have ended.
    """

    uid: str = ""
    phase: str = ""
    is_suspended: bool = False
    conditions: tuple[Condition, ...] = ()
    ready_since: str = ""
    changed_at: str = ""
    accepted_at: str = ""
    checked_at: str = ""
    check_interval: str = ""
    repaired_at: str = ""
    applied: tuple[str, str] = ("", "")
    refused_commit: str = ""
    emergencies: tuple[tuple[str, str], ...] = ()
    consent_holds: tuple[tuple[str, str], ...] = ()
    url: str = ""
    attempted: str = ""
    plan_digest: str = ""
    halt: tuple[str, str] | None = None
    pauses: tuple[Pause, ...] = ()

    @property
    def ready(self) -> Condition:
        """The Ready condition."""
        return self.get_condition("Ready")

    def get_condition(self, kind: str) -> Condition:
        """Return a condition. A missing one is Unknown."""
        return next((item for item in self.conditions if item.type == kind), None) or Condition(kind, "Unknown", "")


NO_SUMMARY: Final = ObjectSummary()


def summarize(obj: JsonObject) -> ObjectSummary:
    """Extract the fields that metrics and notifications need from a live object of any gitops-ctl kind."""
    status = get_object(obj, "status")
    created = get_str(obj, "metadata", "creationTimestamp")
    conditions = get_objects(status, "conditions")
    grant = get_object(status, "grant")
    is_halted = get_str(grant, "state") == "Halted"
    plan_digest = get_str(status, "plan", "digest") or get_str(status, "frozenPlan", "hash")
    repairs = (
        get_str(write, "at")
        for write in get_objects(status, "history")
        if (write.get("trigger"), write.get("result")) == ("Drift", "Applied")
    )
    return ObjectSummary(
        uid=get_str(obj, "metadata", "uid"),
        phase=intern(get_str(status, "phase")),
        is_suspended=get_bool(obj, "spec", "suspend") or get_str(obj, "spec", "driftPolicy") == "pause",
        conditions=tuple(map(_parse_condition, conditions)),
        ready_since=get_str(get_condition(status, "Ready") or EMPTY, "lastTransitionTime") or created,
        changed_at=max((get_str(item, "lastTransitionTime") for item in conditions), default=created),
        accepted_at=get_str(status, "accepted", "at"),
        checked_at=get_str(status, "lastDeviceCheck") or get_str(status, "lastControllerCheck"),
        check_interval=intern(get_str(obj, "spec", "driftDetectInterval")),
        repaired_at=next(repairs, ""),
        applied=_read_applied(obj),
        refused_commit=get_str(status, "rejected", "commit"),
        emergencies=tuple(
            (get_str(item, "commit"), describe_emergency(item))
            for item in get_objects(status, "accepted", "emergencies")
            if not get_bool(item, "isRatified")
        ),
        consent_holds=tuple(
            (get_str(item, "object"), get_str(item, "message"))
            for item in get_objects(status, "held")
            if get_str(item, "reason") in _CONSENT_HOLDS
        ),
        url=get_str(status, "url"),
        attempted=intern(f"{get_int(status, 'observedGeneration')} {get_str(status, 'lastObservedHash')}"),
        plan_digest=plan_digest.removeprefix("sha256:"),
        halt=(get_str(grant, "halt", "digest"), get_str(grant, "message")) if is_halted else None,
        pauses=parse_pauses(obj),
    )


def describe_emergency(record: JsonObject) -> str:
    """Say who reverted what and why, from an entry of a GitSource's `status.accepted.emergencies`."""
    person, reverts, commit, reason = (get_str(record, key) for key in ("person", "reverts", "commit", "reason"))
    return f'{person} reverted {reverts[:12]} without a review, in {commit[:12]}: "{reason}"'


def _read_applied(obj: JsonObject) -> tuple[str, str]:
    if get_str(obj, "kind") != "NetworkControllerConfig":
        return NO_SUMMARY.applied
    return get_str(obj, "status", "lastAppliedHash"), get_str(obj, "status", "lastAppliedTime")


def _parse_condition(obj: JsonObject) -> Condition:
    """Parse a status condition. Its type and reason are interned, because a whole fleet shares a few of them."""
    # A status that this process built can hold members of a StrEnum, which cannot be interned.
    kind, reason, message = (str(get_str(obj, name)) for name in ("type", "reason", "message"))
    return Condition(intern(kind), _STATUSES.get(get_str(obj, "status"), "Unknown"), intern(reason), message)
