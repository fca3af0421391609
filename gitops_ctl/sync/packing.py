"""Decides in which form the source of a device configuration is stored: plain or packed. No I/O.

The network worker asks for the packed form with a condition on each configuration.

The other form is a new generation for the API server. That would end a failure, void a consent and forget what can be
undone. So a source changes its form only together with its content, or in a *conversion*: an apply of its own, while
nothing depends on the generation.
"""

from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Final

from gitops_ctl.api.names import CONDITION_PACKED_STORAGE, CONFIG_GROUP, MAX_SETTLE_S, PACKED_KEY
from gitops_ctl.core.canonical import digest, is_same_json
from gitops_ctl.core.conditions import get_condition
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_fields import get_time
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_int, get_object, get_objects, get_str
from gitops_ctl.kube.packed_config import get_packed_text, pack_source, replace_source, unpack_config
from gitops_ctl.kube.resources import DEVICE_CONFIGS

UNDO_PERIOD: Final = timedelta(hours=24)
"""How long a written change can be taken back after a failure elsewhere, and so how long its generation matters."""
_CHECK_PERIOD: Final = timedelta(seconds=MAX_SETTLE_S + 120)
"""The network check that follows a write has usually ended by then. The worker keeps a later one over a conversion."""


@dataclass(frozen=True, slots=True)
class StoredSource:
    """How the source of a live device configuration is stored, and what its status says about a conversion.

    Attributes:
        text: the packed text; empty for the plain form.
        wants_packed: the worker asks for the packed form.
        plain_digest: of a plain source that is to be packed.
        commit: the commit of the live spec.
        is_unfinished: the device is still to get this spec, or has failed to.
        is_idle: the worker and the manager have finished with this generation, and nothing is left to send.
        written_at: when this generation was written to the device, if it was.
        kept_until: until when something else needs this generation.
    """

    text: str = ""
    wants_packed: bool = False
    plain_digest: str = ""
    commit: str = ""
    is_unfinished: bool = False
    is_idle: bool = False
    written_at: datetime | None = None
    kept_until: datetime | None = None

    @property
    def needs_conversion(self) -> bool:
        return bool(self.text) != self.wants_packed


PLAIN: Final = StoredSource()
"""The source of a finished configuration that is plain and stays so, and of every other kind."""


def is_device_config(identity: ObjectId) -> bool:
    """Return True for an IOSXEConfig, an IOSXRConfig or a DeviceConfig."""
    return identity.group == CONFIG_GROUP and identity.kind in DEVICE_CONFIGS


def read_stored_source(obj: JsonObject) -> StoredSource:
    """Return how the source of an object from `KubeClient` is stored."""
    if get_str(obj, "kind") not in DEVICE_CONFIGS:
        return PLAIN

    status = get_object(obj, "status")
    text = get_packed_text(obj)
    announcement = get_condition(status, CONDITION_PACKED_STORAGE)
    wants_packed = announcement is not None
    outcome = _get_current(obj, "outcome")
    is_settled = get_str(outcome, "result") in ("Applied", "Unchanged")
    is_unfinished = get_str(obj, "spec", "driftPolicy") == "revert" and not is_settled
    commit = get_str(status, "grant", "commit") if is_unfinished or bool(text) != wants_packed else ""
    if bool(text) == wants_packed:
        if not text and not is_unfinished:
            return PLAIN
        return StoredSource(text, wants_packed, commit=commit, is_unfinished=is_unfinished)

    written_at = get_time(outcome, "at") if get_str(outcome, "result") == "Applied" else None
    return StoredSource(
        text=text,
        wants_packed=wants_packed,
        plain_digest="" if text else digest(_get_inline(obj)),
        commit=commit,
        is_unfinished=is_unfinished,
        is_idle=_is_idle(obj, is_unfinished=is_unfinished),
        written_at=written_at,
        kept_until=_find_end_of_use(obj, written_at, announcement or EMPTY) if written_at else None,
    )


