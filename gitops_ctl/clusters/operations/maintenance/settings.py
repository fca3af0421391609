"""Split machine configurations and patches into settings, to tell which of them our patches added.

A setting is the smallest part that a merge handles as a whole: a value, an item of a list, or the bare existence of a
document, mapping or list. A machine's configuration without the settings that we added is what the patches are applied
to, so a setting that they no longer have disappears. Only hashes and names of them are recorded. See
docs/adr/0097-added-talos-settings.md, and `overwritten` for the values that a patch replaces.

A list that later releases of Talos replace is one setting there, and a setting for each item before. A record keeps the
form in which it was written, also when Talos is upgraded. So whatever reads a record accepts both forms.
"""

import hashlib
import json
import re
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from itertools import product
from typing import Final

from gitops_ctl.clusters.operations.maintenance.config_tree import (
    DIRECTIVE,
    ConfigMapping,
    ConfigTree,
    PatchRefused,
    is_deletion,
    is_null,
    join_path,
)
from gitops_ctl.clusters.operations.maintenance.decoding import format_decoded, is_like_omitted
from gitops_ctl.clusters.operations.maintenance.patches import (
    IDENTITY,
    NAMING_FIELDS,
    TEXT_MAPS,
    drop_deletions,
    find_item_key,
    get_identity,
    has_fields,
    parse_patch,
)
from gitops_ctl.clusters.operations.maintenance.replaced_paths import (
    NEWEST_RULES,
    OLDEST_RULES,
    depends_on_release,
    is_replaced,
)
from gitops_ctl.clusters.operations.maintenance.spec import ConfigPatch
from gitops_ctl.clusters.operations.plan.versions import Triple
from gitops_ctl.core.conditions import truncate

MAX_NAME_LENGTH: Final = 200
HIDDEN: Final = "…"
DELETED_PREFIX: Final = "deleted-"
_DELETE: Final[ConfigMapping] = {DIRECTIVE: "delete"}

_PUBLIC_LISTS: Final = re.compile(
    r"(.*\.)?(nameservers|servers|searchDomains|domains|addresses|aliases|hostnames|interfaces|links|ports|\w*[cC]ertSANs"
    r"|\w*Subnets|allowedRoles|allowedKubernetesNamespaces)"
)
"""The lists of names and addresses. An item of any other, such as an argument or a URL, may hold a secret."""

_PUBLIC_FIELDS: Final = frozenset({"network", "gateway", "metric", "subnet", "except", "key", "effect"})
"""The fields that are shown of an item which has no naming field."""

_PLACE_FIELDS: Final = (
    (re.compile(r"machine\.files"), ("path", "op")),
    (re.compile(r"machine\.kubelet\.extraMounts"), ("destination",)),
    (re.compile(r"cluster\.\w+\.extraVolumes"), ("mountPath",)),
    (re.compile(r"machine\.network\.interfaces\[\](\.vlans\[\])?\.routes"), ("network", "gateway")),
    (re.compile(r"\w+Config(\.peer)?\.routes"), ("destination", "gateway", "table")),
)
"""The lists in which a patch's item takes the place of the machine's item that agrees with it in these fields."""

_ASSIGNED_NAME: Final = re.compile(r"[\w.-]+=(?=[^=])")


