"""What an emergency may take back: the data of switches, and the fields that are generated from it.

The resolver is not asked, because a verdict must not change with its release.
"""

import re
from collections import Counter
from collections.abc import Iterator, Mapping
from functools import cached_property
from typing import Final

from gitops_ctl.api.cisco.iosxe_config import ANNOTATION_EARLIER_DATA
from gitops_ctl.core.canonical import canonical_json
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_list, get_object
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import walk_tree
from gitops_ctl.core.repository.tree_entries import TreeEntry
from gitops_ctl.documents.files.nac_data import CONTROLLER_PRODUCTS, is_data_file, is_manifest
from gitops_ctl.documents.files.selection import CONTROL_DIRECTORY, is_document_name
from gitops_ctl.documents.nac.files import MAX_FILE_BYTES
from gitops_ctl.trust.changes.config_verbs import identify_secret_ref

GENERATED_FIELDS: Final = ("modelSource", "yangProfile", "source", "secretRefs", "cli")

_CONTROLLER_DATA: Final = re.compile(
    rf"""^["']?(?:{"|".join(CONTROLLER_PRODUCTS)})["']?[ \t]*:""".encode(), re.MULTILINE
)
_NAMED_FILE: Final = re.compile(rb"""\bfile["']?[ \t]*:[ \t]*["']?(?:\.\.?/)*([^\s"',}]+)""")
_LOGIN: Final = re.compile(
    r"/(?:usernames|api_users|public_keys)$|/snmp_server/(?:snmp_communities|communities|users)$"
)
_SECRET: Final = re.compile(
    r"[/_](?:password|secret|key|keystring|encrypted)(?:_string|_type_[67]|_local|_remote)?$"
    r"|authentication_(?:text|hmac_sha_256)$|(?:text|nhrp)_authentication$|/snmp_server/.*/(?:community|user)$"
)


class SwitchDataFiles:
    """Tells the data of switches and its templates from other files. `trees` have the data that names the templates."""

    def __init__(self, store: ObjectStore, *trees: str) -> None:
        self._store = store
        self._trees = trees

    def includes(self, path: str, *versions: TreeEntry | None) -> bool:
        """Return True if each version of a file is such data. None stands for a version without the file."""
        entries = [entry for entry in versions if entry is not None]
        return not path.startswith(f"{CONTROL_DIRECTORY}/") and all(
            entry.is_file and (self._is_data(path, entry.id) or self._is_template(path, entry.id)) for entry in entries
        )

    def _is_data(self, path: str, blob: str) -> bool:
        if not is_document_name(path) or self._store.size(blob) > MAX_FILE_BYTES:
            return False
        content = self._store.blob(blob)
        return is_data_file(path, content) and _CONTROLLER_DATA.search(content) is None

    def _is_template(self, path: str, blob: str) -> bool:
        if not f"/{path}".endswith(self._templates) or self._store.size(blob) > MAX_FILE_BYTES:
            return False
        return not is_manifest(self._store.blob(blob))

    @cached_property
    def _templates(self) -> tuple[str, ...]:
        files = {file for tree in self._trees for file in walk_tree(self._store, tree) if is_document_name(file.path)}
        data = (self._store.blob(file.id) for file in files if self._is_data(file.path, file.id))
        return tuple({f"/{name.decode(errors='replace')}" for text in data for name in _NAMED_FILE.findall(text)})


def get_generated(config: JsonObject) -> JsonObject:
    """Return the fields of a device configuration that come from the data."""
    return {name: value for name, value in get_object(config, "spec").items() if name in GENERATED_FIELDS}


def list_settings(config: JsonObject) -> dict[str, JsonValue]:
    """Return the fields of a device configuration that people set, each by a name for messages."""
    settings = {name: value for name, value in config.items() if name not in ("metadata", "spec")}
    for part in ("metadata", "spec"):
        settings |= {f"{part}.{name}": value for name, value in get_object(config, part).items()}
    settings |= {
        f"the annotation {name}": value for name, value in get_object(config, "metadata", "annotations").items()
    }

    others = ("metadata.annotations", f"the annotation {ANNOTATION_EARLIER_DATA}")
    for name in (*others, *(f"spec.{field}" for field in GENERATED_FIELDS)):
        settings.pop(name, None)
    return settings


def find_restored_access(old: JsonObject, new: JsonObject) -> str:
    """Return the place of a login or a secret that a device configuration gains or stops revoking; "" if there is none."""
    revoked = [
        get_list(config, "spec", "source", "inline", "snmp_server", "revoked_communities") for config in (old, new)
    ]
    if any(item not in revoked[1] for item in revoked[0]):
        return "snmp_server.revoked_communities"

    gained = Counter(_list_access(new)) - Counter(_list_access(old))
    return min((place for place, _ in gained), default="")


def _list_access(config: JsonObject) -> Iterator[tuple[str, bytes]]:
    for reference in get_list(config, "spec", "secretRefs"):
        yield "spec.secretRefs", identify_secret_ref(reference)
    yield from _list_access_below("", get_object(config, "spec", "source", "inline"))


def _list_access_below(path: str, value: JsonValue) -> Iterator[tuple[str, bytes]]:
    if isinstance(value, list | tuple):
        for item in value:
            yield from _list_access_below(path, item)
    elif _LOGIN.search(path) or (_SECRET.search(path) and not isinstance(value, bool)):
        yield path.strip("/").replace("/", "."), canonical_json(value)
    elif isinstance(value, Mapping):
        for name, child in value.items():
            yield from _list_access_below(f"{path}/{name}", child)
