"""The structural schema check, and the conversion of pydantic's output to structural form.

There is one case for each construct that the API server rejects or silently drops.
"""

from typing import Annotated, Any, ClassVar, Literal

import pytest
from pydantic import Field, computed_field

from gitops_ctl.api.base import Model
from gitops_ctl.api.custom_kind import CustomKind
from gitops_ctl.api.gitops.git_source import GitRef
from gitops_ctl.api.gitops.kinds import GitSource
from gitops_ctl.api.gpustack.topology_source import TopologySource
from gitops_ctl.api.kinds import ALL_KINDS
from gitops_ctl.api.schemas.crd import build_crd, build_structural_schema, get_custom_kind, inline_schema
from gitops_ctl.api.schemas.structural import NotStructural, check_structural

pytestmark = pytest.mark.ci

TEXT = {"type": "string"}


def an_object(**properties: Any) -> dict[str, Any]:
    return {"type": "object", "properties": properties}


ROWS = {
    "reference": ({"$ref": "#/$defs/a"}, "$ref: references"),
    "definitions": ({**TEXT, "$defs": {}}, "$defs: dropped silently"),
    "union with null": ({"anyOf": [TEXT, {"type": "null"}]}, "anyOf: branches"),
    "null as default": ({**TEXT, "default": None}, "default null is dropped silently"),
    "closed object": ({**an_object(a=TEXT), "additionalProperties": False}, "exclude each other"),
    "properties and more": ({**an_object(a=TEXT), "additionalProperties": TEXT}, "exclude each other"),
    "constant": ({**TEXT, "const": "a"}, "const: dropped silently"),
    "number as exclusive bound": ({"type": "integer", "exclusiveMinimum": 0}, "must be a boolean and requires minimum"),
    "tuple": ({"type": "array", "items": TEXT, "prefixItems": [TEXT]}, "prefixItems: dropped silently"),
    "array of anything": ({"type": "array"}, "an array without items"),
    "unique items": (
        {"type": "array", "items": TEXT, "uniqueItems": True},
        "uniqueItems: rejected because it is quadratic",
    ),
    "branches with types": ({"type": "object", "oneOf": [an_object(a=TEXT)]}, "oneOf: branches"),
    "discriminator": ({**an_object(a=TEXT), "discriminator": {}}, "discriminator: dropped silently"),
    "examples": ({**TEXT, "examples": ["a"]}, "examples: dropped silently"),
    "typed int-or-string": ({**TEXT, "x-kubernetes-int-or-string": True}, "int-or-string must not have a type"),
    "anything": ({"description": "any"}, "has no type"),
    "embedded resource": (
        {"type": "object", "x-kubernetes-embedded-resource": True},
        "an embedded resource needs properties",
    ),
    "duration format": ({**TEXT, "format": "duration"}, "format duration"),
    "unknown format": ({**TEXT, "format": "fqdn"}, "format fqdn"),
    "look-ahead": ({**TEXT, "pattern": "^(?!a)"}, "is not RE2"),
    "look-behind": ({**TEXT, "pattern": "(?<=a)b"}, "is not RE2"),
    "back-reference": ({**TEXT, "pattern": r"(a)\1"}, "is not RE2"),
    "title": ({**TEXT, "title": "A"}, "title: noise"),
    "default with unknown fields": ({**an_object(a=TEXT), "default": {"b": "x"}}, "default: unknown field b"),
    "default of another type": ({**TEXT, "default": 1}, "default: 1 is not of type string"),
    "key that may be absent": (
        {
            "type": "array",
            "items": an_object(type=TEXT),
            "x-kubernetes-list-type": "map",
            "x-kubernetes-list-map-keys": ["type"],
        },
        "map key type is neither required nor defaulted",
    ),
    "unknown keyword": ({**TEXT, "if": {}}, "if: not a keyword"),
    "required and not declared": ({**an_object(a=TEXT), "required": ["b"]}, "requires b, which is not declared"),
}


@pytest.mark.parametrize(("schema", "reported"), ROWS.values(), ids=ROWS)
def test_non_structural_schema_is_rejected_with_its_path(schema, reported):
    with pytest.raises(NotStructural) as refused:
        check_structural(an_object(spec=an_object(member=schema)))
    assert any(problem.startswith("schema.spec.member") and reported in problem for problem in refused.value.problems)


@pytest.mark.parametrize(
    "schema",
    [
        {"x-kubernetes-int-or-string": True},
        {"type": "integer", "minimum": 0, "exclusiveMinimum": True},
        {"type": "object", "x-kubernetes-preserve-unknown-fields": True},
        {"type": "object", "additionalProperties": TEXT, "maxProperties": 3, "default": {"a": "b"}},
        {"type": "array", "items": TEXT, "x-kubernetes-list-type": "set", "default": ["a"]},
        {**TEXT, "pattern": r"^(?:a|b)+?[^\x00]*$", "format": "date-time"},
    ],
)
def test_structural_schema_is_accepted(schema):
    check_structural(an_object(spec=an_object(member=schema)))