@dataclass(frozen=True, slots=True)
class Setting:
    """One setting and its place in a document.

    Attributes:
        name: for people, such as `machine.network.nameservers[192.0.2.53]`. It has no value that may be secret.
        path: as the rules of a merge spell it, with `[]` for an item.
        steps: identify the place. Only items with `_PLACE_FIELDS`, and repeated ones, can share one.
        spelled_steps: the place as releases up to 0.5.0 identified it, by the text of an item.
        header: the fields that identify its document.
        keys: the keys from the top of the document, up to the first list.
        selector: the fields that select the item of that list in which it lies; None if there are none.
        own_keys: the keys of `value` that belong to the place, such as the name of an interface.
        release: the version of Talos whose rules of a merge apply.
    """

    value: ConfigTree
    name: str
    path: str
    steps: tuple[str, ...]
    spelled_steps: tuple[str, ...]
    header: ConfigMapping
    keys: tuple[str, ...] = ()
    selector: ConfigMapping | None = None
    own_keys: tuple[str, ...] = ()
    release: Triple = NEWEST_RULES

    @property
    def is_container(self) -> bool:
        """True if a merge goes into the value, so that its parts are settings of their own."""
        is_appended = self.path.endswith("[]") and not self.own_keys
        is_whole = isinstance(self.value, str) or is_appended or is_replaced(self.path, self.release)
        return not is_whole and not is_deletion(self.value)

    @property
    def may_overwrite(self) -> bool:
        """True if the setting of a patch can take the place of a machine's. Most items are only appended."""
        if self.is_container or not self.path.endswith("[]"):
            return not self.is_container
        return any(pattern.fullmatch(self.path.removesuffix("[]")) for pattern, _ in _PLACE_FIELDS)

    @property
    def id(self) -> str:
        """A hash of the place and, unless it is a container, of the value. Talos's own spelling has the same one."""
        if self.is_container:
            return self.place
        return _hash([*self.steps, format_decoded(self.path, self._written)])

    @property
    def place(self) -> str:
        """A hash of the place alone."""
        return _hash(self.steps)

    @property
    def deleted_id(self) -> str:
        """The ID of the record that a patch has deleted it. It hashes only the name, since the value may be secret."""
        return DELETED_PREFIX + _hash([self.label])

    @property
    def ids(self) -> tuple[str, ...]:
        """The ID, and those that earlier releases recorded."""
        ids = (self.id, _hash(self.spelled_steps if self.is_container else [*self.spelled_steps, self._written]))
        # Up to 0.5.0, the hash was of the text. Up to 0.7.0, so was that of a duration which came with Talos 1.14.
        return (*ids, _hash([*self.steps, _encode(self.value)])) if isinstance(self.value, str) else ids

    @property
    def _written(self) -> ConfigTree:
        return self.value if is_deletion(self.value) else drop_deletions(self.value)

    @property
    def label(self) -> str:
        """The name, cut to what a status stores."""
        return truncate(self.name, limit=MAX_NAME_LENGTH)

    def is_among(self, ids: Collection[str]) -> bool:
        """Return True if a record with these IDs has the setting."""
        return any(id in ids for id in self.ids)

    def selects_for_deletion(self, item: Setting) -> bool:
        """Return True if this is a `$patch: delete` in the list of `item`, whose fields that item has."""
        if not (is_deletion(self.value) and isinstance(self.value, dict) and isinstance(item.value, dict)):
            return False
        is_beside = self.path.endswith("[]") and self.steps[:-1] == item.steps[:-1]
        fields = {key: value for key, value in self.value.items() if key != DIRECTIVE}
        return is_beside and has_fields(item.path, item.value, fields)

    def build_deletion(self) -> ConfigMapping:
        """Return the patch that deletes the setting. That may take the whole item or list in which it lies."""
        tree: ConfigTree = _DELETE if self.selector is None else [{**self.selector, **_DELETE}]
        for key in reversed(self.keys):
            tree = {key: tree}
        assert isinstance(tree, dict)
        return {**self.header, **tree}


def list_settings(documents: Iterable[ConfigMapping], release: Triple = NEWEST_RULES) -> list[Setting]:
    """Return all settings of a configuration or a patch, each container before its parts. A deletion is one too."""
    return [setting for document in documents for setting in _walk(_build_root(document, release))]


def add_older_forms(settings: Iterable[Setting]) -> list[Setting]:
    """Return the settings, and the parts into which an older Talos splits those that it does not replace."""
    forms = []
    for setting in settings:
        forms.append(setting)
        if depends_on_release(setting.path):
            forms += _walk(replace(setting, release=OLDEST_RULES))
    return forms


def list_patch_settings(patches: Iterable[ConfigPatch], release: Triple = NEWEST_RULES) -> list[Setting]:
    """Return the settings of all patches that can be read."""
    settings = []
    for patch in patches:
        with suppress(PatchRefused):  # `check` reports it, and no machine gets it
            settings += list_settings(parse_patch(patch.patch), release)
    return settings


def list_added(base: Sequence[ConfigMapping], merged: Sequence[ConfigMapping], release: Triple) -> list[Setting]:
    """Return the settings of `merged` that `base` lacks, and that have taken the place of none of its settings."""
    before = {setting.id: setting for setting in list_settings(base, release)}
    after = {setting.id: setting for setting in list_settings(merged, release)}
    overwritten = {setting.steps for id, setting in before.items() if id not in after}
    return [setting for id, setting in after.items() if id not in before and setting.steps not in overwritten]


def list_deleted(
    base: Sequence[ConfigMapping], merged: Sequence[ConfigMapping], patches: Sequence[ConfigMapping], release: Triple
) -> Iterator[tuple[Setting, Setting]]:
    """Yield each deletion of the patches with each value of `base` that it took, and whose place `merged` lacks."""
    deletions = [setting for setting in list_settings(patches, release) if is_deletion(setting.value)]
    kept = {setting.steps for setting in list_settings(merged, release)}
    for deletion, target in product(deletions, list_settings(base, release)):
        if deletion.steps == target.steps or deletion.selects_for_deletion(target):
            yield from ((deletion, part) for part in _walk(target) if not part.is_container and part.steps not in kept)


