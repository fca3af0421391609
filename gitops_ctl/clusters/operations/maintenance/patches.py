"""Parse and apply Talos's strategic merge patches, so that applying them again changes nothing.

The rules are those of pkg/machinery/config/merge in Talos. Talos patches a configuration once, but a rollout patches
the active one each time. So an item that a list already has is not appended again, and deleting what is absent is no
error. A deletion selects a list item by all of its fields, because the first one alone would take another item in each
rollout. Where Talos would pick one of several items, or ignore a value, the patch is refused.
"""

import re
from collections.abc import Iterator, Sequence
from copy import deepcopy
from typing import Final

from gitops_ctl.clusters.operations.maintenance.config_tree import (
    DIRECTIVE,
    ConfigMapping,
    ConfigTree,
    PatchRefused,
    QuotedText,
    is_deletion,
    is_null,
    join_path,
    parse_trees,
)
from gitops_ctl.clusters.operations.maintenance.decoding import (
    format_decoded,
    is_known_path,
    is_like_omitted,
    is_same_value,
)
from gitops_ctl.clusters.operations.maintenance.replaced_paths import is_replaced
from gitops_ctl.clusters.operations.plan.versions import Triple
from gitops_ctl.clusters.talos.limited_effects import LimitedEffect, find_limited_effect
from gitops_ctl.core.conditions import format_list

IDENTITY: Final = ("apiVersion", "kind", "name")
_MAX_PASSES: Final = 4
_ZEROS: Final = ("0", "0s")

TEXT_MAPS: Final = re.compile(
    r"machine\.(sysctls|sysfs|env|node(Labels|Annotations|Taints))|.*\.extraArgs|cluster\.\w+\.env"
    r"|.*\.resources\.(requests|limits)|EnvironmentConfig\.variables|Sys(ctl|fs)Config\.params"
    r"|KubeNodeConfig\.(labels|annotations|taints)|Kube\w+Config\.(env|headers)|.*\.(extraManifestHeaders|extraTags)"
)
"""The mappings whose values are text: 0 is a value like any other, and a key without a value has the empty one."""

_ITEM_KEYS: Final = {
    "machine.network.interfaces": ("interface", "deviceSelector"),
    "machine.network.interfaces[].vlans": ("vlanId",),
    "cluster.apiServer.admissionControl": ("name",),
    "ExtensionServiceConfig.configFiles": ("mountPath",),
    "ImageVerificationConfig.rules": ("image",),
    "VirtualMachineConfig.disks": ("name",),
}
"""The lists whose items are matched by the first of these fields that the patch's item has."""

NAMING_FIELDS: Final = frozenset({"name", "path", "destination", "mountPath", "interface", "device", "ip", "address"})
"""The fields whose value tells an item from the others, so that a selector that starts with one means that item."""

_MODE_PATHS: Final = ("cluster.proxy.disabled", "KubeProxyConfig.enabled")
_MODE_HINT: Final = "which only a migration may change; use spec.cni.kubeProxy"


def parse_patch(text: str) -> list[ConfigMapping]:
    """Parse and validate the YAML documents of a Talos machine configuration patch.

    Raises:
        PatchRefused: it is empty or no strategic merge patch, changes the machine's role or whether kube-proxy runs, or
            has a list in a document of an unknown kind.
    """
    documents = []
    for tree in parse_trees(text.encode()):
        if isinstance(tree, list):
            raise PatchRefused("it is a JSON patch; write it as a strategic merge patch")
        if not isinstance(tree, dict) or not _has_identity(tree):
            raise PatchRefused("each document needs apiVersion and kind, or only machine, cluster, debug and version")
        _require_allowed(tree)
        if not is_known_path(kind := str(tree.get("kind", ""))):
            _refuse_lists(kind, drop_deletions(tree))
        documents.append(tree)
    if not documents:
        raise PatchRefused("it is empty")
    return documents


def merge_patches(
    documents: Sequence[ConfigMapping], patches: Sequence[ConfigMapping], release: Triple
) -> list[ConfigMapping]:
    """Return a machine configuration's documents with the patches applied repeatedly, until that changes nothing.

    `release` is the machine's version of Talos.

    Raises:
        PatchRefused: a value or a selector does not fit the configuration, or the result keeps changing.
    """
    result = list(documents)
    for _ in range(_MAX_PASSES):  # deleting and adding an item moves it, which takes a second pass to settle
        patched = deepcopy(result)
        for index, patch in enumerate(deepcopy(patches)):
            _merge_document(patched, patch, remaining=patches[index:], release=release)
        if is_same_config(patched, result):
            return result
        result = patched
    raise PatchRefused("the patches change the configuration each time they are applied")


def get_identity(document: ConfigMapping) -> tuple[str, ...]:
    """Return the fields, such as kind and name, that identify a document within a machine configuration."""
    return tuple(str(document.get(name, "")) for name in IDENTITY)


