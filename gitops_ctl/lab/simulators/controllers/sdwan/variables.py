"""The variables and secrets of classic templates, as the columns of `config/input` show them."""

import re
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from typing import Any, Final

from gitops_ctl.lab.simulators.controllers.sdwan.parcels import encrypt

_CLI_VARIABLE: Final = re.compile(r"\{\{\s*([^{}\s]+)\s*\}\}")
_SECRETS: Final = {"cedge_aaa": ("key",), "cisco_ntp": ("md5",), "cisco_snmp": ("auth-password", "priv-password")}


@dataclass(frozen=True, slots=True)
class Column:
    """A place in a device template that needs a value for each device. Only features have a `template_type`."""

    property: str
    title: str
    template_type: str = ""
    is_optional: bool = False

    def describe(self) -> dict[str, Any]:
        column = {"property": self.property, "title": self.title, "editable": True, "optional": self.is_optional}
        return column | ({"templateType": self.template_type} if self.template_type else {})

    def conceal(self, value: str) -> str:
        is_secret = self.property.rpartition("/")[2] in _SECRETS.get(self.template_type, ())
        return encrypt(value) if is_secret and value not in ("", "TEMPLATE_IGNORE") else value


def encrypt_secrets(template: dict[str, Any]) -> None:
    """Encrypt the secrets of a feature template. Which of them a real Manager encrypts is not published."""
    for path, leaf, _ in _list_leaves(template["templateDefinition"]):
        if leaf["vipType"] == "constant" and path.rpartition("/")[2] in _SECRETS.get(template["templateType"], ()):
            leaf["vipValue"] = encrypt(leaf["vipValue"])


def list_template_columns(
    slots: Iterable[dict[str, Any]], get_body: Callable[[str], dict[str, Any]], vpn: str = "", interface: str = ""
) -> Iterator[Column]:
    """Yield the columns of the feature templates in `generalTemplates`."""
    for slot in slots:
        kind = slot["templateType"]
        definition = get_body(slot["templateId"])["templateDefinition"]
        own_vpn = _name(definition.get("vpn-id")) or vpn
        own_interface = _name(definition.get("if-name")) or interface
        feature = re.sub("^(cisco|cedge)_|-vsmart$", "", kind).replace("_", "-")
        if "if-name" in definition:
            prefix = f"/{own_vpn}/{own_interface}/interface"
        elif vpn:
            prefix = f"/{vpn}/{interface}//{feature}"
        else:
            prefix = f"/{own_vpn}/{'vpn-instance' if own_vpn else feature}"
        for path, leaf, is_optional in _list_leaves(definition, prefix):
            if kind == "cli-template":
                yield from list_text_columns(str(leaf.get("vipValue")))
            elif leaf["vipType"] in ("variable", "variableName"):
                yield Column(path, _build_title(path, leaf), kind, is_optional)
        yield from list_template_columns(slot.get("subTemplates", ()), get_body, own_vpn, own_interface)


def list_text_columns(text: str) -> list[Column]:
    """Return the columns of CLI text."""
    return [Column(name, name) for name in _CLI_VARIABLE.findall(text)]


def list_policy_columns(node: Any) -> Iterator[Column]:
    """Yield the columns of a list or definition."""
    if isinstance(node, dict) and "vipVariableName" in node:
        name = f"vedgePolicy/{node['vipVariableName']}"
        yield Column(name, name)
    elif isinstance(node, dict | list):
        for child in node.values() if isinstance(node, dict) else node:
            yield from list_policy_columns(child)


def _build_title(path: str, leaf: dict[str, Any]) -> str:
    label = path.rpartition("/")[2].replace("-", " ").title()
    if "/qos-adaptive/" in path:
        # These lack the variable's name: see `qos-adaptive` in the changelog of the Terraform provider.
        return f"{label} (Kbps)"
    return f"{label}({leaf['vipVariableName']})" if leaf.get("vipVariableName") else label


def _name(leaf: Any) -> str:
    """Return how a key appears in a path: its value, or the name of its variable."""
    if not isinstance(leaf, dict):
        return ""
    return str(leaf.get("vipVariableName" if leaf.get("vipType") == "variableName" else "vipValue", ""))


def _list_leaves(node: Any, path: str = "", *, optional: bool = False) -> Iterator[tuple[str, dict[str, Any], bool]]:
    """Yield each leaf with its path, and whether it is in an optional row."""
    if not isinstance(node, dict):
        return
    rows = node.get("vipValue")
    if isinstance(rows, list) and rows and all(isinstance(row, dict) and "vipType" not in row for row in rows):
        if node.get("vipType") == "ignore":
            return
        for index, row in enumerate(rows):
            key = "/".join(filter(None, (_name(row.get(name)) for name in node.get("vipPrimaryKey", ())))) or index
            yield from _list_leaves(row, f"{path}/{key}", optional=optional or row.get("vipOptional") in (True, "true"))
    elif "vipType" in node:
        yield path, node, optional
    else:
        for name, child in node.items():
            yield from _list_leaves(child, f"{path}/{name}", optional=optional)
