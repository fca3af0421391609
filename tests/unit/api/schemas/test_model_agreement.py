"""Property test: a kind's model and its CRD accept exactly the same objects.

It starts from objects that have every field, and replaces some values with ones near to and far from the allowed range.
The CRD is evaluated as the API server does it: nulls are dropped, then the schema, unique list keys and the CEL rules
of every present node are checked.
"""

import copy
import json
import math
import re
from functools import cache
from typing import Any

import hypothesis.strategies as st
import jsonschema_rs
import pytest
from hypothesis import HealthCheck, given, settings

from gitops_ctl.api import patterns
from gitops_ctl.api.base import parse
from gitops_ctl.api.kinds import ALL_KINDS
from gitops_ctl.api.schemas.crd import build_structural_schema, get_custom_kind
from gitops_ctl.core.errors import Refused
from gitops_ctl.documents.cel.expressions import CelExpression, EvaluationError, compile_expression
from tests.support.api.violations import full_objects
from tests.support.runner.hypothesis_profiles import examples

pytestmark = [pytest.mark.property, pytest.mark.ci, pytest.mark.library("cel-expr-python")]

FULL = full_objects()
MODELS = {get_custom_kind(model).kind: model for model in ALL_KINDS}
SCHEMAS: dict[str, dict[str, Any]] = {kind: build_structural_schema(model) for kind, model in MODELS.items()}
CHECKS = {
    kind: jsonschema_rs.Draft202012Validator(
        schema, validate_formats=True, pattern_options=jsonschema_rs.RegexOptions()
    )
    for kind, schema in SCHEMAS.items()
}
INT_OR_STRING = jsonschema_rs.Draft202012Validator({"type": ["integer", "string"]})
COMPILED: dict[str, CelExpression] = {}


def without_nulls(value: Any) -> Any:
    if isinstance(value, dict):
        return {key: without_nulls(member) for key, member in value.items() if member is not None}
    return [without_nulls(item) for item in value] if isinstance(value, list) else value


def without_null_characters(value: Any) -> Any:
    """Replace NUL with another control character: the local CEL engine rejects NUL, unlike the API server."""
    return json.loads(json.dumps(value).replace("\\u0000", "\\u0001"))


def definition_accepts(kind: str, obj: dict[str, Any]) -> bool:
    seen = without_null_characters(without_nulls(obj))
    return CHECKS[kind].is_valid(seen) and rules_hold(SCHEMAS[kind], seen)


def rules_hold(node: dict[str, Any], value: Any) -> bool:
    if node.get("x-kubernetes-int-or-string") and not INT_OR_STRING.is_valid(value):
        return False
    for item in node.get("x-kubernetes-validations", []):
        text = item["rule"]
        if "oldSelf" in text:  # transition rules run only on updates
            continue
        if text not in COMPILED:
            COMPILED[text] = compile_expression(text, variables={"self"})
        try:
            if not COMPILED[text].is_true({"self": value}):
                return False
        except EvaluationError:
            return False
    if isinstance(value, list):
        return has_unique_keys(node, value) and all(rules_hold(node.get("items", {}), item) for item in value)
    if isinstance(value, dict):
        parts = node.get("properties", {})
        return all(rules_hold(parts[name], member) for name, member in value.items() if name in parts)
    return True


def has_unique_keys(node: dict[str, Any], items: list[Any]) -> bool:
    match node.get("x-kubernetes-list-type"):
        case "set":
            return len(set(items)) == len(items)
        case "map":
            keys = [tuple(item[key] for key in node["x-kubernetes-list-map-keys"]) for item in items]
            return len(set(keys)) == len(keys)
    return True


def model_accepts(kind: str, obj: dict[str, Any]) -> bool:
    try:
        parse(MODELS[kind], obj)
    except Refused:
        return False
    return True


def places(
    node: dict[str, Any], value: Any, path: tuple[str | int, ...]
) -> list[tuple[tuple[str | int, ...], dict[str, Any]]]:
    result = [(path, node)]
    for name, part in node.get("properties", {}).items():
        if isinstance(value, dict) and name in value:
            result += places(part, value[name], (*path, name))
    if "items" in node and value:
        result += places(node["items"], value[0], (*path, 0))
    return result


PLACES = {
    kind: [
        place
        for part in ("spec", "status")
        if part in FULL[kind]
        for place in places(SCHEMAS[kind]["properties"][part], FULL[kind][part], (part,))
    ]
    for kind in FULL
}

ABSENT = object()
ANYTHING = st.one_of(
    st.none(),
    st.booleans(),
    st.integers(-3, 3),
    st.sampled_from([1.0, 0.5, -0.0, 2.0**60, 10**30]),
    st.text(max_size=6),
    st.sampled_from(
        [
            "",
            "a",
            "A",
            "..",
            "a/b",
            "a b",
            "é",
            "a\n",
            "\x00",
            "main",
            "https://a@b",
            "ssh://a/b",
            "1h",
            "90m",
            "refs/x",
            "-x",
        ]
    ),
    st.lists(st.text(max_size=2), max_size=2),
    st.dictionaries(st.text(max_size=3), st.integers(0, 1), max_size=2),
    st.just(ABSENT),
)


