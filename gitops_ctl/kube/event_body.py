"""Build a Kubernetes Event within the server's limits. No I/O."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime
from typing import Final, Literal

from gitops_ctl.core.conditions import truncate
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.core.redact import redact_text
from gitops_ctl.core.timestamps import format_micro_time

NOTE_LIMIT: Final = 1000
NOTE_LIMIT_BYTES: Final = 1024
WORD_LIMIT_BYTES: Final = 128

EventKind = Literal["Normal", "Warning"]


@dataclass(frozen=True, slots=True)
class EventText:
    """The type, reason, action, note and annotations of a Kubernetes Event. `build_event` redacts the note."""

    type: EventKind
    reason: str
    action: str
    note: str
    annotations: Mapping[str, str] = field(default_factory=dict)


def build_event(
    regarding: JsonObject, text: EventText, *, suffix: str, controller: str, instance: str, now: datetime
) -> JsonObject:
    """Return the body of a Kubernetes Event about the object `regarding`, named `<object's name>.<suffix>`.

    Secrets in the note are redacted, and texts are cut to the server's limits.
    """
    name = f"{get_str(regarding, 'metadata', 'name')[: 252 - len(suffix)].rstrip('-.')}.{suffix}"
    namespace = get_str(regarding, "metadata", "namespace")
    return {
        "apiVersion": "events.k8s.io/v1",
        "kind": "Event",
        "metadata": {"name": name, "namespace": namespace or "default", "annotations": dict(text.annotations)},
        "eventTime": format_micro_time(now),
        "reportingController": controller,
        "reportingInstance": _truncate_bytes(instance, limit_bytes=WORD_LIMIT_BYTES),
        "type": text.type,
        "reason": _truncate_bytes(text.reason, limit_bytes=WORD_LIMIT_BYTES),
        "action": _truncate_bytes(text.action, limit_bytes=WORD_LIMIT_BYTES),
        "note": _truncate_bytes(truncate(redact_text(text.note), limit=NOTE_LIMIT), limit_bytes=NOTE_LIMIT_BYTES),
        "regarding": {
            "apiVersion": get_str(regarding, "apiVersion"),
            "kind": get_str(regarding, "kind"),
            "namespace": namespace,
            "name": get_str(regarding, "metadata", "name"),
            "uid": get_str(regarding, "metadata", "uid"),
            "resourceVersion": get_str(regarding, "metadata", "resourceVersion"),
        },
    }


def get_events_path(event: JsonObject) -> str:
    """Return the API path of the Events in the namespace of `event`, to which it is posted."""
    return f"/apis/events.k8s.io/v1/namespaces/{get_str(event, 'metadata', 'namespace')}/events"


def _truncate_bytes(text: str, *, limit_bytes: int) -> str:
    """Cut a text to at most `limit_bytes` of UTF-8, including the ellipsis that marks a cut."""
    data = text.encode(errors="replace")
    if len(data) <= limit_bytes:
        return data.decode()
    return data[: limit_bytes - len("…".encode())].decode(errors="ignore") + "…"