def replace_items(documents: Sequence[ConfigMapping], patches: Sequence[ConfigMapping]) -> list[ConfigMapping]:
    """Return a configuration in which each file, mount or route of the patches has replaced its other version.

    An item that the patches have too is never replaced, so they can keep two routes that differ only in their metric.
    """
    present = {setting.id for setting in list_settings(documents)}
    wanted = {item.id: item for item in list_settings(patches) if item.path.endswith("[]") and not item.is_container}
    successors: dict[tuple[str, ...], list[ConfigTree]] = {}
    for id, item in wanted.items():
        if id not in present:
            successors.setdefault(item.steps, []).append(item.value)

    def choose(setting: Setting) -> ConfigTree:
        is_outdated = successors.get(setting.steps) and setting.id not in wanted
        return successors[setting.steps].pop(0) if is_outdated else setting.value

    return _map_values(documents, choose, NEWEST_RULES)


def replace_values(documents: Sequence[ConfigMapping], values: Mapping[str, ConfigTree]) -> list[ConfigMapping]:
    """Return a configuration in which each setting whose ID is in `values` has that value instead."""

    def choose(setting: Setting) -> ConfigTree:
        return next((values[id] for id in setting.ids if id in values), setting.value)

    return _map_values(_map_values(documents, choose, OLDEST_RULES), choose, NEWEST_RULES)


def _map_values(
    documents: Sequence[ConfigMapping], choose: Callable[[Setting], ConfigTree], release: Triple
) -> list[ConfigMapping]:
    """Return a configuration in which each setting that is no container has the value that `choose` gives it."""

    def rebuild(setting: Setting) -> ConfigTree:
        if not setting.is_container:
            return choose(setting)
        if isinstance(setting.value, dict):
            parts = ((str(key), part, rebuild(part)) for key, part in _list_parts(setting))
            # An unchanged part keeps its spelling, such as that of a null.
            return setting.value | {key: value for key, part, value in parts if value is not part.value}
        return [rebuild(item) for _, item in _list_parts(setting)]

    rebuilt = (rebuild(_build_root(document, release)) for document in documents)
    return [document for document in rebuilt if isinstance(document, dict)]


def remove_settings(documents: Sequence[ConfigMapping], ids: Collection[str]) -> list[ConfigMapping]:
    """Return a configuration without these settings. A container stays while it holds any other setting."""
    remaining = list(documents)
    if not ids:
        return remaining
    for release in (OLDEST_RULES, NEWEST_RULES):
        kept = [_remove(_build_root(document, release), ids) for document in remaining]
        remaining = [document for document in kept if isinstance(document, dict)]
    return remaining


def restore_order(
    active: Sequence[ConfigMapping], merged: Sequence[ConfigMapping], ids: Collection[str], release: Triple
) -> list[ConfigMapping]:
    """Return `merged`, in which the documents and each unchanged list have the order of `active` again.

    The settings with these `ids` were removed and added again, which put them behind those that others had added.
    """
    known = {setting.steps: setting for setting in list_settings(active, release)}
    restored = (_restore_lists(_build_root(document, release), known, ids) for document in merged)
    documents = [document for document in restored if isinstance(document, dict)]
    positions = {get_identity(document): index for index, document in enumerate(active)}
    return sorted(documents, key=lambda document: positions.get(get_identity(document), len(positions)))


def _restore_lists(setting: Setting, known: Mapping[tuple[str, ...], Setting], ids: Collection[str]) -> ConfigTree:
    old = known.get(setting.steps)
    if old is None or not (old.is_container and setting.is_container):
        return setting.value
    if isinstance(setting.value, dict):
        containers = ((str(key), part) for key, part in _list_parts(setting) if part.is_container)
        return setting.value | {key: _restore_lists(part, known, ids) for key, part in containers}

    items = [item for _, item in _list_parts(setting)]
    earlier = [item for _, item in _list_parts(old)]
    if _differ_only_in_place(earlier, items, ids):
        by_id = {item.id: item for item in items}
        items = [by_id[item.id] for item in earlier]
    return [_restore_lists(item, known, ids) for item in items]


def _differ_only_in_place(old: Sequence[Setting], new: Sequence[Setting], ids: Collection[str]) -> bool:
    """Return True if two lists have the same items, and the patches have not reordered their own."""
    has_same_items = sorted(item.id for item in old) == sorted(item.id for item in new)
    own = [item.id for item in old if item.is_among(ids)]
    own_ids = set(own)
    return has_same_items and own == [item.id for item in new if item.id in own_ids]