def values_for(node: dict[str, Any]) -> st.SearchStrategy[Any]:
    """Return a strategy that mixes values close to the node's constraints with arbitrary ones."""
    near: list[st.SearchStrategy[Any]] = [ANYTHING]
    if "pattern" in node:
        # Python's `$` allows a line break before the end; the others do not.
        near.append(st.from_regex(re.compile(node["pattern"].replace("$", r"\Z")), fullmatch=True))
    if "enum" in node:
        near.append(st.sampled_from(node["enum"]))
    if "maxLength" in node:
        near.append(st.sampled_from(["a" * (node["maxLength"] + extra) for extra in (-1, 0, 1)]))
    if "maximum" in node:
        limits = (node["minimum"], node["maximum"])
        near.append(st.sampled_from([limit + extra for limit in limits for extra in (-1, 0, 1)]))
    return st.one_of(near)


@cache
def values_at(kind: str, place: int) -> st.SearchStrategy[Any]:
    """Cached, because building and validating a strategy takes longer than drawing from it."""
    return values_for(PLACES[kind][place][1])


@st.composite
def altered(draw: st.DrawFn, kind: str) -> dict[str, Any]:
    obj = copy.deepcopy(FULL[kind])
    for _ in range(draw(st.integers(1, 3))):
        place = draw(st.sampled_from(range(len(PLACES[kind]))))
        replace(obj, PLACES[kind][place][0], draw(values_at(kind, place)))
    return obj


def replace(obj: Any, path: tuple[str | int, ...], value: Any) -> None:
    """Set the value at `path`, unless an earlier change removed that path."""
    for step in path[:-1]:
        inside = (isinstance(obj, dict) and step in obj) or (
            isinstance(obj, list) and isinstance(step, int) and step < len(obj)
        )
        if not inside:
            return
        obj = obj[step]
    last = path[-1]
    if isinstance(obj, dict) and isinstance(last, str):
        obj.pop(last, None)
        if value is not ABSENT:
            obj[last] = value
    elif isinstance(obj, list) and isinstance(last, int) and last < len(obj):
        obj[last : last + 1] = [] if value is ABSENT else [value]


@pytest.mark.slow
@pytest.mark.parametrize("kind", FULL)
@given(data=st.data())
@settings(max_examples=examples(400), deadline=None, suppress_health_check=list(HealthCheck))
@pytest.mark.sampled(8)
def test_model_and_crd_accept_the_same_objects(kind: str, data: st.DataObject):
    obj = data.draw(altered(kind))
    assert model_accepts(kind, obj) == definition_accepts(kind, obj)


@pytest.mark.parametrize("value", [1, 1.0, 0, "true", False])
def test_true_literal_rejects_numbers(value: Any) -> None:
    obj = copy.deepcopy(FULL["CiscoDevice"])
    obj["spec"]["gnoi"]["certificateProvisioning"]["replaceTargetCABundle"] = value
    assert not model_accepts("CiscoDevice", obj)
    assert not definition_accepts("CiscoDevice", obj)


@pytest.mark.parametrize("kind", FULL)
def test_a_full_object_is_accepted_by_both(kind: str):
    assert model_accepts(kind, FULL[kind])
    assert definition_accepts(kind, FULL[kind])


@given(data=st.data())
@settings(max_examples=examples(200), deadline=None)
def test_parsed_object_round_trips(data: st.DataObject):
    kind = data.draw(st.sampled_from(sorted(FULL)))
    obj = data.draw(altered(kind))
    if model_accepts(kind, obj):
        parsed = parse(MODELS[kind], obj)
        assert parse(MODELS[kind], parsed.to_dict()) == parsed
        assert parse(MODELS[kind], parsed.to_dict(minimal=True)) == parsed


def test_non_json_number_is_rejected_and_names_the_object():
    obj = copy.deepcopy(FULL["Inventory"])
    obj["spec"]["shard"] = math.nan
    with pytest.raises(Refused, match="not JSON") as refused:
        parse(MODELS["Inventory"], obj)
    assert refused.value.subject == "Inventory team-a/fabric-0"


def test_every_pattern_has_a_message():
    stated = {
        value
        for name, value in vars(patterns).items()
        if name.isupper() and not name.startswith("_") and isinstance(value, str)
    }
    assert stated <= set(patterns.MESSAGES)
    used = {node["pattern"] for kind in PLACES for _, node in PLACES[kind] if "pattern" in node}
    assert used <= set(patterns.MESSAGES)
