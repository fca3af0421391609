"""Remember the values that patches overwrite, so that a revert can put them back.

The record is part of a status, which many people may read. A value that may be secret is therefore left out, and only
its place is recorded. See docs/adr/0104-overwritten-talos-values.md.
"""

import re
from collections.abc import Collection, Iterable, Sequence
from typing import Final

from gitops_ctl.api.talos.limits import MAX_ADDED_SETTINGS, MAX_EARLIER_LENGTH
from gitops_ctl.clusters.operations.maintenance.added import OverwrittenValue
from gitops_ctl.clusters.operations.maintenance.config_tree import (
    ConfigMapping,
    ConfigTree,
    QuotedText,
    format_tree,
    is_deletion,
    join_path,
    parse_trees,
)
from gitops_ctl.clusters.operations.maintenance.decoding import is_known_path
from gitops_ctl.clusters.operations.maintenance.settings import (
    Setting,
    add_older_forms,
    list_deleted,
    list_settings,
    replace_values,
)
from gitops_ctl.clusters.operations.plan.versions import Triple

_PRIVATE_SECTIONS: Final = re.compile(
    r"machine\.(files|env|pods|baseRuntimeSpecOverrides|registries\.config|kubelet\.credentialProviderConfig)\b"
    r"|cluster\.(id|inlineManifests|extraManifestHeaders|\w+\.env)\b"
    r"|(Environment|ExtensionService|EtcFile|CRI\w+|Registry(Auth|TLS)|Discovery\w+|SideroLink|Container)Config\b"
    r"|Kube(\w*Manifest|StaticPod|CredentialProvider|Authentication)Config\b|Kube\w+Config\.(env|kubeconfig)\b"
    r"|(EtcdCA|InlineDataVolume)Config\b|VirtualMachineConfig\.guest\.cloudInit\b"
    r"|.*[eE]ncryption"
)
"""Files, environments, manifests and logins. Nothing below these paths is recorded."""

_SECRET_NAMES: Final = re.compile(r"secret|passw|passphrase|pwd|\b(pass|env)\b|(token|key)(\[\])?$", re.IGNORECASE)
_CREDENTIAL_WORDS: Final = re.compile(r"token|key|credential|crt|cert|header|bearer|auth(?!oriz)", re.IGNORECASE)
"""Text beside one of these may be a credential. A number or a switch, as in `kernel.keys.maxkeys`, is none."""

_NUMBER_OR_SWITCH: Final = re.compile(r"true|false|\d{1,10}[a-z]{0,3}", re.IGNORECASE)
_LINES_OR_LOGIN: Final = re.compile(r"[\n?]|@(?!sha256:)")
"""Several lines, or an address with a query or a login."""

_RANDOM_WORD: Final = re.compile(r"(?<![\w+])(?=[\w+]*\d)[\w+]{24,}")


def is_recordable(path: str, value: ConfigTree) -> bool:
    """Return True if the value at a path of a machine configuration holds no file, environment or credential."""
    if _PRIVATE_SECTIONS.match(path) or _SECRET_NAMES.search(path):
        return False
    if isinstance(value, dict):
        return all(is_recordable(join_path(path, key), child) for key, child in value.items())
    if isinstance(value, list):
        return all(is_recordable(f"{path}[]", item) for item in value)

    if _NUMBER_OR_SWITCH.fullmatch(value):
        return True
    if _CREDENTIAL_WORDS.search(path) or _LINES_OR_LOGIN.search(value):
        return False
    # Talos says what a field such as a host name or an image holds. An argument or a URL can hold anything.
    is_free_text = not is_known_path(path) or path.endswith("[]") or "://" in value
    return not (is_free_text and any(words.search(value) for words in (_SECRET_NAMES, _CREDENTIAL_WORDS, _RANDOM_WORD)))


def list_overwritten(
    base: Sequence[ConfigMapping], merged: Sequence[ConfigMapping], known: Collection[OverwrittenValue], release: Triple
) -> list[OverwrittenValue]:
    """Return a record of each value of `base` whose place has another one in `merged`.

    A value of `base` that is among the `known` ones came from a patch itself, so it is not what a revert wants back.
    """
    before = {setting.id: setting for setting in list_settings(base, release) if not setting.is_container}
    after = {setting.id: setting for setting in list_settings(merged, release) if not setting.is_container}
    gone = {setting.steps: setting for id, setting in before.items() if id not in after}
    from_patches = {entry.id for entry in known}

    records = []
    for id, setting in after.items():
        if id not in before and (old := gone.pop(setting.steps, None)):
            earlier = None if old.is_among(from_patches) else _encode(old)
            records.append(OverwrittenValue(id, setting.label, setting.place, earlier))
    return records


def list_lost(
    base: Sequence[ConfigMapping], merged: Sequence[ConfigMapping], patches: Sequence[ConfigMapping], release: Triple
) -> list[OverwrittenValue]:
    """Return a record of each value of `base` that the `patches` delete. A revert can only name it."""
    records = {
        old.deleted_id: OverwrittenValue(old.deleted_id, old.label, deletion.place, None)
        for deletion, old in list_deleted(base, merged, patches, release)
    }
    return list(records.values())[:MAX_ADDED_SETTINGS]


def restore_values(documents: Sequence[ConfigMapping], known: Collection[OverwrittenValue]) -> list[ConfigMapping]:
    """Return a configuration with the earlier value at each place that still has the value of our patch."""
    values = {entry.id: _decode(entry.earlier) for entry in known if entry.earlier is not None}
    return replace_values(documents, values) if values else list(documents)


def list_released(known: Iterable[OverwrittenValue], settings: Sequence[Setting]) -> list[OverwrittenValue]:
    """Return the records of the places that patches with these `settings` neither set nor delete."""
    settings = add_older_forms(settings)
    places = {setting.place for setting in settings if not setting.is_container}
    deleted = [setting.label for setting in settings if is_deletion(setting.value)]
    names = {setting.label for setting in settings}

    def is_covered(entry: OverwrittenValue) -> bool:
        is_set = entry.place in places or (entry.is_deleted and entry.name in names)
        return is_set or any(_lies_in(entry.name, name) for name in deleted)

    return [entry for entry in known if not is_covered(entry)]


def _lies_in(name: str, outer: str) -> bool:
    return name == outer or name.startswith((f"{outer}.", f"{outer}["))


def _encode(setting: Setting) -> str | None:
    # Nothing is known of a document or section of a newer Talos, so any of its values may be secret.
    section = ".".join(setting.path.split(".")[:2])
    if not is_known_path(section) or not is_recordable(setting.path, setting.value):
        return None
    text = format_tree(setting.value).decode().strip()
    return text if len(text) <= MAX_EARLIER_LENGTH else None


def _decode(text: str) -> ConfigTree:
    return next(iter(parse_trees(text.encode())), QuotedText())
