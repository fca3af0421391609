"""Describe the public surface of the importable `gitops_ctl` package as sets of lines.

Each `list_*` function returns one line per name, so a compatible change only adds lines.
"""

import ast
import importlib
import inspect
import json
import pkgutil
from collections.abc import Callable, Iterator
from functools import cache
from pathlib import Path
from typing import Any

import click
import yaml
from prometheus_client.parser import text_string_to_metric_families

import gitops_ctl
from gitops_ctl.cli.main import cli
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.kube import telemetry
from gitops_ctl.server.monitoring.metrics import merge_metrics
from tests.compatibility.python_api import list_python_api

PACKAGE = Path(gitops_ctl.__file__).parent
ROOT = PACKAGE.parent


def list_crd_fields() -> Iterator[str]:
    """Yield the names of every CRD, and the type, default and enum values of each field."""
    for path in sorted((ROOT / "schemas" / "crds").glob("*.yaml")):
        spec = yaml.load(path.read_bytes(), Loader=yaml.CSafeLoader)["spec"]
        names = spec["names"]
        kind = names["kind"]
        yield f"{kind} {spec['scope']} {names['plural']}.{spec['group']}"
        yield from (f"{kind} shortName {name}" for name in names.get("shortNames", ()))
        for version in spec["versions"]:
            yield f"{kind} version {version['name']}"
            yield from _walk_schema(version["schema"]["openAPIV3Schema"], kind)


def _walk_schema(node: dict[str, Any], path: str) -> Iterator[str]:
    yield from (f"{path} enum {value}" for value in node.get("enum", ()))
    children = {f"{path}.{name}": (child, name) for name, child in node.get("properties", {}).items()}
    for keyword, suffix in (("items", "[]"), ("additionalProperties", "{}")):
        if isinstance(node.get(keyword), dict):
            children[path + suffix] = (node[keyword], None)
    for child_path, (child, name) in children.items():
        required = " required" if name in node.get("required", ()) else ""
        default = f" default={json.dumps(child['default'], sort_keys=True)}" if "default" in child else ""
        yield f"{child_path} {child.get('type', 'any')}{required}{default}"
        yield from _walk_schema(child, child_path)


def list_commands(command: click.Command = cli, path: str = "gitops-ctl") -> Iterator[str]:
    """Yield every command, flag and flag choice."""
    yield path
    for option in command.params:
        if isinstance(option, click.Option):
            yield from (f"{path} {flag}" for flag in (*option.opts, *option.secondary_opts))
            if isinstance(option.type, click.Choice):
                yield from (f"{path} {option.opts[-1]}={choice}" for choice in option.type.choices)
    if isinstance(command, click.Group):
        context = click.Context(command)
        for name in command.list_commands(context):
            subcommand = command.get_command(context, name)
            assert subcommand is not None
            yield from list_commands(subcommand, f"{path} {name}")


def list_error_codes() -> Iterator[str]:
    """Yield the name, number, slug and condition reason of every error code."""
    return (f"{code.label} {code.name} {code.slug} {code.reason}" for code in ErrorCode)


def list_metrics() -> Iterator[str]:
    """Yield the name, type and labels of every metric of the manager, the workers and the server."""
    for module in pkgutil.iter_modules(telemetry.__path__, f"{telemetry.__name__}."):
        for name, cls in inspect.getmembers(importlib.import_module(module.name), inspect.isclass):
            is_defined_here = name.endswith("Metrics") and cls.__module__ == module.name
            if is_defined_here and "registry" not in inspect.signature(cls).parameters:
                for collector in cls().registry._collector_to_names:
                    yield from _describe_collector(collector)

    # The server writes its own metric as text.
    for family in text_string_to_metric_families(merge_metrics({"manager": ""})):
        yield f"{family.name} {family.type} {{{','.join(family.samples[0].labels)}}}"


def _describe_collector(collector: Any) -> Iterator[str]:
    for family in collector.collect():
        # A family without samples reveals its labels only through this private attribute.
        labels = getattr(collector, "_labelnames", None) or getattr(family, "_labelnames", ())
        yield f"{family.name} {family.type} {{{','.join(labels)}}}"


def list_chart_values() -> Iterator[str]:
    """Yield the path of every value of the Helm chart."""
    return _list_key_paths(yaml.safe_load((ROOT / "charts" / "gitops-ctl" / "values.yaml").read_bytes()))


def _list_key_paths(value: Any, path: str = "") -> Iterator[str]:
    if isinstance(value, dict):
        for key, child in value.items():
            yield f"{path}.{key}"
            yield from _list_key_paths(child, f"{path}.{key}")
    elif isinstance(value, list):
        for child in value:
            yield from _list_key_paths(child, f"{path}[]")


def list_object_keys() -> Iterator[frozenset[str]]:
    """Yield the string keys of every dict literal; the output of `-o json` is built from these."""
    # One module at a time: to keep all syntax trees would cost more than to parse them.
    for path in set(PACKAGE.rglob("*.py")) - set(PACKAGE.glob("api/proto/**/*.py")):
        for node in ast.walk(ast.parse(path.read_bytes())):
            if isinstance(node, ast.Dict):
                yield frozenset(_list_keys(node))


def _list_keys(node: ast.Dict) -> Iterator[str]:
    """Yield the keys of a dict literal, with those that a row of `status` gets from `**build_row(...)`."""
    for key, value in zip(node.keys, node.values, strict=True):
        if isinstance(key, ast.Constant):
            yield str(key.value)
        elif key is None and isinstance(value, ast.Call) and getattr(value.func, "id", "") == "build_row":
            from gitops_ctl.jobs.description import build_row
            from gitops_ctl.kube.resources import SYNC

            yield from build_row(SYNC, {})


def list_reasons() -> Iterator[str]:
    """Yield every reason, phase and condition type that the manual explains."""
    for line in (PACKAGE / "core" / "reasons.jsonl").read_text().splitlines():
        yield from json.loads(line)["words"]


def list_output(value: Any, path: str = "") -> Iterator[str]:
    """Yield the keys of a command's JSON output with their values, leaving out prose, which may change."""
    if isinstance(value, dict):
        for key, child in value.items():
            yield from list_output(child, f"{path}.{key}")
    elif isinstance(value, list):
        yield path
        for child in value:
            yield from list_output(child, f"{path}[]")
    elif (isinstance(value, str) and " " in value) or path in (".version", ".python"):
        yield path
    else:
        yield f"{path}={json.dumps(value)}"


SURFACES: dict[str, Callable[[], Iterator[str]]] = {
    "crd_fields": list_crd_fields,
    "commands": list_commands,
    "error_codes": list_error_codes,
    "reasons": list_reasons,
    "metrics": list_metrics,
    "chart_values": list_chart_values,
    "python_api": list_python_api,
}


@cache
def read_surface(name: str) -> frozenset[str]:
    """Return today's lines of one of the `SURFACES`."""
    return frozenset(SURFACES[name]())
