"""The planners' view of a TopologySource. It is meaningful only for a valid spec."""

from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta
from typing import TYPE_CHECKING, Final, Literal, Self

from gitops_ctl.clusters.scheduling.selectors import Labels
from gitops_ctl.clusters.scheduling.sources.spec_rules import get_nanoseconds, has_valid_selection
from gitops_ctl.core.conditions import get_condition
from gitops_ctl.core.json_fields import (
    get_strings,
    get_time,
)
from gitops_ctl.core.json_value import JsonObject, get_bool, get_object, get_str
from gitops_ctl.core.label_selector import matches_selector

if TYPE_CHECKING:
    from gitops_ctl.clusters.scheduling.sources.snapshot import TopologySnapshot

SourceKind = Literal["NodeLabels", "ConfigMap", "Webhook"]
_KINDS: Final[tuple[tuple[str, SourceKind], ...]] = (
    ("nodeLabels", "NodeLabels"),
    ("configMap", "ConfigMap"),
    ("webhook", "Webhook"),
)
AWAITING_LABELS: Final = "AwaitingLabels"
_SECOND: Final = 10**9
_NEVER_EXPIRES: Final = datetime.max.replace(tzinfo=UTC)


@dataclass(frozen=True, slots=True)
class TopologySource:
    """A parsed TopologySource.

    Attributes:
        selector: a label selector; `{}` matches every Node.
        ready: the status and reason of its Ready condition; empty strings before the first reconcile.
        max_staleness_s: how long the last revision stays usable; None if invalid, and for nodeLabels.
        poll_interval_s: the interval of a webhook; None for other types.
        usable_until: if the spec is invalid but its selector and levels are valid, when the last revision expires.
            Until then the source can still determine profiles. None for all other sources.
    """

    name: str
    uid: str
    kind: SourceKind | None
    levels: tuple[str, ...]
    selector: JsonObject
    write_prefix: str = ""
    ready: tuple[str, str] = ("", "")
    max_staleness_s: float | None = None
    poll_interval_s: float | None = None
    usable_until: datetime | None = None
    detects_hardware: bool = False

    @classmethod
    def from_json(cls, obj: JsonObject) -> Self:
        """Parse a TopologySource."""
        spec = get_object(obj, "spec")
        source_type = next(((config, kind) for config, kind in _KINDS if spec.get(config) is not None), None)
        config = get_object(spec, source_type[0]) if source_type is not None else {}
        ready = get_condition(get_object(obj, "status"), "Ready") or {}
        staleness_s = _get_seconds(config, "maxStaleness")
        has_invalid_spec = get_str(ready, "reason") == "InvalidSpec"
        return cls(
            name=get_str(obj, "metadata", "name"),
            uid=get_str(obj, "metadata", "uid"),
            kind=None if source_type is None else source_type[1],
            levels=get_strings(spec, "levels"),
            selector=get_object(spec, "nodeSelector"),
            write_prefix=get_str(spec, "additionalWritePrefix"),
            ready=(get_str(ready, "status"), get_str(ready, "reason")),
            max_staleness_s=staleness_s,
            poll_interval_s=_get_seconds(config, "pollInterval"),
            usable_until=_expiry_time(obj, staleness_s) if has_invalid_spec and has_valid_selection(spec) else None,
            detects_hardware=get_bool(spec, "detectHardware"),
        )

    def as_of(self, now: datetime) -> Self:
        """Return the source with `usable_until` cleared if `now` has reached that time, and otherwise unchanged."""
        until = self.usable_until
        return self if until is None or now < until else replace(self, usable_until=None)

    @property
    def writes(self) -> bool:
        """True for a ConfigMap or webhook source, whose snapshots are published as NodeFeatures."""
        return self.kind in ("ConfigMap", "Webhook")

    @property
    def is_applied(self) -> bool:
        """True if it is Ready, or only waits for Node Feature Discovery to set its labels."""
        return self.ready[0] == "True" or self.ready[1] == AWAITING_LABELS

    def selects(self, labels: Labels) -> bool:
        """Return True if its selector matches a Node with these labels."""
        return matches_selector(self.selector, labels)


def has_applied(source: JsonObject, snapshot: TopologySnapshot) -> bool:
    """Return True if this is the source's last applied snapshot. Up to 0.4.0, only its revision was recorded."""
    if stored := get_str(source, "status", "snapshotDigest"):
        return stored == snapshot.digest
    return snapshot.revision == get_str(source, "status", "lastSuccessfulRevision")


def last_success(source: JsonObject) -> datetime | None:
    """Return the source's `status.lastSuccessfulRefreshTime`, or None if it is missing or invalid."""
    return get_time(get_object(source, "status"), "lastSuccessfulRefreshTime")


def _expiry_time(obj: JsonObject, staleness_s: float | None) -> datetime | None:
    """Return when a TopologySource's last good snapshot expires: `staleness_s` seconds after its last success.

    Return None if it never succeeded, and the latest possible time if `staleness_s` is None.
    """
    succeeded_at = last_success(obj)
    if succeeded_at is None:
        return None
    return _NEVER_EXPIRES if staleness_s is None else succeeded_at + timedelta(seconds=staleness_s)


def _get_seconds(config: JsonObject, name: str) -> float | None:
    length = get_nanoseconds(config, name)
    return None if length is None else length / _SECOND
