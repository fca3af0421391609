"""Two JSON Schema libraries agree on generated Kubernetes-style schemas and objects."""

import jsonschema
import pytest
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

from gitops_ctl.core.ids import GroupVersionKind
from gitops_ctl.documents.schemas.builtin import load_builtin_kinds
from gitops_ctl.documents.schemas.catalog import SchemaCatalog
from gitops_ctl.documents.schemas.crds import build_custom_schema
from gitops_ctl.documents.schemas.kind_schema import build_validator
from tests.support.runner.hypothesis_profiles import examples

pytestmark = pytest.mark.ci

NAMES = st.sampled_from(["a", "b", "c", "name"])
SCALARS = (
    st.none() | st.booleans() | st.integers(-5, 5) | st.sampled_from(["", "x", "yy", "1"]) | st.sampled_from([0.5, 1.5])
)
VALUES = st.recursive(
    SCALARS, lambda inner: st.lists(inner, max_size=3) | st.dictionaries(NAMES, inner, max_size=3), max_leaves=8
)

LEAVES = st.one_of(
    st.fixed_dictionaries(
        {"type": st.just("string")}, optional={"minLength": st.integers(0, 2), "pattern": st.just("^[a-z]*$")}
    ),
    st.fixed_dictionaries(
        {"type": st.just("integer")}, optional={"minimum": st.integers(-2, 2), "exclusiveMinimum": st.booleans()}
    ),
    st.just({"type": "boolean"}),
    st.just({"type": "string", "enum": ["x", "1"]}),
    st.just({"type": "string", "nullable": True}),
    st.just({"x-kubernetes-int-or-string": True, "anyOf": [{"type": "integer"}, {"type": "string"}]}),
    st.just({"type": "object", "x-kubernetes-preserve-unknown-fields": True}),
)


def grow(inner):
    return st.one_of(
        st.fixed_dictionaries({"type": st.just("array"), "items": inner}, optional={"maxItems": st.integers(0, 2)}),
        st.fixed_dictionaries(
            {"type": st.just("object"), "properties": st.dictionaries(NAMES, inner, min_size=1, max_size=3)},
            optional={"required": st.lists(NAMES, max_size=2, unique=True)},
        ),
        st.fixed_dictionaries({"type": st.just("object"), "additionalProperties": inner}),
    )


SCHEMAS = st.recursive(LEAVES, grow, max_leaves=6)


@pytest.mark.property
@settings(max_examples=examples(200), deadline=None, suppress_health_check=[HealthCheck.too_slow])
@given(SCHEMAS, VALUES)
def test_both_libraries_say_the_same_about_custom_objects(schema, value):
    whole = build_custom_schema({"type": "object", "properties": {"spec": schema}})
    obj = {"apiVersion": "example.net/v1", "kind": "Widget", "metadata": {"name": "a"}, "spec": value}
    assert build_validator(whole).is_valid(obj) == jsonschema.Draft202012Validator(dict(whole)).is_valid(obj)


@pytest.mark.property
@settings(max_examples=examples(60), deadline=None, suppress_health_check=[HealthCheck.too_slow])
@given(
    st.sampled_from(sorted(load_builtin_kinds().kinds)),
    st.dictionaries(st.sampled_from(["spec", "data", "rules"]), VALUES),
)
def test_both_libraries_say_the_same_about_kubernetes_objects(name, members):
    api_version, _, kind = name.rpartition("/")
    obj = {"apiVersion": api_version, "kind": kind, "metadata": {"name": "a"}, **members}
    result = SchemaCatalog().get_schema(GroupVersionKind.from_object(obj))
    assert result is not None
    assert build_validator(result.schema).is_valid(obj) == jsonschema.Draft202012Validator(
        dict(result.schema)
    ).is_valid(obj)
