"""`gitops-ctl nac explain`: shows where in the data a value of a device's configuration comes from."""

import difflib
import json
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any, Final

import click

from gitops_ctl.cli.nac.options import load_device, path_argument, show_path
from gitops_ctl.cli.output import CommandResult, OutputFormat, Table, echo, write_result
from gitops_ctl.core.errors import NotFound
from gitops_ctl.devices.config.driver import build_profile
from gitops_ctl.devices.config.validation.configuration import find_secret_leaves
from gitops_ctl.documents.nac.model import Node, ResolvedDevice
from gitops_ctl.documents.nac.secrets import describe_secrets, find_secret_key
from gitops_ctl.documents.pointer import format_pointer, parse_pointer
from gitops_ctl.workflows.projects.on_disk import find_checkout

_KEY_STEP: Final = re.compile(r"\[([^\]]*)\]|([^.\[\]]+)")


@click.command("explain")
@path_argument
@click.argument("pointer")
@click.option("--device", required=True, metavar="NAME", help="The device whose configuration is explained.")
@click.option("-o", "--output", type=click.Choice(["json", "yaml"]), help="Output format.")
def command(path: Path, pointer: str, device: str, output: str | None) -> None:
    """Show the file, line and layer that produced a value, and what it overrode.

    POINTER is a key as `nac diff` shows it, such as vlan.vlans[id=10].name, or a JSON pointer into the device's
    configuration, such as /vlan/vlans/0/name. For a mapping or a list, every value below it is explained.
    """
    resolved = load_device(path, device, validate=False)
    checkout = find_checkout(path)
    tables = build_profile(resolved.driver).dialect.tables
    secret = {leaf.pointer for leaf in find_secret_leaves(tables, resolved.configuration)}
    values = [
        {"pointer": current_pointer, **_describe_history(node, checkout, is_secret=current_pointer in secret)}
        for current_pointer, node in _list_leaves(*_find_node(resolved, pointer))
    ]
    if output is not None:
        data: dict[str, Any] = {"device": resolved.name, "values": values}
        write_result(CommandResult("NacExplain", data, Table((), ())), form=OutputFormat(output))
        return
    for value in values:
        echo(f"{value['pointer']}: {_format_value(value)}", *_format_origin(value, "  set by "))
        for earlier in value["overrode"]:
            echo(*_format_origin(earlier, f"  overrode {_format_value(earlier)} from "))


def _find_node(device: ResolvedDevice, pointer: str) -> tuple[str, Node]:
    node = device.tree
    current_pointer = ""
    # /vlan/vlans/0 is the standard form; vlan.vlans[id=10] is how a diff names it.
    is_pointer = "/" in pointer.partition("[")[0]
    steps = parse_pointer("/" + pointer.strip("/")) if is_pointer else [a or b for a, b in _KEY_STEP.findall(pointer)]
    for written in filter(None, steps):
        step = _select_item(node, written)
        child = node.find_child(step)
        if child is None or child.value is None:
            message = f"the configuration of {device.name} has no {current_pointer}{format_pointer([written])}"
            raise NotFound(message, hint=_suggest_step(node, written))
        node = child
        current_pointer = current_pointer + format_pointer([step])
    return current_pointer, node


def _select_item(node: Node, step: str) -> str:
    fields = [field.partition("=") for field in step.split(",")]
    if "=" in step and type(node.value) is list:
        for index, item in enumerate(node.value):
            if all((child := item.find_child(key)) is not None and str(child.value) == text for key, _, text in fields):
                return str(index)
    return step


def _suggest_step(node: Node, step: str) -> str:
    if type(node.value) is list:
        return f"the list has {len(node.value)} items; give an index from 0, or a field such as id=10"
    if type(node.value) is not dict:
        return "end the pointer one step earlier"
    close = difflib.get_close_matches(step, node.value, n=1)
    return f"did you mean {close[0]}?" if close else f"the keys there are: {', '.join(sorted(node.value))}"


def _list_leaves(pointer: str, node: Node) -> Iterator[tuple[str, Node]]:
    if node.value and type(node.value) in (dict, list):
        for step, child in node.value.items() if type(node.value) is dict else enumerate(node.value):
            yield from _list_leaves(pointer + format_pointer([step]), child)
    elif node.value is not None:
        yield pointer, node


def _describe_location(node: Node, checkout: Path) -> dict[str, Any]:
    return {"file": show_path(checkout, node.origin.file), "line": node.origin.line, "column": node.origin.column}


def _describe_node(node: Node, checkout: Path, *, is_secret: bool) -> dict[str, Any]:
    value = node.to_plain()
    if is_secret and not (isinstance(value, str) and find_secret_key(value)):
        value = "(redacted)"
    return {
        "value": describe_secrets(value) if isinstance(value, str) else value,
        "layer": node.layer,
        **_describe_location(node, checkout),
        "variables": [
            {"name": name, **_describe_location(variable, checkout)} for name, variable in dict(node.variables).items()
        ],
    }


def _describe_history(node: Node, checkout: Path, *, is_secret: bool) -> dict[str, Any]:
    overrode = []
    earlier = node.overrode
    while earlier is not None:
        overrode.append(_describe_node(earlier, checkout, is_secret=is_secret))
        earlier = earlier.overrode
    return {**_describe_node(node, checkout, is_secret=is_secret), "overrode": overrode}


def _format_value(entry: dict[str, Any]) -> str:
    return json.dumps(entry["value"], ensure_ascii=False)


def _format_origin(entry: dict[str, Any], lead: str) -> Iterator[str]:
    yield "{lead}{layer} at {file}:{line}:{column}".format(lead=lead, **entry)
    for variable in entry["variables"]:
        yield "    with the variable {name} from {file}:{line}:{column}".format(**variable)