def list_written_paths(patch: Sequence[ConfigMapping]) -> list[str]:
    """Return the dotted path of each part of a patch that is no deletion."""
    paths = (
        item for document in patch for item in _list_paths(str(document.get("kind", "")), drop_deletions(document))
    )
    return [path for path, _ in paths]


def list_limited_effects(patch: Sequence[ConfigMapping]) -> list[LimitedEffect]:
    """Return the sections of a patch that a running cluster does not fully apply."""
    paths = (path for document in patch for path, _ in _list_paths(str(document.get("kind", "")), document))
    return list(dict.fromkeys(filter(None, map(find_limited_effect, paths))))


def is_same_document(left: ConfigMapping, right: ConfigMapping) -> bool:
    """Return True if Talos decodes two documents alike."""
    return is_same_value(str(left.get("kind", "")), left, right)


def is_same_config(left: Sequence[ConfigMapping], right: Sequence[ConfigMapping]) -> bool:
    """Return True if two configurations have the same documents in the same order."""
    return len(left) == len(right) and all(map(is_same_document, left, right, strict=True))


def _has_identity(document: ConfigMapping) -> bool:
    if "kind" in document:
        return all(isinstance(document.get(name), str) for name in ("apiVersion", "kind"))
    return document.keys() <= {"version", "machine", "cluster", "debug", "persist"}


def _require_allowed(document: ConfigMapping) -> None:
    for path, is_deleted in _list_paths(str(document.get("kind", "")), document):
        if path in _MODE_PATHS or (is_deleted and any(mode.startswith(f"{path}.") for mode in _MODE_PATHS)):
            raise PatchRefused(f"{path} decides whether kube-proxy runs, {_MODE_HINT}")
        if path == "machine.type" or (is_deleted and path == "machine"):
            raise PatchRefused(f"{path} decides the role of the machine, which needs a new installation")
        if is_deleted and "[]" in path.removesuffix("[]"):
            raise PatchRefused(f"{path} is inside an item of a list; delete the whole item and add it again")


def _refuse_lists(path: str, value: ConfigTree) -> None:
    if isinstance(value, list):
        raise PatchRefused(
            f"{path} is a list in a kind of document that gitops-ctl does not know, and Talos may replace it or append "
            "to it; correct the kind, or apply this document with talosctl"
        )
    if isinstance(value, dict):
        for key, child in value.items():
            _refuse_lists(join_path(path, key), child)


def _list_paths(path: str, value: ConfigTree) -> Iterator[tuple[str, bool]]:
    """Yield the dotted path of `value` and of everything below it in a patch, each with whether it is deleted.

    Raises PatchRefused for an invalid `$patch` directive.
    """
    if isinstance(value, dict) and DIRECTIVE in value:
        if value[DIRECTIVE] != "delete" or (path.endswith("[]") and len(value) == 1):
            raise PatchRefused(f"{path}: $patch must be delete, and in a list it needs a field that selects the item")
        yield path, True
        return
    yield path, False
    if isinstance(value, dict):
        for key, child in value.items():
            yield from _list_paths(join_path(path, key), child)
    elif isinstance(value, list):
        for item in value:
            yield from _list_paths(f"{path}[]", item)


def _merge_document(
    documents: list[ConfigMapping], patch: ConfigMapping, *, remaining: Sequence[ConfigMapping], release: Triple
) -> None:
    """Apply one document of a patch to `documents` in place, its deletions first.

    `remaining` is this patch document and those after it.
    """
    index = next((i for i, document in enumerate(documents) if get_identity(document) == get_identity(patch)), None)
    if is_deletion(patch):
        if index is not None:
            del documents[index]
        return
    path = str(patch.get("kind", ""))
    base = documents[index] if index is not None else {}
    _delete(path, base, patch, remaining=[other for other in remaining if get_identity(other) == get_identity(patch)])
    _merge_mapping(path, base, patch, release)
    if index is None and (base.keys() - IDENTITY or not _has_deletion(patch)):
        documents.append(base)


def _delete(path: str, base: ConfigTree, patch: ConfigTree, *, remaining: Sequence[ConfigTree]) -> None:
    """Remove from `base` what the patch deletes at or below `path`.

    `remaining` is what this patch and the later ones have at that path.
    """
    if isinstance(base, dict) and isinstance(patch, dict):
        for key in [key for key in patch if key in base]:
            if is_deletion(patch[key]):
                del base[key]
            else:
                below = [other[key] for other in remaining if isinstance(other, dict) and key in other]
                _delete(join_path(path, key), base[key], patch[key], remaining=below)
    elif isinstance(base, list) and isinstance(patch, list):
        # What an earlier rollout of these patches added is added again, so it makes no selector ambiguous.
        added = {format_decoded(f"{path}[]", item) for other in remaining if isinstance(other, list) for item in other}
        for selector in patch:
            if not isinstance(selector, dict) or not is_deletion(selector):
                continue
            fields = {key: value for key, value in selector.items() if key != DIRECTIVE}
            others = [item for item in base if format_decoded(f"{path}[]", item) not in added]
            _require_one_item(path, others, fields)
            base[:] = [item for item in base if not has_fields(f"{path}[]", item, fields)]


