"""Render the pages of the kinds and of the trust documents from their schemas."""

import inspect
import json
from collections.abc import Iterator, Mapping
from typing import Any

from gitops_ctl.api.cisco.device_config import DeviceConfig
from gitops_ctl.api.cisco.iosxe_config import IOSXEConfig
from gitops_ctl.api.cisco.iosxr_config import IOSXRConfig
from gitops_ctl.api.gitops.trust_policy import ConsentDocument, TrustPolicyDocument
from gitops_ctl.api.kinds import ALL_KINDS
from gitops_ctl.api.names import POLICY_PATH
from gitops_ctl.api.schemas.crd import build_crd, get_custom_kind
from gitops_ctl.api.schemas.json_schema import build_editor_schema
from tools.kind_samples import render_sample

_COLUMNS = ("| Field | Type | Default | Description |", "|---|---|---|---|")
_VARIANT_OF = {IOSXRConfig: IOSXEConfig, DeviceConfig: IOSXEConfig}
"""Kinds that have almost the same fields as another, and so share its page."""


def render_kinds() -> dict[str, str]:
    """Return one page for each kind, and their index."""
    pages = {}
    index = ["# Kinds", "", "| Kind | API group | Purpose |", "|---|---|---|"]
    for kind in sorted(ALL_KINDS, key=lambda kind: kind.__name__):
        link = _name_page(kind)
        if kind in _VARIANT_OF:
            link = f"{_name_page(_VARIANT_OF[kind])}#{kind.__name__.lower()}"
        else:
            pages[link] = _render_page(kind)
        crd: Any = build_crd(kind)
        index.append(f"| [{kind.__name__}]({link}) | `{crd['spec']['group']}` | {_describe(kind).splitlines()[0]} |")
    index += ["", "The trust policy and consents are [documents that exist only in Git](trust.md).", ""]
    return {"kinds.md": "\n".join(index), **pages}


def _name_page(kind: Any) -> str:
    return f"kinds/{kind.__name__.lower()}.md"


def _describe(kind: Any) -> str:
    return inspect.cleandoc(kind.__doc__ or "")


def _get_schema(kind: Any) -> Any:
    crd: Any = build_crd(kind)
    return crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"]


def _render_page(kind: Any) -> str:
    lines = _introduce(kind, heading="#")
    schema = _get_schema(kind)
    for part in ("spec", "status"):
        if part in schema["properties"]:
            lines += [f"## {part.title()}", "", *_COLUMNS, *_rows(schema["properties"][part], prefix=""), ""]
    lines += _rules(schema, heading="##")
    for variant, base in _VARIANT_OF.items():
        if base is kind:
            lines += _introduce(variant, heading="##")
            lines += _list_differences(variant, base)
    return "\n".join(lines)


def _introduce(kind: Any, *, heading: str) -> list[str]:
    crd: Any = build_crd(kind)
    names = crd["spec"]["names"]
    version = f"{crd['spec']['group']}/{crd['spec']['versions'][0]['name']}"
    short = "".join(f", short name `{name}`" for name in names.get("shortNames", ()))
    lines = [f"{heading} {names['kind']}", "", _describe(kind), ""]
    lines += render_sample(get_custom_kind(kind))
    return [*lines, f"API version `{version}`, plural `{names['plural']}`{short}.", ""]


def _list_differences(variant: Any, base: Any) -> list[str]:
    schema = _get_schema(variant)
    base_schema = _get_schema(base)
    base_rows = set(_rows(base_schema, prefix=""))
    rows = [row for row in _rows(schema, prefix="") if row not in base_rows]
    lines = [f"It has the fields and rules of {base.__name__}, with these differences:", "", *_COLUMNS, *rows, ""]

    base_rules = set(_walk_rules(base_schema, path=""))
    if rules := [rule for rule in _walk_rules(schema, path="") if rule not in base_rules]:
        lines += [*rules, ""]
    return lines


def render_documents() -> str:
    lines = ["# Trust documents", "", "These documents exist only in Git and are never applied to a cluster.", ""]
    for model, place in ((TrustPolicyDocument, f"`{POLICY_PATH}`"), (ConsentDocument, "`.gitops-ctl/consents/`")):
        schema: Any = build_editor_schema(model)
        lines += [f"## {schema['title']}", "", f"{(model.__doc__ or '').strip()} Location: {place}.", "", *_COLUMNS]
        lines += [*_rows(schema, prefix=""), ""]
        lines += _rules(schema, heading="###")
    return "\n".join(lines)


def _rows(schema: Mapping[str, Any], *, prefix: str) -> Iterator[str]:
    for name, member in sorted(schema.get("properties", {}).items()):
        path = f"{prefix}{name}"
        default = _default(member.get("default"))
        text = " ".join(str(member.get("description", "")).split()).replace("|", "\\|")
        required = " (required)" if name in schema.get("required", ()) else ""
        yield f"| `{path}`{required} | {_type(member)} | {default} | {text} |"
        inner = member.get("items", member)
        yield from _rows(inner, prefix=f"{path}[]." if "items" in member else f"{path}.")


def _default(value: Any) -> str:
    if value is None or isinstance(value, dict):
        return ""
    return f"`{value}`" if isinstance(value, str) else f"`{json.dumps(value)}`"


def _type(member: Mapping[str, Any]) -> str:
    if "enum" in member:
        return " / ".join(f"`{value}`" for value in member["enum"])
    if member.get("type") == "array":
        return f"list of {_type(member['items'])}"
    return str(member.get("type", "any"))


def _rules(schema: Mapping[str, Any], *, heading: str) -> Iterator[str]:
    if lines := dict.fromkeys(_walk_rules(schema, path="")):
        yield from (f"{heading} Validation rules", "", *lines, "")


def _walk_rules(schema: Mapping[str, Any], *, path: str) -> Iterator[str]:
    for rule in schema.get("x-kubernetes-validations", ()):
        yield f"- `{path[1:]}`: {rule['message']}" if path else f"- {rule['message']}"
    for name, member in schema.get("properties", {}).items():
        yield from _walk_rules(member, path=f"{path}.{name}")
    for key, step in (("items", "[]"), ("additionalProperties", ".*")):
        if isinstance(schema.get(key), dict):
            yield from _walk_rules(schema[key], path=path + step)
