"""Reads the definitions of resource types in `gen/definitions` of a provider."""

import re
from pathlib import Path
from typing import Any, Final

import yaml
from msgspec.structs import replace

from gitops_ctl.network_controllers.adapters.definitions.attributes import convert_scalar
from gitops_ctl.network_controllers.adapters.definitions.model import (
    AttributeCondition,
    ProviderAttribute,
    ProviderResource,
)

Definition = dict[str, Any]

# What concerns only the provider's documentation, tests and Terraform state.
_SKIPPED: Final = re.compile(
    r"name|model|attributes|rest_endpoint|.*(description|example|test|import|data_source|cache).*|doc_category"
    r"|skip_templates|has_version|tf_only|ignore_enum|no_augment_config|computed_refresh_value|update_computed"
)
_NOT_IN_BODY: Final = ("tf_only", "reference", "create_query_path", "query_param_no_body")
_GO_VALUES: Final[Definition] = {"[]interface{}{}": [], "map[string]interface{}{}": {}, "[]string{}": []}
_TESTS: Final[Definition] = {"String": "equal", "Bool": "equal", "StringContains": "contains", "MinVersion": "release"}
_NO_LIMIT: Final = float(2**63)


def load_definition(path: Path) -> Definition:
    """Every scalar is text, as in the provider's generator: `on` and `no` are words."""
    definition: Definition = yaml.load(path.read_text(), yaml.BaseLoader)
    return definition


def build_name(text: str) -> str:
    """Return the name that the provider gives to a definition or a member."""
    if not re.search("[ -]", text):
        return re.sub("(?<=.)(?=[A-Z])", "_", text).lower()
    return "_".join(text.replace("-", " ").lower().split())


def read_resource(definition: Definition) -> ProviderResource:
    """Convert a definition of plain JSON members."""
    options = {
        key: True if value == "true" else value
        for key, value in definition.items()
        if not _SKIPPED.fullmatch(key) and value != "false"
    }
    return ProviderResource(definition["rest_endpoint"], options, _read_attributes(definition))


def _read_attributes(parent: Definition) -> tuple[ProviderAttribute, ...]:
    # A version makes Terraform update what refers to a changed object.
    return tuple(read_attribute(item) for item in parent.get("attributes", ()) if "Version" not in item.get("type", ""))


def _join(*parts: str | list[str]) -> str:
    return ".".join(step for part in parts for step in ([part] if isinstance(part, str) else part) if step)


def read_attribute(item: Definition) -> ProviderAttribute:
    """Convert an attribute and those of its items."""
    member = item.get("model_name", "")
    flags = [key for key, value in item.items() if value == "true"]
    flags = [flag for flag in flags if not _SKIPPED.fullmatch(flag) and "value" not in flag]
    flags += ["required"] if "mandatory" in flags else []
    is_sent = not any(item.get(key) == "true" for key in _NOT_IN_BODY)
    put_path = item.get("put_data_path")
    attribute = ProviderAttribute(
        name=item.get("tf_name") or build_name(member),
        type=item["type"],
        path=_join(item.get("data_path", ""), member) if is_sent else None,
        put_path=None if put_path is None else _join("" if put_path == "_" else put_path, member),
        reply_paths=_list_reply_paths(item),
        element=item.get("element_type"),
        attributes=_read_attributes(item),
        when=_read_conditions(item),
        choices=() if item.get("ignore_enum") == "true" else tuple(item.get("enum_values", ())),
        bounds=_read_bounds(item),
        flags=tuple(sorted(flags)),
    )
    if value := item.get("value"):
        constant = _GO_VALUES[value] if value in _GO_VALUES else convert_scalar(value, attribute.type)
        return ProviderAttribute(
            path=attribute.path, put_path=attribute.put_path, constant=constant, when=attribute.when
        )
    if default := item.get("default_value"):
        return replace(attribute, default=convert_scalar(default, attribute.type))
    return attribute


def _list_reply_paths(item: Definition) -> tuple[str, ...]:
    """The provider for Catalyst Center states a whole path as text, the one for SD-WAN its parents as a list."""
    parents = item.get("response_data_path")
    member = item.get("response_model_name")
    first = parents if isinstance(parents, str) else ""
    if not first and (parents or member):
        first = _join(parents or item.get("data_path", ""), member or item["model_name"])
    if second := item.get("fallback_response_data_path") or item.get("fallback_response_model_name"):
        return (first or _join(item.get("data_path", ""), item["model_name"]), second)
    return (first,) if first else ()


def _read_conditions(item: Definition) -> tuple[tuple[AttributeCondition, ...], ...]:
    def read(test: Definition) -> AttributeCondition:
        kind = _TESTS[test.get("type", "String")]
        return AttributeCondition(test.get("name", ""), test.get("value", ""), test.get("negate") == "true", kind)

    logic = item.get("conditional_attribute") or {}
    groups = [tuple(map(read, (test, *test.get("and", ())))) for test in logic.get("conditions", ())]
    if logic.get("operator") != "or" and groups:
        groups = [tuple(test for group in groups for test in group)]
    if name := item.get("conditional_list_length"):
        groups = [(*group, AttributeCondition(name, is_negated=True)) for group in groups or [()]]
    return tuple(groups)


def _read_bounds(item: Definition) -> tuple[float, float] | None:
    keys = {"Int64": "{}_int", "Float64": "{}_float", "String": "string_{}_length"}.get(item["type"], "")
    low, high = (float(item.get(keys.format(end), 0)) for end in ("min", "max"))
    return (low, high or _NO_LIMIT) if low or high else None
