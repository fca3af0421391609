"""Load Kubernetes objects from files written by `kubectl get -o yaml` or `-o json`."""

import json
from collections.abc import Iterator
from pathlib import Path

import yaml

from gitops_ctl.core.bounded_yaml import BoundedLoader, YamlLimitError, load_all
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_str

_TIME = "tag:yaml.org,2002:timestamp"


class _Loader(BoundedLoader):
    """A YAML loader that keeps timestamps as strings, as in JSON."""


_Loader.yaml_implicit_resolvers = {
    first: [(tag, pattern) for tag, pattern in pairs if tag != _TIME]
    for first, pairs in BoundedLoader.yaml_implicit_resolvers.items()
}


def load_objects(path: Path, *, kind: str = "") -> tuple[JsonObject, ...]:
    """Load one object, a List or several documents from a file. If `kind` is given, all must be of that kind.

    Raises:
        Refused: the file is not kubectl output or contains another kind (code USAGE). The error gives the location.
    """
    objects = tuple(item for document in _read_documents(path, kind) for item in _flatten(document))
    for item in objects:
        found = get_str(item, "kind")
        if not found or kind not in ("", found):
            what = found or "something that is not an object"
            raise _file_error(path, kind, f"it contains {what}, not {kind or 'objects'}")
        if not get_str(item, "metadata", "name"):
            raise _file_error(path, kind, f"it contains a {found} without a name")
    return objects


def _read_documents(path: Path, kind: str) -> Iterator[JsonObject]:
    try:
        text = path.read_text(encoding="utf-8")
        # The way through JSON turns all keys into strings.
        texts = [text] if text.lstrip().startswith("{") else map(json.dumps, load_all(text, loader=_Loader))
        objects = [json.loads(item) for item in texts]
    except UnicodeDecodeError as error:
        raise _file_error(path, kind, "it is not UTF-8") from error
    except json.JSONDecodeError as error:
        raise _file_error(path, kind, f"it is not JSON: {error.msg}", line=error.lineno) from error
    except yaml.YAMLError as error:
        mark = getattr(error, "problem_mark", None)
        reason = str(error.problem) if isinstance(error, YamlLimitError) else "it is not YAML"
        raise _file_error(path, kind, reason, line=mark.line + 1 if mark is not None else 0) from error
    except (ValueError, TypeError, LookupError, AttributeError, RecursionError) as error:
        # The parsers raise these for a tag that does not match its value, a huge number, or nesting that is too deep.
        raise _file_error(path, kind, "it contains a value that is not valid in a Kubernetes object") from error
    if not any(objects):
        raise _file_error(path, kind, "it is empty")
    for obj in objects:
        if obj is not None and not isinstance(obj, dict):
            raise _file_error(path, kind, "it contains no objects")
        yield obj or {}


def _flatten(obj: JsonObject) -> Iterator[JsonObject]:
    items: JsonValue = obj.get("items")
    if not get_str(obj, "kind").endswith("List"):
        if obj:
            yield obj
        return
    if not isinstance(items, list):
        return
    item_kind = get_str(obj, "kind").removesuffix("List")
    for item in items:
        if isinstance(item, dict):
            # The items of a typed list have no kind.
            yield item if get_str(item, "kind") or not item_kind else {**item, "kind": item_kind}


def _file_error(path: Path, kind: str, reason: str, *, line: int = 0) -> Refused:
    hint = f"pass the output of `kubectl get {_PLURALS[kind]} -o yaml`" if kind else "pass the output of kubectl"
    return Refused(
        f"the file for {kind or 'object'}s cannot be used: {reason}",
        code=ErrorCode.USAGE,
        subject=f"{path}:{line}" if line else str(path),
        hint=hint,
    )


_PLURALS = {
    "CiscoDevice": "ciscodevices --all-namespaces",
    "ClusterQueue": "clusterqueues",
    "ConfigMap": "configmaps --all-namespaces",
    "LocalQueue": "localqueues --all-namespaces",
    "Node": "nodes",
    "NodeFeature": "nodefeatures --all-namespaces",
    "IOSXESoftwareUpgrade": "iosxesoftwareupgrades --all-namespaces",
    "ResourceFlavor": "resourceflavors",
    "Secret": "secrets",
    "Topology": "topologies",
    "TopologySource": "topologysources",
    "Workload": "workloads --all-namespaces",
}
