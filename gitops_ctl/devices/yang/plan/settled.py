"""Remembers the sections that need no planning, so that the cost of a plan follows the change.

A section is settled if its plan has no edit, reports nothing, and leaves its ownership record and its originals as they
are. That is remembered under a digest of all that the section is planned from: its data and secrets, the release, the
bytes that the device has sent, the record and the originals. After any difference in those, it is planned in full.
No edit ever comes from here.
"""

import hashlib
from collections import defaultdict
from collections.abc import Iterable
from itertools import chain
from typing import Final, TypeAlias

import msgspec

from gitops_ctl.devices.yang.plan.overlay import HIDDEN_KEYS
from gitops_ctl.devices.yang.plan.ownership import Original, Ownership, find_record
from gitops_ctl.devices.yang.schema import NodeId
from gitops_ctl.devices.yang.secret_mask import SecretMask
from gitops_ctl.devices.yang.sections import SectionCache
from gitops_ctl.devices.yang.tree import ConfigNode, DesiredConfig

SettledSections: TypeAlias = dict[NodeId, int]
"""The number of owned list entries in each settled section."""

_SETTLED: Final = SectionCache[int](6 * 2**20)
"""It holds ten large sections for each of 2,000 devices."""


def build_section_keys(desired: DesiredConfig, observed: ConfigNode, owned: Ownership) -> dict[NodeId, bytes]:
    """Return the digest of the inputs of each section that can be settled."""
    excluded = _list_linked_sections(owned) | _list_sections_with_secret_paths(owned, desired.mask)
    originals = group_originals(owned.originals)

    keys = {}
    for node_id, section in desired.children.items():
        record, _ = find_record(section, owned, desired.mask)
        key = desired.digests.build_key(section, observed.children.get(node_id), record)
        if key is not None and node_id not in excluded:
            keys[node_id] = hashlib.sha256(key + msgspec.msgpack.encode(originals[node_id])).digest()
    return keys


def _list_linked_sections(owned: Ownership) -> set[NodeId]:
    """Return the sections whose plan may depend on another one: through a form, or through the cause of an original."""
    linked = {path[0] for form in owned.forms for path in (*form.sent, *form.shown)}
    for original in owned.originals:
        if original.causes and any(cause[0] != original.path[0] for cause in original.causes):
            linked.add(original.path[0])
    return linked


def _list_sections_with_secret_paths(owned: Ownership, mask: SecretMask) -> set[NodeId]:
    """Return the sections with an original under a list key that is, or was, equal to a secret.

    A stored path hides such a key. So it depends on the secrets of all other sections, which the digest lacks.
    """
    secret_words = {HIDDEN_KEYS, *mask.values}
    return {
        original.path[0]
        for original in owned.originals
        if not secret_words.isdisjoint(chain.from_iterable(original.path))
    }


def group_originals(originals: Iterable[Original]) -> defaultdict[NodeId, list[Original]]:
    """Return the originals of each section, the uppermost first, as a plan lists those that wait."""
    by_section = defaultdict(list)
    for original in sorted(originals, key=lambda original: len(original.path)):
        by_section[original.path[0]].append(original)
    return by_section


def find_settled(keys: dict[NodeId, bytes]) -> SettledSections:
    """Return the sections that an earlier plan found settled with these inputs."""
    settled = {}
    for node_id, key in keys.items():
        entries = _SETTLED.find(key)
        if entries is not None:
            settled[node_id] = entries
    return settled


def remember_settled(unchanged: SettledSections, keys: dict[NodeId, bytes], *versions: Iterable[Original]) -> None:
    """Remember the `unchanged` sections as settled, unless a plan's `versions` of the originals differ in them."""
    candidates = unchanged.keys() & keys.keys()
    if not candidates:
        return

    first, *others = map(group_originals, versions)
    for node_id in candidates:
        if all(other[node_id] == first[node_id] for other in others):
            _SETTLED.keep(keys[node_id], unchanged[node_id])
