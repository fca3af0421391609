"""Decide whether a Sync blocks the writes to a device, a network controller or a Talos cluster. No I/O.

A Sync blocks them all while it is suspended, and some or all while it has a pause. Pauses are stored in an annotation
of the Sync. So one request pauses a whole fleet, and no commit and no manager is needed. The manager grants no new
write while writes are blocked. The workers also read the Sync just before a write, which covers a grant that they
already have.
"""

from collections.abc import Iterable
from dataclasses import dataclass
from datetime import datetime
from typing import Annotated, Final, NamedTuple, Self

import msgspec

from gitops_ctl.api.names import ANNOTATION_OWNER_ID, ANNOTATION_PAUSES
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.ids import NamespacedName, is_terminating
from gitops_ctl.core.json_value import JsonObject, get_bool, get_str
from gitops_ctl.core.name_formats import is_subdomain
from gitops_ctl.core.timestamps import to_rfc3339

WRITES_PAUSED: Final = "WritesPaused"
HOLD_REASONS: Final = frozenset({WRITES_PAUSED, ErrorCode.SUSPENDED.reason})

_Time = Annotated[datetime, msgspec.Meta(tz=True)]


class Pause(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """A pause of writes, as `gitops-ctl pause` stores it in an annotation of a Sync.

    Attributes:
        namespace: that of the paused objects; empty for all.
        names: the paused devices, controllers and clusters; empty for all.
        resumed: the names that were resumed from a pause of all.
        until: when it ends by itself; None if only `resume` ends it.
    """

    by: str
    at: _Time | None = None
    reason: str = ""
    namespace: str = ""
    names: frozenset[str] = frozenset()
    resumed: frozenset[str] = frozenset()
    until: _Time | None = None

    def is_active(self, now: datetime) -> bool:
        return self.until is None or now < self.until

    def covers(self, target: NamespacedName) -> bool:
        is_named = target.name in self.names if self.names else target.name not in self.resumed
        return is_named and self.namespace in ("", target.namespace)

    def describe(self) -> str:
        """Return the phrase `paused by NAME`, followed by the end time and the reason if the pause has them."""
        until = f" until {to_rfc3339(self.until)}" if self.until else ""
        return f"paused by {self.by}{until}{f' ({self.reason})' if self.reason else ''}"


_UNREADABLE: Final = Pause(by="unknown", reason=f"the annotation {ANNOTATION_PAUSES} cannot be read")


class WriteHold(NamedTuple):
    """The reason why writes are blocked, and a message with the command that resumes them."""

    reason: str
    message: str


@dataclass(frozen=True, slots=True)
class SyncHolds:
    """What blocks the writes under one Sync.

    Attributes:
        suspended: its name, if it is suspended.
        deleted: its name, if it is gone or about to release its objects. The end of a pause then starts no write.
    """

    suspended: NamespacedName | None = None
    pauses: tuple[Pause, ...] = ()
    deleted: NamespacedName | None = None

    @classmethod
    def from_sync(cls, sync: JsonObject) -> Self:
        suspended = NamespacedName.from_object(sync) if get_bool(sync, "spec", "suspend") else None

        # A Sync that deletes its objects may still need writes, such as those that empty a network controller.
        is_releasing = is_terminating(sync) and get_str(sync, "spec", "deletionPolicy") != "Delete"
        return cls(suspended, parse_pauses(sync), NamespacedName.from_object(sync) if is_releasing else None)

    def find(self, target: NamespacedName, now: datetime, former_name: str = "") -> WriteHold | None:
        """Return the suspension or pause that blocks writes to a device, controller or cluster now, or None.

        A pause that was set while a rename waited for its review has only the device's `former_name`.
        """
        if self.suspended is not None:
            namespace, name = self.suspended
            message = f"the Sync {name} is suspended; to go on, run `gitops-ctl resume gsync/{name} -n {namespace}`"
            return WriteHold(ErrorCode.SUSPENDED.reason, message)
        for pause in self.pauses:
            named = target._replace(name=former_name) if former_name in pause.names else target
            if pause.is_active(now) and pause.covers(named):
                command = f"gitops-ctl resume {f'{named.name} ' if pause.names else ''}-n {target.namespace}"
                return WriteHold(WRITES_PAUSED, f"writes are {pause.describe()}; to go on, run `{command}`")
        if self.deleted is not None:
            message = f"the Sync {self.deleted.name} was deleted; nothing is written until a Sync manages this again"
            return WriteHold(ErrorCode.SUSPENDED.reason, message)
        return None


def parse_pauses(sync: JsonObject) -> tuple[Pause, ...]:
    """Return the pauses of a Sync, also those that have ended. An annotation that cannot be read pauses everything."""
    if not (text := get_str(sync, "metadata", "annotations", ANNOTATION_PAUSES)):
        return ()
    try:
        return msgspec.json.decode(text, type=tuple[Pause, ...])
    except msgspec.DecodeError:
        return (_UNREADABLE,)


def encode_pauses(pauses: Iterable[Pause]) -> str | None:
    """Encode pauses as the JSON value of a Sync's pause annotation. With no pauses, return None, which removes it."""
    listed = list(pauses)
    return msgspec.json.encode(listed, order="deterministic").decode() if listed else None


def get_owning_sync(obj: JsonObject) -> NamespacedName | None:
    """Return the Sync in an object's owner annotation, or None.

    The annotation proves nothing, so use the result only to block a write, never to allow one.
    """
    return parse_owning_sync(get_str(obj, "metadata", "annotations", ANNOTATION_OWNER_ID))


def get_owning_source(obj: JsonObject) -> NamespacedName | None:
    """Return the GitSource in an object's owner annotation, or None. That proves nothing either."""
    parts = get_str(obj, "metadata", "annotations", ANNOTATION_OWNER_ID).partition(":")[0].split("/")
    return NamespacedName(parts[1], parts[2]) if len(parts) == 4 else None


def parse_owning_sync(owner_id: str) -> NamespacedName | None:
    """Return the namespace and name of the Sync in an `owner-id` annotation value, or None if it is malformed."""
    parts = owner_id.partition(":")[0].split("/")
    return NamespacedName(parts[1], parts[3]) if len(parts) == 4 and all(map(is_subdomain, parts[1::2])) else None


def describe_targets(pause: Pause) -> str:
    """Return the devices that a pause covers as text, such as `all devices but access-1`."""
    if pause.names:
        return format_list(sorted(pause.names))
    return f"all devices but {format_list(sorted(pause.resumed))}" if pause.resumed else "all devices"