def test_all_problems_are_reported_together():
    with pytest.raises(NotStructural) as refused:
        check_structural(an_object(a={}, b={"type": "array"}))
    assert len(refused.value.problems) == 2


class Part(Model):
    """A part."""

    name: Annotated[str, Field(max_length=9)] = "a"


class Emitted(Model):
    """Everything that pydantic emits and the generator turns into a structural form."""

    maybe: Annotated[str, Field(max_length=9)] | None = None
    one: Literal["a"]
    above: Annotated[int, Field(gt=0, lt=10)]
    ratio: Annotated[float, Field(gt=0, le=1)]
    port: int | str
    free: dict[str, Any]
    tags: Annotated[frozenset[str], Field(max_length=3)] = frozenset()
    part: Part = Part()
    shown: Annotated[str, Field(title="Shown", examples=["a"], max_length=1)]


def properties_of(model: type[Model]) -> dict[str, Any]:
    source = model.model_json_schema(by_alias=True)
    result: Any = inline_schema(source, source)["properties"]
    return result


def test_pydantic_output_is_converted_to_structural_form():
    result = properties_of(Emitted)
    assert result["maybe"] == {"type": "string", "maxLength": 9}
    assert result["one"] == {"type": "string", "enum": ["a"]}
    assert result["above"] == {"type": "integer", "minimum": 1, "maximum": 9}
    assert result["ratio"] == {"type": "number", "minimum": 0.0, "exclusiveMinimum": True, "maximum": 1.0}
    assert result["port"] == {"x-kubernetes-int-or-string": True}
    assert result["free"] == {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
    assert (result["tags"]["x-kubernetes-list-type"], result["tags"]["items"]) == ("set", TEXT)
    assert result["part"]["default"] == {}
    assert result["part"]["properties"]["name"]["default"] == "a"
    assert result["shown"] == {"type": "string", "maxLength": 1}
    check_structural({"type": "object", "properties": result})


class Nested(Model):
    """A recursive model."""

    inner: Nested | None = None


class Union(Model):
    """A field with a union type."""

    value: str | Part


class Pair(Model):
    """A tuple of two types."""

    pair: tuple[str, int]


@pytest.mark.parametrize(
    ("model", "reported"),
    [(Nested, "refers to itself"), (Union, "a union of several types"), (Pair, "prefixItems")],
    ids=["recursion", "union", "tuple"],
)
def test_model_without_structural_form_is_rejected(model, reported):
    with pytest.raises(NotStructural, match=reported):
        check_structural({"type": "object", "properties": properties_of(model)})


class Unbounded(Model):
    """Fields without bounds."""

    text: str
    items: tuple[Annotated[str, Field(max_length=1)], ...]
    number: int
    more: dict[str, Annotated[str, Field(max_length=1)]]


class UnboundedKind(Model):
    """A kind whose spec has no limits."""

    spec: Unbounded
    custom_kind: ClassVar[CustomKind] = CustomKind(kind="Trial", plural="trials", has_status=False)


def test_every_string_list_map_and_number_needs_a_bound():
    with pytest.raises(NotStructural) as refused:
        build_structural_schema(UnboundedKind)
    reported = "; ".join(refused.value.problems)
    for path in ("spec.text: has no maxLength", "spec.items: has no maxItems", "spec.number: has no maximum"):
        assert path in reported
    assert "spec.more: has no maxProperties" in reported


class Computed(Model):
    """A computed field."""

    name: Annotated[str, Field(max_length=1)]

    @computed_field
    def shout(self) -> str:
        return self.name.upper()


class ComputedKind(Model):
    """A kind with a computed field."""

    spec: Computed
    custom_kind: ClassVar[CustomKind] = CustomKind(kind="Trial", plural="trials", has_status=False)


def test_computed_field_is_rejected():
    with pytest.raises(NotStructural, match="differ between reading and writing"):
        build_structural_schema(ComputedKind)


class WrongDefault(Model):
    """A default outside its own bounds."""

    number: Annotated[int, Field(ge=0, le=3)] = 7


class WrongDefaultKind(Model):
    """A kind with a wrong default."""

    spec: WrongDefault
    custom_kind: ClassVar[CustomKind] = CustomKind(kind="Trial", plural="trials", has_status=False)


def test_default_outside_its_bounds_is_rejected():
    with pytest.raises(NotStructural, match=r"schema\.spec\.number: the default is not valid"):
        build_structural_schema(WrongDefaultKind)


def test_nested_model_has_no_crd():
    with pytest.raises(TypeError, match="GitRef is not a custom resource kind"):
        build_crd(GitRef)


def test_cel_rules_are_on_the_nodes_they_validate():
    schema: Any = build_structural_schema(GitSource)
    rules = schema["properties"]["spec"]["properties"]["ref"]["x-kubernetes-validations"]
    assert rules == [{"rule": "has(self.branch) != has(self.tag)", "message": "name exactly one of branch and tag"}]


def test_controller_written_fields_have_no_defaults():
    for model in ALL_KINDS:
        schema: Any = build_structural_schema(model)
        written = schema["properties"].get("status") or schema["properties"]["spec"]
        assert "'default'" not in str(written)


COLUMNS = {
    "GitSource": ["Revision", "Since", "Age", "Delivered"],
    "Sync": ["Revision", "Since", "Age"],
    "Inventory": ["Sync", "Shard", "Age"],
    "Proposal": ["Phase", "Number", "Purpose", "Age"],
    "TalosCluster": ["Wanted", "Set", "Live", "Lock", "Age"],
    "TalosMachine": ["Cluster", "Role", "KubeProxy", "Age"],
    "TalosOperation": ["Cluster", "Kind", "Target", "Phase", "Step", "PullRequest", "Age"],
    "TalosConfigPatch": ["Cluster", "Age"],
    "TopologySource": ["Kind", "Revision"],
    "ModelDeployment": ["Queue", "Age"],
    "CiscoDevice": ["Driver", "Address", "Phase", "Node", "Age"],
    "IOSXESoftwareRollout": ["Target", "Phase", "Planned", "Succeeded", "Failed", "Age"],
    "IOSXESoftwareUpgrade": ["Device", "Target", "Phase", "Running", "Age"],
    **{
        kind: ["Device", "Policy", "Drift", "Checked", "Age"] for kind in ("IOSXEConfig", "IOSXRConfig", "DeviceConfig")
    },
    "IOSXETelemetry": ["Device", "Phase", "Age"],
    "DeviceOperation": ["Device", "User", "Command", "Phase", "Age"],
    "NetworkController": ["Type", "Endpoint", "Phase", "Version", "Age"],
    "NetworkControllerConfig": ["Controller", "Scope", "Mode", "Phase", "Drift", "Age"],
}
"""Those after Ready and Reason, with which every kind starts that has a status."""


@pytest.mark.parametrize("model", ALL_KINDS, ids=lambda model: model.__name__)
def test_crd_names_and_printer_columns(model):
    crd: Any = build_crd(model)
    version = crd["spec"]["versions"][0]
    columns = [column["name"] for column in version["additionalPrinterColumns"] if not column.get("priority")]
    ours = get_custom_kind(model).kind != "TopologySource"
    assert crd["spec"]["names"]["categories"] == (["gitops"] if ours else ["gpustack", "gitops"])
    assert crd["spec"]["scope"] == ("Namespaced" if ours else "Cluster")
    assert ("status" in version.get("subresources", {})) is get_custom_kind(model).has_status
    first = ["Ready", "Reason"] if get_custom_kind(model).has_status else []
    assert columns == first + COLUMNS[get_custom_kind(model).kind]


def test_crd_short_names():
    short = {get_custom_kind(model).kind: get_custom_kind(model).short_names for model in ALL_KINDS}
    named = {kind: names for kind, names in short.items() if names}
    assert named == {
        "GitSource": ("gsrc",),
        "Sync": ("gsync",),
        "Proposal": ("prop",),
        "TopologySource": ("toposrc",),
        "IOSXESoftwareRollout": ("xerollout",),
        "IOSXESoftwareUpgrade": ("xeupgrade",),
        "IOSXEConfig": ("iosxecfg",),
        "IOSXRConfig": ("iosxrcfg",),
        "DeviceConfig": ("devcfg",),
        "DeviceOperation": ("devop",),
        "IOSXETelemetry": ("iosxetel",),
        "NetworkController": ("netctrl",),
        "NetworkControllerConfig": ("nccfg",),
    }


def test_a_topology_source_is_served_in_two_versions_with_one_schema_and_stored_in_the_first():
    crd: Any = build_crd(TopologySource)
    first, second = crd["spec"]["versions"]
    assert [(item["name"], item["served"], item["storage"]) for item in (first, second)] == [
        ("v1alpha1", True, True),
        ("v1", True, False),
    ]
    for part in ("schema", "additionalPrinterColumns", "subresources"):
        assert first[part] == second[part]
    assert crd["spec"]["conversion"] == {"strategy": "None"}
