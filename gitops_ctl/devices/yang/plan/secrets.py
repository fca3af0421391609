"""Plans secrets: those that the data leaves as they are, and those that someone has changed on the device.

The data can mark a secret as kept. `fill_kept_secrets` then takes its value from the device.

A device may show a secret hashed or encrypted, so a change by hand is hard to see. After each write, the ownership
record therefore notes how the device shows the secret:

- as a hash: the note is a fingerprint of that hash, and another value is drift;
- as it was sent, or with type 7: another value is drift, unless the device may have encrypted or hashed it since;
- in any other form: nothing is noted, and nothing is compared.
"""

import dataclasses
import re
from collections.abc import Iterable, Iterator
from typing import Final

from msgspec.structs import replace

from gitops_ctl.devices.access.secret_forms import decrypt_type_7, has_form
from gitops_ctl.devices.yang.plan.overlay import TreeOverlay, find_node, find_trail
from gitops_ctl.devices.yang.plan.ownership import NodePath, Ownership, find_owned_id
from gitops_ctl.devices.yang.secret_mask import SecretMask
from gitops_ctl.devices.yang.tables.diagnostics import MappingDiagnostic, describe_pointer
from gitops_ctl.devices.yang.tree import AssumedNode, ConfigNode, DesiredConfig, is_deferred
from gitops_ctl.devices.yang.values import normalize_value
from gitops_ctl.documents.nac.model import KEPT_SECRET

_AS_SENT: Final = "="
_HASH: Final = re.compile(r"(\$[0-9]+\$)\S+")
_TYPE_6: Final = re.compile(r"[A-Z\[\\\]^_`a-i]{12,}")
"""A device encrypts it again under a new master key. To send the old text then would break the secret."""


def list_ignored_types(old: DesiredConfig, new: DesiredConfig) -> Iterator[MappingDiagnostic]:
    """Yield a warning for each encryption type that has changed beside a secret that stays on the device."""
    old_parents = {_list_ids(trail): trail[-2] for trail in old.secret_leaves if trail[-1].kept}
    for trail in new.secret_leaves:
        *_, parent, secret = trail
        old_parent = old_parents.get(_list_ids(trail))
        if not secret.kept or old_parent is None:
            continue

        for node_id, leaf in parent.children.items():
            is_type = leaf.kept and not leaf.secret
            old_leaf = old_parent.children.get(node_id)
            if is_type and (old_leaf is None or old_leaf.value != leaf.value):
                yield _report_ignored_type(leaf, secret)


def _report_ignored_type(encryption_type: ConfigNode, secret: ConfigNode) -> MappingDiagnostic:
    type_name = describe_pointer(encryption_type.pointer)
    secret_name = describe_pointer(secret.pointer)
    message = f"the new {type_name} is not sent, because {secret_name} is {KEPT_SECRET}"
    hint = f"to change the type, replace {KEPT_SECRET} with !env KEY, and store a value of that type"
    return MappingDiagnostic(encryption_type.pointer, message, hint, "warning")


def _list_ids(trail: Iterable[ConfigNode]) -> NodePath:
    return tuple(node.node_id for node in trail)


def fill_kept_secrets(desired: DesiredConfig, observed: ConfigNode) -> tuple[DesiredConfig, tuple[str, ...]]:
    """Copy the device's values into the secrets that Git marks to be left as they are, and their encryption types.

    Return the new tree, and the JSON pointers of such secrets that the device lacks. Those are planned like new
    secrets. They have no value, so that plan must not be written.
    """
    overlay = TreeOverlay(desired)
    missing = []
    for _root, *parents, secret in desired.secret_leaves:
        if not secret.kept:
            continue

        # Find the secret with its type in the desired tree, and what the device has beside them.
        parent_path = _list_ids(parents)
        parent = overlay.open(find_trail(desired, parent_path, desired.mask))
        kept_leaves = [leaf for leaf in parent.children.values() if leaf.kept]
        present = find_node(observed, parent_path, desired.mask)
        shown = {} if present is None or isinstance(present, AssumedNode) else present.children

        # An original that is written back has taken the place of the secret, and brings its own type.
        is_restored = parent.children[secret.node_id].restored
        if not is_restored and secret.node_id not in shown:
            missing.append(secret.pointer)
            for leaf in kept_leaves:
                parent.children[leaf.node_id] = dataclasses.replace(leaf, kept=False)
            continue

        for leaf in kept_leaves:
            if is_restored or leaf.node_id not in shown:
                del parent.children[leaf.node_id]
            else:
                parent.children[leaf.node_id] = dataclasses.replace(leaf, value=shown[leaf.node_id].value)
    return overlay.root, tuple(missing)