def _require_one_item(path: str, items: Sequence[ConfigTree], fields: ConfigMapping) -> None:
    """Raise PatchRefused if the `fields` by which a patch deletes a list item are ambiguous.

    They are if several `items` match, or if the first field is an identifier such as `name` and an item has its value
    but differs in the other fields. No match is fine.
    """
    item_path = f"{path}[]"
    count = sum(has_fields(item_path, item, fields) for item in items)
    means_one_file = path == "machine.files" and "path" in fields  # so that a file that is listed twice can go
    if count > 1 and not means_one_file:
        raise PatchRefused(
            f"{path} has {count} items with this {format_list(list(fields))}; start the selector with a field whose "
            "value only one of them has"
        )
    first = next(iter(fields))
    named = [item for item in items if first in NAMING_FIELDS and has_fields(item_path, item, {first: fields[first]})]
    if any(not has_fields(item_path, item, fields) for item in named):
        raise PatchRefused(
            f"{path} has an item with this {first} that differs in the selector's other fields; select by one field "
            "whose value only the item has"
        )


def has_fields(path: str, item: ConfigTree, fields: ConfigMapping) -> bool:
    """Return True if the mapping at `path` has each of the fields, in any spelling."""
    return isinstance(item, dict) and all(
        is_same_value(join_path(path, key), item[key], value) if key in item else is_like_omitted(path, key, value)
        for key, value in fields.items()
    )


def _merge_mapping(path: str, base: ConfigMapping, patch: ConfigMapping, release: Triple) -> None:
    has_text = TEXT_MAPS.fullmatch(path) is not None
    for key, written in patch.items():
        value = QuotedText() if has_text and is_null(written) else written
        if is_deletion(value) or is_null(value):
            continue
        if key in base and not is_null(base[key]):
            is_zero = value == "" or (not has_text and type(value) is str and value in _ZEROS)
            if is_zero and not is_same_value(join_path(path, key), value, base[key]):
                raise PatchRefused(
                    f"{join_path(path, key)} has a value, which Talos does not replace with an empty one or 0; delete it "
                    "with $patch: delete, and set it in a later patch if it must exist"
                )
            base[key] = _merge(join_path(path, key), base[key], value, release)
        elif (added := _merge(join_path(path, key), type(value)(), value, release)) or not _has_deletion(value):
            base[key] = added


def _merge(path: str, base: ConfigTree, patch: ConfigTree, release: Triple) -> ConfigTree:
    if isinstance(base, str) and isinstance(patch, str):
        return patch
    if is_replaced(path, release):
        kept = drop_deletions(patch)
        return kept if kept or not _has_deletion(patch) else base
    if isinstance(base, dict) and isinstance(patch, dict):
        _merge_mapping(path, base, patch, release)
        return base
    if isinstance(base, list) and isinstance(patch, list):
        return _merge_list(path, base, patch, release)
    raise PatchRefused(f"{path} is {_describe_shape(base)} in the configuration, not {_describe_shape(patch)}")


def _merge_list(path: str, base: list[ConfigTree], patch: list[ConfigTree], release: Triple) -> list[ConfigTree]:
    # The patch itself may repeat an item, as in the arguments of a command.
    known = {format_decoded(f"{path}[]", item) for item in base}
    for item in patch:
        if is_deletion(item):
            continue
        if (index := _find_item(path, base, item)) is not None:
            base[index] = _merge(f"{path}[]", base[index], item, release)
        elif format_decoded(f"{path}[]", item) not in known:
            base.append(item)
    return base


def find_item_key(path: str, item: ConfigTree) -> str | None:
    """Return the field by which a merge matches an item of the list at `path`, or None if it appends the item."""
    return next((name for name in _ITEM_KEYS.get(path, ()) if isinstance(item, dict) and item.get(name)), None)


def _find_item(path: str, items: list[ConfigTree], item: ConfigTree) -> int | None:
    key = find_item_key(path, item)
    if key is None or not isinstance(item, dict):
        return None
    return next((i for i, other in enumerate(items) if has_fields(f"{path}[]", other, {key: item[key]})), None)


def drop_deletions(value: ConfigTree) -> ConfigTree:
    """Return a part of a patch without its deletions, and without the mappings and lists that held nothing else."""
    if isinstance(value, list):
        return [item for item in value if not is_deletion(item)]
    if not isinstance(value, dict):
        return value
    kept = {key: drop_deletions(child) for key, child in value.items() if not is_deletion(child)}
    return {key: child for key, child in kept.items() if child or not _has_deletion(value[key])}


def _has_deletion(value: ConfigTree) -> bool:
    return any(is_deleted for _, is_deleted in _list_paths("", value))


def _describe_shape(value: ConfigTree) -> str:
    return "a mapping" if isinstance(value, dict) else "a list" if isinstance(value, list) else "a single value"
