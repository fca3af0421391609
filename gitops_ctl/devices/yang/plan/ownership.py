"""The record of the YANG nodes that one configuration object owns on its device.

Only an owned node is removed when it leaves Git. The record is stored in `status.ownership`, so the short names and the
order of its fields must not change.
"""

import hashlib
from collections.abc import Collection, Iterator
from typing import Final, Literal, TypeAlias

import msgspec
from msgspec.structs import replace

from gitops_ctl.core.errors import Refused
from gitops_ctl.devices.yang.schema import NodeId
from gitops_ctl.devices.yang.secret_mask import SecretMask
from gitops_ctl.devices.yang.tree import ConfigNode
from gitops_ctl.devices.yang.values import normalize_value
from gitops_ctl.kube.packed_field import pack_record, unpack_record

UNKNOWN: Final = "?"
"""In `Ownership.fingerprint` and `expected`: no value of the device proves that the node was written."""
NOT_TOGGLED: Final = ("", "")
_HIDDEN: Final = "\t\t"
"""In the id of a record, it says that a fingerprint follows in place of the keys."""

NodePath: TypeAlias = tuple[NodeId, ...]
"""The ids of the nodes from below the root down to a node. A secret key is replaced by its fingerprint."""


class Original(msgspec.Struct, frozen=True, array_like=True, omit_defaults=True):
    """The value that a device had at a path before Git changed it, saved to be restored later.

    Attributes:
        key: the top-level key of the configuration data that changed it.
        content: the encoded node, encrypted if `is_sealed`; empty if the device had none.
        is_entry: the content is a list entry with only the children that the data declared.
        causes: other paths whose write replaced the node. It is restored once none of them is declared.
    """

    path: NodePath
    key: str
    content: str = ""
    is_sealed: bool = False
    is_entry: bool = False
    causes: tuple[NodePath, ...] = ()


class DeviceForm(msgspec.Struct, frozen=True, array_like=True, omit_defaults=True):
    """What a device shows in place of the nodes that were sent.

    Attributes:
        key: the top-level key of the data.
        is_verified: the shown nodes stand for the same setting. If not, the value did not come back.
        is_order: `sent` is a list, whose entries the device shows in another order.
        sent_hash, shown_hash: fingerprints of the data and of the device. The record holds while both are unchanged.
    """

    sent: tuple[NodePath, ...]
    shown: tuple[NodePath, ...]
    key: str
    is_verified: bool = False
    is_order: bool = False
    sent_hash: str = ""
    shown_hash: str = ""


class PartialEntry(msgspec.Struct, frozen=True, array_like=True, omit_defaults=True):
    """An entry of a device that the data has only in part.

    Attributes:
        kind: one `command`; a `filter`, such as an access list; or another `mode` that has left the data.
            A `neighbor` is not in the data at all, and stands among the numbered entries that are.
        content: the hash of the part that the data has.
        words: the rest, without secrets.
        is_former: the entry has left the device or the data.
    """

    path: NodePath
    kind: Literal["command", "filter", "mode", "neighbor"]
    content: str
    words: str
    is_former: bool = False


class ListRecord(msgspec.Struct, frozen=True, array_like=True, omit_defaults=True):
    """What is remembered of a declared list that is compared whole, such as an ACL.

    Attributes:
        is_whole: the device has had no foreign entry in it, so a further entry is a change by hand.
        kept: the hashes of the place and the content of each entry without a key that it had then. These stay.
        given_up: the hash of the list in Git and on the device, while it has a value that did not come back.
    """

    is_whole: bool = True
    kept: tuple[tuple[str, str], ...] = ()
    given_up: str = ""


class Ownership(msgspec.Struct, omit_defaults=True, gc=False):
    """An owned node and the owned nodes below it.

    Attributes:
        children: by node id. An id that holds a secret is replaced by its fingerprint.
        key: the top-level key of the data that declared the node.
        keep: only what is below the node is removed when it leaves the data.
        atomic: the node is removed as a whole.
        implicit: the device added the node to an entry that we created. It is removed only with that entry.
            Together with `keep`: a secret, or its type, that the data leaves as the device has it.
        preexisting: the node was on the device before we declared it.
        fingerprint: of the secret or write-only value that was last written; "?" if that is not known.
        readable: the device shows this secret or write-only leaf, so its absence is drift.
        shown: how the device showed this secret after it was written; see `plan.secrets`.
        expected: the node is implicit, or its write is not confirmed. It is ours only if the device has the content with
            this hash. "?" for an entry of which only what is below can be ours.
        toggled: what the data has added to a set that the device keeps, such as the VLANs of a trunk, and what it has removed.
        originals, forms, partial: in the root only.
        whole: the data has had every word of this atomic node, so a further one is drift; see `plan.later_words`.
        removals: in the root only: the digests of the items of `spec.removals` that the device has had.
        lists: in the root only: by the id of each list.
        claims: in the root only: the records of entries that were declared, and that no write has owned yet.
        left: in the root only: the values that were restored, and so stay on the device; see `plan.left_values`.
    """

    children: dict[str, Ownership] = msgspec.field(default_factory=dict, name="c")
    key: str = msgspec.field(default="", name="k")
    keep: bool = msgspec.field(default=False, name="p")
    atomic: bool = msgspec.field(default=False, name="a")
    implicit: bool = msgspec.field(default=False, name="i")
    preexisting: bool = msgspec.field(default=False, name="e")
    fingerprint: str = msgspec.field(default="", name="f")
    readable: bool = msgspec.field(default=False, name="r")
    shown: str = msgspec.field(default="", name="s")
    expected: str = msgspec.field(default="", name="x")
    toggled: tuple[str, str] = msgspec.field(default=NOT_TOGGLED, name="t")
    originals: tuple[Original, ...] = msgspec.field(default=(), name="o")
    forms: tuple[DeviceForm, ...] = msgspec.field(default=(), name="d")
    partial: tuple[PartialEntry, ...] = msgspec.field(default=(), name="h")
    whole: bool = msgspec.field(default=False, name="w")
    removals: tuple[str, ...] = msgspec.field(default=(), name="m")
    lists: dict[str, ListRecord] = msgspec.field(default_factory=dict, name="l")
    claims: dict[str, Ownership] = msgspec.field(default_factory=dict, name="u")
    left: tuple[tuple[str, str], ...] = msgspec.field(default=(), name="b")


