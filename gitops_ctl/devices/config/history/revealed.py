"""Finds the values that releases up to 0.2.0 masked without need. No I/O.

An unknown value below a word such as `authentication` is masked. Once a table knows it, it is stored in clear, and that
is no change of the device.
"""

import html

from gitops_ctl.devices.yang.secret_mask import SecretMask, is_masked


def has_revealed(earlier: bytes, later: bytes) -> bool:
    """Return True if the stored XML `later` has a value in clear where `earlier` has a fingerprint."""
    return any(is_masked(_read_text(old)) and not is_masked(_read_text(new)) for old, new in _pair_tags(earlier, later))


def has_unmasked_difference(earlier: bytes, later: bytes) -> bool:
    """Return True if two stored XML documents differ in a way that no masking explains. False for another encoding."""
    if not later.startswith(b"<"):
        return False
    pairs = _pair_tags(earlier, later)
    return not pairs or any(old.strip() != new.strip() and b"masked-" not in old + new for old, new in pairs)


def reveal_values(earlier: bytes, later: bytes, mask: SecretMask) -> bytes:
    """Return `later` if `earlier` differs from it only by the fingerprints of its values. Otherwise return `earlier`."""
    pairs = _pair_tags(earlier, later)
    for old, new in pairs:
        if old != new and old != new.partition(b">")[0] + b">" + mask.format_masked(_read_text(new)).encode():
            return earlier
    return later if pairs else earlier


def _pair_tags(earlier: bytes, later: bytes) -> list[tuple[bytes, bytes]]:
    """Pair the tags of two documents, each with the text after it. Empty if their numbers differ."""
    if earlier.count(b"<") != later.count(b"<"):
        return []
    return list(zip(earlier.split(b"<"), later.split(b"<"), strict=True))


def _read_text(tag: bytes) -> str:
    return html.unescape(tag.partition(b">")[2].decode()).strip()
