"""Claims the entries that a write adds only for a while, so that the next plan removes them after an interruption."""

from collections.abc import Iterable

from msgspec.structs import replace

from gitops_ctl.devices.yang.plan.overlay import Trail
from gitops_ctl.devices.yang.plan.ownership import Ownership, find_owned_id, hash_content
from gitops_ctl.devices.yang.secret_mask import SecretMask


def claim_temporary(pending: Ownership, trails: Iterable[Trail], mask: SecretMask) -> Ownership:
    """Return a pending ownership record that also owns each of these entries, if the device has its content."""
    for trail in trails:
        pending = _claim(pending, trail, trail[-2].key, mask)
    return pending


def _claim(owned: Ownership, trail: Trail, key: str, mask: SecretMask) -> Ownership:
    node, *below = trail
    owned_id = find_owned_id(node, owned, mask)
    if below:
        # An ancestor that is not owned only leads to the entry, and must not be removed with it.
        ancestor = owned.children.get(owned_id, Ownership(key=key, keep=True))
        record = _claim(ancestor, tuple(below), key, mask)
    else:
        record = Ownership(key=key, atomic=True, expected=hash_content(node))
    return replace(owned, children=owned.children | {owned_id: record})
