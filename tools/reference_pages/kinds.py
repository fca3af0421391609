"""Render the pages of the kinds and of the trust documents from their schemas."""

import inspect
import json
from collections.abc import Iterator, Mapping
from typing import Any

from gitops_ctl.api.gitops.trust_policy import ConsentDocument, TrustPolicyDocument
from gitops_ctl.api.kinds import ALL_KINDS
from gitops_ctl.api.names import POLICY_PATH
from gitops_ctl.api.schemas.crd import build_crd, get_custom_kind
from gitops_ctl.api.schemas.json_schema import build_editor_schema
from tools.kind_samples import render_sample

_COLUMNS = ("| Field | Type | Default | Description |", "|---|---|---|---|")


def render_kinds() -> dict[str, str]:
    """Return one page for each kind, and their index."""
    pages = {}
    index = ["# Kinds", "", "| Kind | API group | Purpose |", "|---|---|---|"]
    for kind in sorted(ALL_KINDS, key=lambda kind: kind.__name__):
        crd: Any = build_crd(kind)
        names = crd["spec"]["names"]
        group = crd["spec"]["group"]
        version = crd["spec"]["versions"][0]
        page = f"kinds/{names['kind'].lower()}.md"
        description = inspect.cleandoc(kind.__doc__ or "")
        index.append(f"| [{names['kind']}]({page}) | `{group}` | {description.splitlines()[0]} |")
        short = "".join(f", short name `{name}`" for name in names.get("shortNames", ()))
        lines = [f"# {names['kind']}", "", description, ""]
        lines += render_sample(get_custom_kind(kind))
        lines += [f"API version `{group}/{version['name']}`, plural `{names['plural']}`{short}.", ""]
        schema = version["schema"]["openAPIV3Schema"]
        for part in ("spec", "status"):
            if part in schema["properties"]:
                lines += [f"## {part.title()}", "", *_COLUMNS, *_rows(schema["properties"][part], prefix=""), ""]
        pages[page] = "\n".join((*lines, *_rules(schema, heading="##")))
    index += ["", "The trust policy and consents are [documents that exist only in Git](trust.md).", ""]
    return {"kinds.md": "\n".join(index), **pages}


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