def is_changed_by_hand(desired: ConfigNode, observed: ConfigNode, record: Ownership, mask: SecretMask) -> bool:
    """Return True if the device's secret provably differs from `desired`, the one that was last written.

    `record` notes how the device showed it then. The result is False if the device may just have encrypted or hashed
    it.
    """
    if not desired.secret or isinstance(observed, AssumedNode) or _is_as_sent(desired, observed):
        return False

    shown = observed.value.strip()
    if record.shown == _AS_SENT:
        # A device may hash or encrypt a secret later, but not one that is a hash already.
        looks_encrypted = _HASH.fullmatch(shown) or _TYPE_6.fullmatch(shown)
        return not looks_encrypted or bool(_HASH.fullmatch(desired.value))
    if record.shown:
        return record.shown != mask.fingerprint(shown)
    return _are_hashes_of_one_type(desired, observed)  # a record of 0.1.0 has no note


def note_shown_secrets(owned: Ownership, desired: ConfigNode, observed: ConfigNode, mask: SecretMask) -> Ownership:
    """Return the ownership record with a note of how the device shows each declared secret below a node.

    A later plan uses the note to detect a change by hand.
    """
    changed = {}
    for node_id, child in desired.children.items():
        if is_deferred(child) or not (child.children or child.secret):
            continue
        present = observed.children.get(node_id)
        owned_id = find_owned_id(child, owned, mask)
        record = owned.children.get(owned_id)
        if present is None or record is None:
            continue

        if child.children:
            noted = note_shown_secrets(record, child, present, mask)
            if noted is not record:
                changed[owned_id] = noted
        elif record.fingerprint:
            changed[owned_id] = replace(record, shown=_build_note(child, present, mask))

    if not changed:
        return owned
    return replace(owned, children=owned.children | changed)


def _build_note(desired: ConfigNode, observed: ConfigNode, mask: SecretMask) -> str:
    """Return the value for `Ownership.shown`, as the module's docstring lists them."""
    if _is_as_sent(desired, observed) or _are_hashes_of_one_type(desired, observed):
        return _AS_SENT

    shown = observed.value.strip()
    if _HASH.fullmatch(shown):
        return mask.fingerprint(shown)
    return ""


def _are_hashes_of_one_type(desired: ConfigNode, observed: ConfigNode) -> bool:
    """Return True if both values are hashes of the same type. A device never turns one such into another."""
    sent = _HASH.fullmatch(desired.value.strip())
    shown = _HASH.fullmatch(observed.value.strip())
    return sent is not None and shown is not None and sent[1] == shown[1]


def _is_as_sent(desired: ConfigNode, observed: ConfigNode) -> bool:
    return not _list_readings(desired).isdisjoint(_list_readings(observed))


def _list_readings(leaf: ConfigNode) -> set[bytes]:
    """Return a secret leaf's value as bytes, and also its decoded text if it looks like a Cisco type 7 password.

    A device may encode the same password with a new offset.
    """
    text = normalize_value(leaf.schema, leaf.value)
    if not has_form(text, "7"):
        return {text.encode()}
    return {text.encode(), decrypt_type_7(text)}
