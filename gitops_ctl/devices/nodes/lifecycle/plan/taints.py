"""Plans a Node's taints: ours, those from the device's spec, and foreign ones, which are kept."""

from collections.abc import Iterable, Sequence
from typing import Final, NamedTuple, Self

from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object, get_objects, get_str
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.apps import TAINT_KEY, hosts_apps


class Taint(NamedTuple):
    """A taint. A Node has at most one per key and effect."""

    key: str
    value: str
    effect: str

    @classmethod
    def from_json(cls, obj: JsonObject) -> Self:
        return cls(get_str(obj, "key"), get_str(obj, "value"), get_str(obj, "effect"))

    @property
    def slot(self) -> tuple[str, str]:
        """The pair that identifies the taint on a Node."""
        return self.key, self.effect

    def to_json(self) -> dict[str, JsonValue]:
        """Return the API form, omitting an empty value."""
        return {name: text for name, text in self._asdict().items() if text}


GUARD: Final = Taint(names.UNINITIALIZED, names.UNINITIALIZED_VALUE, names.NO_SCHEDULE)
MAINTENANCE: Final = Taint(names.DEVICE_MAINTENANCE, names.DEVICE_MAINTENANCE_VALUE, names.NO_SCHEDULE)
APP_HOSTING: Final = Taint(TAINT_KEY, names.PROVIDER_APPHOSTING, names.NO_SCHEDULE)


def has_taint(node: JsonObject, taint: Taint) -> bool:
    """Return True if the Node has a taint with this key and effect."""
    return any(Taint.from_json(obj).slot == taint.slot for obj in get_objects(node, "spec", "taints"))


def static_taints(device: JsonObject) -> tuple[Taint, ...]:
    """Return the sorted taints from the device's spec, plus the app hosting taint if it hosts applications.

    That taint keeps away the Pods that are not meant for a device.
    """
    taints = {Taint.from_json(obj) for obj in get_objects(device, "spec", "taints")}
    if hosts_apps(get_object(device, "spec")) and all(taint.slot != APP_HOSTING.slot for taint in taints):
        taints.add(APP_HOSTING)
    return tuple(sorted(taints))


def format_managed_taints(taints: Iterable[Taint]) -> str:
    """Format taints as sorted, comma-separated `key|effect` pairs, for the Node annotation that lists ours."""
    return ",".join(f"{taint.key}|{taint.effect}" for taint in sorted(taints))


def plan_taints(node: JsonObject, *, desired: Sequence[Taint], managed: str) -> list[JsonValue]:
    """Return the full list of taints that a Node should have: `desired`, and those that others have set.

    Args:
        desired: our current initialization, maintenance and static taints.
        managed: the annotation that lists the taints that we set before. Those, and our initialization and maintenance
            taints, are removed unless they are still desired.
    """
    ours = {GUARD.slot, MAINTENANCE.slot, *(tuple(text.split("|", 1)) for text in managed.split(",") if "|" in text)}
    by_slot = {taint.slot: taint for taint in desired}
    kept: list[JsonValue] = []
    for obj in get_objects(node, "spec", "taints"):
        current = Taint.from_json(obj)
        target = by_slot.pop(current.slot, None)
        if target is not None:
            kept.append(obj if current == target else target.to_json())
        elif current.slot not in ours:
            kept.append(obj)
    return [*kept, *(taint.to_json() for taint in desired if taint.slot in by_slot)]
