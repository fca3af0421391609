"""Metadata-only responses (PartialObjectMetadata), and tables."""

from collections.abc import Mapping, Sequence
from typing import Any

from tests.doubles.apiserver.answers import Tree

VERSION = "meta.k8s.io/v1"
KIND = "PartialObjectMetadata"


def wants_metadata(headers: Mapping[str, str]) -> bool:
    """Whether the client asks for nothing more."""
    return f"as={KIND}" in headers.get("accept", "").replace(" ", "")


def metadata_of(obj: Tree) -> Tree:
    """One object, as it is shown then."""
    return {"kind": KIND, "apiVersion": VERSION, "metadata": obj["metadata"]}


def metadata_list(obj: Tree) -> Tree:
    """A whole list."""
    items = [metadata_of(item) for item in obj["items"]]
    return {"kind": f"{KIND}List", "apiVersion": VERSION, "metadata": obj["metadata"], "items": items}


def wants_table(headers: Mapping[str, str]) -> bool:
    """Whether the client asks for the columns of `kubectl get`."""
    return "as=Table" in headers.get("accept", "")


def table_of(obj: Tree, columns: Sequence[Mapping[str, Any]]) -> Tree:
    """A whole list, with the printer columns of its CRD. A path with a filter gives an empty cell."""

    def read_cell(item: Any, path: str) -> Any:
        for key in path.split(".")[1:]:
            item = item.get(key) if isinstance(item, dict) else None
        return item

    shown = [{"name": "Name", "jsonPath": ".metadata.name"}, *columns]
    rows = [
        {"cells": [read_cell(item, column["jsonPath"]) for column in shown], "object": metadata_of(item)}
        for item in obj["items"]
    ]
    names = [{"name": column["name"]} for column in shown]
    return {
        "kind": "Table",
        "apiVersion": VERSION,
        "metadata": obj["metadata"],
        "columnDefinitions": names,
        "rows": rows,
    }
