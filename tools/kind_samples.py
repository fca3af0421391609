"""Render the sample at the top of a kind's page: a document, and what `kubectl get` prints for it."""

import re
from functools import cache
from pathlib import Path
from typing import Any, Final

import yaml

from gitops_ctl.api.custom_kind import Column, CustomKind

RECORDS: Final = ("Inventory", "Proposal", "TalosOperation", "IOSXESoftwareUpgrade", "DeviceOperation")
"""The kinds that the manager or a command creates. Their sample is an excerpt."""

_STEP: Final = re.compile(r'\[\?\(@\.type=="(\w+)"\)\]|\[(\d+)\]|\.(\w+)')


@cache
def load_samples() -> dict[str, str]:
    """Return the text of each sample by its kind."""
    text = re.sub(r"(?m)^#.*\n", "", Path(__file__).with_suffix(".yaml").read_text())
    return {yaml.safe_load(sample)["kind"]: sample for sample in text.split("---\n")}


def get_manifest(kind: str) -> str:
    """Return the sample of a kind without its status."""
    return re.split(r"(?m)^status:\n", load_samples()[kind])[0]


def render_sample(kind: CustomKind) -> list[str]:
    """Return the lines of the sample and of its table."""
    sample = load_samples()[kind.kind]
    obj = yaml.safe_load(sample)
    columns = [column for column in kind.list_columns() if not column.priority]
    header = ["NAME", *(column.name.upper() for column in columns)]
    row = [obj["metadata"]["name"], *(_read_cell(obj, column) for column in columns)]
    widths = [max(map(len, cells)) for cells in zip(header, row, strict=True)]
    table = ["   ".join(map(str.ljust, cells, widths, strict=False)).rstrip() for cells in (header, row)]

    is_record = kind.kind in RECORDS
    note = ["You do not write this kind into Git. This is a part of one:", ""] if is_record else []
    document = sample if is_record else get_manifest(kind.kind)
    namespace = f" -n {obj['metadata']['namespace']}" if kind.namespaced else ""
    command = f"$ kubectl get {kind.plural}{namespace}"
    return [*note, "```yaml", document.rstrip(), "```", "", "```console", command, *table, "```", ""]


def _read_cell(obj: Any, column: Column) -> str:
    value = {**obj, "metadata": {"creationTimestamp": "any"}}
    for condition, index, name in _STEP.findall(column.path):
        if not value:
            return ""
        if condition:
            value = next((item for item in value if item["type"] == condition), None)
        else:
            value = value[int(index)] if index else value.get(name)
    if value is None:
        return ""
    return "5m" if column.type == "date" else str(value)
