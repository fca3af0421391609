"""Keeps in a resolved file what its data has lost while the device was only compared. No I/O.

The device may still have those values, and enforcing asks about them. Git's history has them too, but a squash drops
commits, and a long history is slow to search. A commit that answers the question deletes the record.

The first change that deletes or replaces a value records all of the data before it. That line is the same whatever
the change is, so Git can still merge two branches. Later changes add only deleted values that the record lacks.
"""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import lru_cache
from typing import Final

import msgspec

from gitops_ctl.api.cisco.iosxe_config import ANNOTATION_EARLIER_DATA
from gitops_ctl.core.canonical import is_same_json
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.core.redact import REDACTED
from gitops_ctl.devices.config.driver import build_profile
from gitops_ctl.devices.config.explain.device_spec import DeclaredSpec, read_device_spec
from gitops_ctl.devices.config.explain.earlier_data import EarlierData, RecordedVersion, pack_versions
from gitops_ctl.devices.config.explain.removal_data import list_cuts
from gitops_ctl.devices.yang.data.changed_keys import list_changed_keys, select_keys
from gitops_ctl.devices.yang.data.tree import DataNode, build_data_tree
from gitops_ctl.devices.yang.tables.engine import InvalidConfiguration, render_configuration

_MAX_LENGTH: Final = 64 * 1024
"""Kubernetes allows 256 KiB for all annotations of an object."""


def record_deleted_values(existing: JsonObject, document: JsonObject) -> JsonObject:
    """Return the `document` that replaces the `existing` one of a resolved file, with its record up to date."""
    annotations = dict(get_object(document, "metadata", "annotations"))
    if get_str(document, "spec", "driftPolicy") == "revert" and ANNOTATION_EARLIER_DATA not in annotations:
        return document

    old_spec = get_object(existing, "spec")
    new_spec = get_object(document, "spec")
    if all(is_same_json(old_spec.get(key), new_spec.get(key)) for key in ("driftPolicy", "source")):
        return document

    record: EarlierData | None = EarlierData(claims_complete=True)
    if existing:
        # A file with a merge conflict is read without its source, and with the record of only one side.
        record = _update_record(
            read_device_spec(existing), read_device_spec(document), has_gap="source" not in old_spec
        )

    annotations.pop(ANNOTATION_EARLIER_DATA, None)
    if record is not None:
        annotations[ANNOTATION_EARLIER_DATA] = record.encode()
    return {**document, "metadata": {**get_object(document, "metadata"), "annotations": annotations}}


def _update_record(old: DeclaredSpec, new: DeclaredSpec, *, has_gap: bool) -> EarlierData | None:
    """Return the record for the step from `old` to `new`, or None if the file needs none."""
    record = old.earlier_data or EarlierData()

    # Git may own what is deleted from an enforced version, which only the status tells.
    if has_gap or old.settings["driftPolicy"] == "revert":
        return old.earlier_data and replace(record, claims_complete=False)

    versions = _add_version(record.versions, old, new)
    if versions is None:
        return replace(record, claims_complete=False)
    if new.settings["driftPolicy"] == "revert" and not any(_has_deleted(version, new) for version in versions):
        return None  # the write overwrites the replaced values, so they leave no question
    if versions == record.versions:
        return old.earlier_data

    packed = pack_versions(versions) if versions else ""
    if len(packed) > _MAX_LENGTH:
        return replace(record, claims_complete=False)
    return EarlierData(record.is_complete, packed) if packed or record.is_complete else None


def _add_version(
    versions: tuple[RecordedVersion, ...], old: DeclaredSpec, new: DeclaredSpec
) -> tuple[RecordedVersion, ...] | None:
    """Return the versions with what the step from `old` to `new` loses, or None if that cannot be recorded."""
    if len(versions) == 1 and is_same_json(versions[0].configuration, new.configuration):
        return ()  # the changes were taken back

    keys = list_changed_keys(old.configuration, new.configuration)
    before = _build_tree(old, keys, old.driver)
    after = _build_tree(new, keys, new.driver)
    lost = list(_list_lost(before, after))
    if not lost:
        return versions

    if not versions:
        whole = build_data_tree(build_profile(old.driver).dialect.tables, old.configuration, old.secrets)
        has_written_out_secret = any(node.hidden and REDACTED in "".join(node.items) for node in whole.walk())
        return None if has_written_out_secret else (RecordedVersion(dict(old.configuration), dict(old.secrets)),)

    recorded = [_build_tree(version, keys, old.driver) for version in versions]
    pointers = [node.pointer for node in lost if not _is_replaced(node, after) and not _is_recorded(node, recorded)]
    if not pointers:
        return versions
    for part in list_cuts(old, before, pointers):
        with suppress(InvalidConfiguration):  # a larger part follows
            render_configuration(part, build_profile(old.driver))
            return (*versions, RecordedVersion(dict(part)))
    return None


def _has_deleted(version: RecordedVersion, spec: DeclaredSpec) -> bool:
    keys = list_changed_keys(version.configuration, spec.configuration) & version.configuration.keys()
    after = _build_tree(spec, keys, spec.driver)
    return not all(_is_replaced(node, after) for node in _list_lost(_build_tree(version, keys, spec.driver), after))


def _build_tree(data: DeclaredSpec | RecordedVersion, keys: set[str], driver: str) -> DataNode:
    """Return the tree of some top-level keys. The devices of a group have the same, so it is cached."""
    secrets = {pointer: name for pointer, name in data.secrets.items() if pointer[1:].partition("/")[0] in keys}
    return _build_tree_once(msgspec.json.encode([select_keys(data.configuration, keys), secrets]), driver)


@lru_cache(maxsize=64)
def _build_tree_once(encoded: bytes, driver: str) -> DataNode:
    return build_data_tree(build_profile(driver).dialect.tables, *msgspec.json.decode(encoded))


def _list_lost(before: DataNode, after: DataNode) -> Iterator[DataNode]:
    """Yield the values that `after` lacks or has replaced. A secret has no value in Git, so only its deletion counts."""
    for node in before.walk():
        if node.is_value and not _has_value(after, node):
            yield node


def _is_recorded(node: DataNode, versions: Sequence[DataNode]) -> bool:
    return any(_has_value(version, node) for version in versions)


def _has_value(tree: DataNode, node: DataNode) -> bool:
    found = tree.find(node.key)
    return found is not None and (bool(node.hidden) or set(node.items) <= set(found.items))


def _is_replaced(node: DataNode, after: DataNode) -> bool:
    return node.kind == "value" and after.find(node.key) is not None
