"""Compares `source` and `cli` of two IOSXEConfig objects for `gitops-ctl diff` and the drift report of a Sync."""

from collections.abc import Iterator
from typing import Final

from gitops_ctl.core.canonical import canonical_json
from gitops_ctl.core.json_value import JsonObject, JsonValue
from gitops_ctl.core.redact import REDACTED
from gitops_ctl.devices.config.explain.device_diff import compare_specs
from gitops_ctl.devices.config.explain.device_spec import read_device_spec
from gitops_ctl.devices.yang.data.diff import fold_entries
from gitops_ctl.documents.pointer import format_pointer

_INLINE: Final = "/spec/source/inline"


def list_spec_differences(live: JsonObject, desired: JsonObject) -> Iterator[tuple[str, JsonValue, JsonValue]]:
    """Yield (path, old, new). Below `source.inline` it is a key of the data; unmappable data is redacted."""
    old, new = read_device_spec(live), read_device_spec(desired)
    if canonical_json(old.configuration) != canonical_json(new.configuration):
        changes = fold_entries(compare_specs(old, new).data.changes)
        for change in changes:
            before = None if change.operation == "create" else change.old or "present"
            after = None if change.operation == "remove" else change.new or change.note or "present"
            yield f"{_INLINE}/{change.key}", before, after
        if not changes:
            yield _INLINE, REDACTED, REDACTED
    for name in {**old.cli, **new.cli}:
        if old.cli.get(name) != new.cli.get(name):
            path = format_pointer(("spec", "cli", f"name={name}"))
            yield path, REDACTED if name in old.cli else None, REDACTED if name in new.cli else None
    if old.cli.keys() == new.cli.keys() and list(old.cli) != list(new.cli):
        yield "/spec/cli", list(old.cli), list(new.cli)