def encode_ownership(ownership: Ownership) -> str:
    """Pack an ownership record into the compact text of `status.ownership`, or "" if the record is empty."""
    return "" if ownership == Ownership() else pack_record(ownership)


def decode_ownership(text: str) -> Ownership:
    """Read what `encode_ownership` wrote. `Dialect.read_ownership` also converts the records of 0.1.0.

    Raises:
        Refused: the text is damaged or from a newer version.
    """
    ownership = unpack_record(text, Ownership) if text else Ownership()
    if ownership is None:
        raise Refused(
            "status.ownership is damaged or was written by a newer version",
            hint="run the newer worker, or delete the object so that the Sync creates it again",
        )
    return ownership


def find_owned_id(node: ConfigNode, parent: Ownership, mask: SecretMask) -> str:
    """Return the key of a node in the `children` of its parent's ownership record.

    It is the node's name and list keys joined by tabs, with a fingerprint in place of secret keys.
    """
    plain = "\t".join(node.node_id)
    if not node.keys:
        return plain

    # A device's entry is secret by its leaf, also where the data has a plain value: the user of an SNMP host.
    is_declared_secret = node.secret and node.pointer
    if plain in parent.children and not is_declared_secret:
        return plain

    # A key can come from a Secret although its leaf is not a secret one, so an observed entry is looked up both ways.
    hidden = f"{node.node_id[0]}{_HIDDEN}{mask.fingerprint(plain)}"
    if node.secret or hidden in parent.children:
        return hidden
    return plain


def find_record(node: ConfigNode, parent: Ownership, mask: SecretMask) -> tuple[Ownership | None, bool]:
    """Return a node's ownership record within `parent`, or None, and whether the node's list keys are secret."""
    if not parent.children:
        return None, False
    owned_id = find_owned_id(node, parent, mask)
    return parent.children.get(owned_id), _HIDDEN in owned_id


def list_tag_records(observed: ConfigNode, owned: Ownership) -> Iterator[tuple[str, Ownership]]:
    """Yield the records of a device's children that no table named when they were recorded, by their XML tag."""
    for tag in (*(observed.unmapped or ()), *(child.schema.tag for child in observed.children.values())):
        if record := owned.children.get(tag):
            yield tag, record


def list_removable_paths(ownership: Ownership, path: NodePath = ()) -> Iterator[NodePath]:
    """Yield the owned entries and leaves that a write removes as a whole once they leave the data."""
    for owned_id, record in ownership.children.items():
        node_id = tuple(owned_id.split("\t"))
        is_container = len(node_id) == 1 and record.children and not record.atomic
        if not (record.keep or is_container):
            yield (*path, node_id)
        yield from list_removable_paths(record, (*path, node_id))


def hash_content(node: ConfigNode) -> str:
    """Return a short hash of a leaf's value, or of the settings below a node, without secrets and defaults below it."""
    if node.schema.kind == "leaf":
        content = normalize_value(node.schema, node.value)
    else:
        content = repr(sorted(_list_settings(node)))
    return hashlib.sha256(content.encode()).hexdigest()[:6]


def _list_settings(node: ConfigNode, path: tuple[str, ...] = ()) -> Iterator[tuple[str, ...]]:
    for node_id, child in node.children.items():
        if not child.exists or child.secret or child.is_default:
            continue
        if child.schema.kind != "container":
            yield (*path, *node_id, normalize_value(child.schema, child.value))
        if child.children:
            yield from _list_settings(child, (*path, *node_id))


def is_written(observed: ConfigNode, record: Ownership) -> bool:
    """Return True if a node's ownership record is unconditional, or the device has the content that it expects."""
    if not record.expected:
        return True
    return record.expected != UNKNOWN and record.expected == hash_content(observed)


def confirm_record(record: Ownership | None, observed: ConfigNode | None) -> Ownership | None:
    """Check an ownership record that depends on a node's content, such as after an interrupted write.

    Return None if the device lacks the expected content. Otherwise return the record, without its condition unless it
    is implicit. A record with nothing to check is returned as is.
    """
    if record is None or not record.expected:
        return record
    if record.expected == UNKNOWN and not record.atomic:
        return record  # only what is below can be ours, and each child is checked by itself

    if observed is None or not is_written(observed, record):
        return None
    if record.implicit:
        return record
    return replace(record, expected="")


def release_keys(ownership: Ownership, keys: Collection[str]) -> Ownership:
    """Return the ownership record without what these top-level keys declared, so that it stays on the device."""
    if not keys:
        return ownership

    # A node of a released key stays owned while another key declares something below it.
    children = {}
    for node_id, child in ownership.children.items():
        remaining = release_keys(child, keys)
        if child.key not in keys or any(not below.implicit for below in remaining.children.values()):
            children[node_id] = remaining

    originals = tuple(original for original in ownership.originals if original.key not in keys)
    forms = tuple(form for form in ownership.forms if form.key not in keys)
    return replace(ownership, children=children, originals=originals, forms=forms)
