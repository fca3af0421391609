"""Check the format of Kubernetes names, label keys and values, digests and lock IDs."""

import re
from typing import Final

# Use `fullmatch` and explicit classes: `$` accepts a trailing newline, and `\w` non-ASCII letters.
_LABEL: Final = r"[a-z0-9](?:[-a-z0-9]*[a-z0-9])?"
_DNS_LABEL: Final = re.compile(_LABEL)
_SUBDOMAIN: Final = re.compile(rf"{_LABEL}(?:\.{_LABEL})*")
_NAME: Final = re.compile(r"[A-Za-z0-9](?:[-A-Za-z0-9_.]*[A-Za-z0-9])?")
_HASH: Final = re.compile(r"sha256:[0-9a-f]{64}")
_LOCK_ID: Final = re.compile(r"[0-9a-f]{32}")
_PRINTABLE: Final = re.compile(r"[!-~]+")


def is_dns_label(text: str) -> bool:
    """Return True for a DNS-1123 label of at most 63 characters."""
    return len(text) <= 63 and _DNS_LABEL.fullmatch(text) is not None


def is_subdomain(text: str) -> bool:
    """Return True for a DNS-1123 subdomain of at most 253 characters."""
    return len(text) <= 253 and _SUBDOMAIN.fullmatch(text) is not None


def is_qualified_name(text: str) -> bool:
    """Return True for a label key: an optional subdomain and `/`, then at most 63 characters."""
    prefix, slash, name = text.rpartition("/")
    return (not slash or is_subdomain(prefix)) and len(name) <= 63 and _NAME.fullmatch(name) is not None


def is_label_value(text: str) -> bool:
    """Return True for a label value, which may be empty."""
    return not text or (len(text) <= 63 and _NAME.fullmatch(text) is not None)


def is_hash(text: str) -> bool:
    """Return True for `sha256:` followed by 64 lowercase hex characters."""
    return _HASH.fullmatch(text) is not None


def is_lock_id(text: str) -> bool:
    """Return True for 32 lowercase hex characters."""
    return _LOCK_ID.fullmatch(text) is not None


def is_printable(text: str) -> bool:
    """Return True for non-empty printable ASCII without spaces."""
    return _PRINTABLE.fullmatch(text) is not None