def _remove(setting: Setting, ids: Collection[str]) -> ConfigTree | None:
    value = setting.value
    if not setting.is_container:
        return None if setting.is_among(ids) else value

    parts = {key: _remove(part, ids) for key, part in _list_parts(setting)}
    if setting.is_among(ids) and all(part is None for part in parts.values()):
        return None
    if isinstance(value, dict):
        return {key: part for key, old in value.items() if (part := parts.get(key, old)) is not None}
    return [part for part in parts.values() if part is not None]


def _build_root(document: ConfigMapping, release: Triple) -> Setting:
    header: ConfigMapping = {key: document[key] for key in IDENTITY if key in document}
    kind = str(document.get("kind", ""))
    name = f"{kind}[{document['name']}]" if "name" in document else kind
    identity = get_identity(document)
    return Setting(document, name, kind, identity, identity, header, own_keys=tuple(header), release=release)


def _walk(setting: Setting) -> Iterator[Setting]:
    yield setting
    if setting.is_container:
        for _, part in _list_parts(setting):
            yield from _walk(part)


def _list_parts(container: Setting) -> Iterator[tuple[str | int, Setting]]:
    """Yield each key or index of a container, with its setting."""
    if isinstance(container.value, list):
        yield from ((index, _build_item(container, item)) for index, item in enumerate(container.value))
        return

    assert isinstance(container.value, dict)
    has_text = TEXT_MAPS.fullmatch(container.path) is not None
    for key, value in container.value.items():
        if key in container.own_keys or (isinstance(value, str) and is_like_omitted(container.path, key, value)):
            continue
        if has_text or not is_null(value):
            yield key, _build_entry(container, key, "" if is_null(value) else value)


def _build_entry(mapping: Setting, key: str, value: ConfigTree) -> Setting:
    return replace(
        mapping,
        value=value,
        name=join_path(mapping.name, key),
        path=join_path(mapping.path, key),
        steps=(*mapping.steps, key),
        spelled_steps=(*mapping.spelled_steps, key),
        keys=mapping.keys if "[]" in mapping.path else (*mapping.keys, key),
        own_keys=(),
    )


def _build_item(items: Setting, item: ConfigTree) -> Setting:
    key = find_item_key(items.path, item)
    selector = _build_selector(item, key)
    return replace(
        items,
        value=item,
        name=f"{items.name}[{_name_item(items.path, item, selector)}]",
        path=f"{items.path}[]",
        steps=(*items.steps, _identify_item(items.path, selector if key else item)),
        spelled_steps=(*items.spelled_steps, _encode(selector if key else item)),
        selector=items.selector if "[]" in items.path else selector or None,
        own_keys=(key,) if key else (),
    )


def _identify_item(path: str, item: ConfigTree) -> str:
    """Return what tells the place of an item in the list at `path`: some of its fields, or its whole value."""
    names = next((names for pattern, names in _PLACE_FIELDS if pattern.fullmatch(path)), ())
    # Talos adds each `append` to the file, so one does not take the place of another.
    if names and isinstance(item, dict) and not is_deletion(item) and item.get("op") != "append":
        item = {name: item[name] for name in names if name in item}
    return format_decoded(f"{path}[]", item)


def _build_selector(item: ConfigTree, key: str | None) -> ConfigMapping:
    """Return the field that tells an item from the others, or else all its public ones."""
    if not isinstance(item, dict):
        return {}
    plain = [name for name, value in item.items() if isinstance(value, str)]
    chosen = key or next((name for name in plain if name in NAMING_FIELDS), None)
    if chosen is not None:
        return {chosen: item[chosen]}
    return {name: item[name] for name in plain if name in _PUBLIC_FIELDS}


def _name_item(path: str, item: ConfigTree, selector: ConfigMapping) -> str:
    """Return as much of an item of the list at `path` as a status or a CI log may show."""
    if not isinstance(item, str):
        return ",".join(f"{name}={_show(value)}" for name, value in selector.items()) or HIDDEN
    if _PUBLIC_LISTS.fullmatch(path):
        return item
    assignment = _ASSIGNED_NAME.match(item)
    return f"{assignment[0]}{HIDDEN}" if assignment else HIDDEN


def _show(value: ConfigTree) -> str:
    return value if isinstance(value, str) else _encode(value)


def _hash(parts: Sequence[ConfigTree]) -> str:
    return hashlib.sha256(_encode(parts).encode()).hexdigest()[:16]


def _encode(value: object) -> str:
    return json.dumps(value, sort_keys=True)