def compute_conversion_wait_s(source: StoredSource, *, unfinished_commits: set[str], now: datetime) -> float | None:
    """Return the seconds until a source may be converted; 0 for now, and None if its status has to change first.

    A write counts as a success for the devices that still lack its commit, which are in `unfinished_commits`.
    """
    if not source.needs_conversion or not source.is_idle:
        return None
    until = source.kept_until or now
    if source.written_at is not None and source.commit in unfinished_commits:
        until = source.written_at + UNDO_PERIOD
    return max(0.0, (until - now).total_seconds())


def choose_form(body: JsonObject, source: StoredSource) -> JsonObject:
    """Return the body of an apply with its source in the form that the worker asks for, if the source changes anyway.

    An unchanged source keeps its form and its very text, which another zlib might not produce again.
    """
    if not source.text and not source.wants_packed:
        return body

    if source.text:
        kept = replace_source(body, {PACKED_KEY: source.text})
        is_unchanged = is_same_json(_get_inline(unpack_config(kept)), _get_inline(body))
    else:
        kept = body
        is_unchanged = source.plain_digest == digest(_get_inline(body))
    return kept if is_unchanged else convert(body, packed=source.wants_packed)


def convert(body: JsonObject, *, packed: bool) -> JsonObject:
    """Return the plain body of an apply with a packed source, if that is asked for and the source is not too large."""
    text = pack_source(_get_inline(body)) if packed else ""
    return replace_source(body, {PACKED_KEY: text}) if text else body


def _get_inline(obj: JsonObject) -> JsonObject:
    return get_object(obj, "spec", "source", "inline")


def _get_current(obj: JsonObject, name: str) -> JsonObject:
    """Return a part of the status if it is about the current generation, and otherwise an empty object."""
    part = get_object(obj, "status", name)
    return part if get_int(part, "generation") == get_int(obj, "metadata", "generation") else EMPTY


def _is_at_rest(obj: JsonObject) -> bool:
    """Return True if the status is about the current generation, and has no write or save that is still open."""
    status = get_object(obj, "status")
    is_observed = get_int(status, "observedGeneration") == get_int(obj, "metadata", "generation")
    return is_observed and not status.get("attempt") and not status.get("unsaved")


def _is_idle(obj: JsonObject, *, is_unfinished: bool) -> bool:
    grant = _get_current(obj, "grant")
    if not _is_at_rest(obj) or is_unfinished or "halt" in grant or _has_failed_last(obj, get_str(grant, "commit")):
        return False
    if get_str(grant, "state") == "ReadOnly":
        return True

    # The phase is Drifted for a value that the device accepts but never shows, although nothing is left to send.
    # So it is for a foreign entry that waits for a person.
    is_unequal = _get_ready_reason(obj) in ("ValueUnverified", "ForeignEntry")
    is_in_sync = get_str(obj, "status", "phase") == "InSync" or is_unequal
    return is_in_sync and get_str(grant, "reason") == "Completed"


def _has_failed_last(obj: JsonObject, commit: str) -> bool:
    """Return True if the last write was of `commit` and failed.

    The device may be in sync since, but only the outcome of this generation keeps that failure from halting the commit.
    """
    writes = (write for write in get_objects(obj, "status", "history") if get_str(write, "trigger") != "Undo")
    last = next(writes, EMPTY)
    return get_str(last, "result") in ("Failed", "RolledBack") and get_str(last, "commit") == commit


def _get_ready_reason(obj: JsonObject) -> str:
    return get_str(get_condition(get_object(obj, "status"), "Ready") or EMPTY, "reason")


def _find_end_of_use(obj: JsonObject, written_at: datetime, announcement: JsonObject) -> datetime | None:
    """Return until when a written generation is needed: to undo it, to show what it broke, or to check the network."""
    has_loss = get_str(_get_current(obj, "networkCheck"), "result") not in ("", "Passed")
    if has_loss or get_str(obj, "spec", "checks", "mode") == "undo-fleet":
        return written_at + UNDO_PERIOD

    # A worker starts anew when the setting changes, so only a later write can have a check that is still due.
    announced_at = get_time(announcement, "lastTransitionTime")
    if announced_at is not None and written_at >= announced_at:
        return written_at + _CHECK_PERIOD
    return None
