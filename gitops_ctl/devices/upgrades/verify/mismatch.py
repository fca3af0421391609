"""Searches for the plan field that explains a hash mismatch.

A hash cannot be inverted, but most mismatches come from one field: an edited value, a default that one side fills in,
or a list that one side sorts. Each candidate change is tried on its own.
"""

import json
from collections.abc import Iterable, Iterator
from typing import Final

from gitops_ctl.core.json_value import JsonObject, JsonValue, get_int, get_object, get_objects, get_str
from gitops_ctl.devices.model.encoding import compact_json, sha256_json
from gitops_ctl.devices.model.identity import child_name, reservation_id
from gitops_ctl.devices.upgrades.plan.field_order import order_plan
from gitops_ctl.devices.upgrades.plan.hashing import published_hash_input
from gitops_ctl.documents.pointer import format_pointer

FieldPath = tuple[str | int, ...]
Variant = tuple[FieldPath, JsonValue, str]
"""A field path, its alternative value (None omits the field), and a description."""

_MAX_SHOWN: Final = 80
_NO_SINGLE_FIELD: Final = (
    "no single field change gives the published hash: several fields differ, or one that was not tried"
)
_PLAN_DEFAULTS: Final[tuple[tuple[FieldPath, JsonValue], ...]] = (
    (("plan", "targets", "allowAll"), False),
    (("plan", "targets", "maxTargets"), 100),
    (("plan", "strategy"), "Reload"),
    (("plan", "rollbackOnFailure"), True),
    (("plan", "rollbackOnFailure"), False),
    (("plan", "pauseAfterCanary"), True),
    (("plan", "pauseAfterCanary"), False),
    (("plan", "installTimeoutSeconds"), 3600),
    (("plan", "rebootTimeoutSeconds"), 1800),
    (("plan", "health", "maxObservationAgeSeconds"), 300),
    (("plan", "health", "canarySoakSeconds"), 600),
    (("plan", "health", "waveSoakSeconds"), 300),
    (("plan", "health", "network", "requireCompleteEvidence"), True),
    (("plan", "budgets", "maxConcurrentTransfers"), 1),
    (("plan", "budgets", "maxUnavailable"), 1),
)


def explain_mismatch(rollout: JsonObject, published: str) -> str:
    """Describe the single change to a rollout's plan that gives the `published` hash, or say none was found."""
    plan_input = published_hash_input(rollout)
    for path, value, description in _iter_variants(rollout, plan_input):
        if sha256_json(_apply_variant(plan_input, path, value)) == published:
            return f"the published hash matches with {format_pointer(path)} {description}"
    return _NO_SINGLE_FIELD


def build_variant(path: FieldPath, value: JsonValue) -> Variant:
    """Return (`path`, `value`, description), a candidate change to one field of the plan hash's input."""
    text = json.dumps(value, ensure_ascii=False)
    return path, value, f"= {text if len(text) <= _MAX_SHOWN else text[:_MAX_SHOWN] + '…'}"


def _iter_variants(rollout: JsonObject, plan_input: JsonObject) -> Iterator[Variant]:
    yield from (build_variant(path, value) for path, value in _PLAN_DEFAULTS)
    yield from _variants_from_object(rollout)
    for path, value in _walk(plan_input.get("plan"), ("plan",)):
        yield path, None, "omitted"
        yield from _alternatives(path, value)
    for path, value in _walk(plan_input.get("policy"), ("policy",)):
        yield from _alternatives(path, value)
    yield ("riskGroupMembershipHash",), None, "omitted"
    by_name = sorted(get_objects(plan_input, "targets"), key=lambda target: get_str(target, "deviceName"))
    yield ("targets",), by_name, "sorted by deviceName"


def _variants_from_object(rollout: JsonObject) -> Iterator[Variant]:
    """Yield candidate changes to the plan hash's input, with values that are derived from the rollout itself.

    They cover the generation, each target's upgrade name and wave, and the fields of the effective policy.
    """
    uid = get_str(rollout, "metadata", "uid")
    name = get_str(rollout, "metadata", "name")
    generation = get_int(rollout, "metadata", "generation")
    yield from (build_variant(("generation",), other) for other in {generation, 1} if other)
    for index, target in enumerate(get_objects(rollout, "status", "frozenPlan", "targets")):
        child = child_name(name, get_str(target, "deviceName"), reservation_id(uid, get_str(target, "deviceUID")))
        yield build_variant(("targets", index, "childName"), child)
        wave = get_int(target, "wave")
        yield build_variant(("targets", index, "wave"), 1 - wave)
    effective = get_object(rollout, "status", "effectivePolicy", "policy")
    yield from (build_variant(("policy", item), value) for item, value in effective.items())


def _alternatives(path: FieldPath, value: JsonValue) -> Iterator[Variant]:
    if isinstance(value, bool):
        yield build_variant(path, not value)
    elif isinstance(value, (list, tuple)) and len(value) > 1:
        yield path, sorted(value, key=compact_json), "sorted"


def _walk(value: JsonValue, path: FieldPath) -> Iterator[tuple[FieldPath, JsonValue]]:
    """Yield the path and value of each field and list item below `value`, parents first."""
    steps: Iterable[tuple[str | int, JsonValue]] = ()
    if isinstance(value, dict):
        steps = value.items()
    elif isinstance(value, (list, tuple)):
        steps = enumerate(value)
    for step, inner in steps:
        yield (*path, step), inner
        yield from _walk(inner, (*path, step))


def _apply_variant(plan_input: JsonObject, path: FieldPath, value: JsonValue) -> JsonObject:
    """Return a copy of the plan hash's input with one field set, or omitted for None, and its keys in hash order."""
    changed = _set_at(plan_input, path, value)
    assert isinstance(changed, dict)
    if path[0] != "plan":
        return changed
    try:
        return {**changed, "plan": order_plan(get_object(changed, "plan"))}
    except ValueError:
        return changed


def _set_at(obj: JsonValue, path: FieldPath, value: JsonValue) -> JsonValue:
    """Return a copy with the field at `path` set, or omitted for None. A missing parent changes nothing."""
    step = path[0]
    rest = path[1:]
    if isinstance(obj, dict) and isinstance(step, str):
        inner = value if not rest else _set_at(obj.get(step), rest, value)
        if inner is None:
            return {name: item for name, item in obj.items() if name != step}
        return {**obj, step: inner}
    if isinstance(obj, (list, tuple)) and isinstance(step, int) and step < len(obj):
        inner = value if not rest else _set_at(obj[step], rest, value)
        return [*obj[:step], *([] if inner is None else [inner]), *obj[step + 1 :]]
    return obj
