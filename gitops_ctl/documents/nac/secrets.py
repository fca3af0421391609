"""References to secrets, which travel through variables and templates as marked strings.

The value of an `!env` or `!vault` tag is never read. The tag becomes a marker that holds the key of a Secret.
"""

import hashlib
import re
from typing import Final

from gitops_ctl.documents.nac.model import NacError, Node

_START: Final = "\ue000secret:"  # private-use characters: valid in YAML, and absent from device configuration
_END: Final = "\ue001"
_KEY: Final = r"[A-Za-z0-9_][-._A-Za-z0-9]{0,252}"
_MARKER: Final = re.compile(f"{_START}({_KEY}){_END}")
VAULT_HEADER: Final = "$ANSIBLE_VAULT;"


def build_env_marker(name: str) -> str | None:
    """Return the marker string that stands for `!env NAME`, or None if the name cannot be the key of a Secret."""
    return f"{_START}{name}{_END}" if re.fullmatch(_KEY, name) else None


def build_vault_marker(ciphertext: str) -> str | None:
    """Return the marker string for a `!vault` value. It names a Secret key that is a hash of the ciphertext.

    Returns None if the text lacks the Ansible Vault header, because the key could then be the hash of a password.
    """
    compact = "".join(ciphertext.split())
    if not compact.startswith(VAULT_HEADER):
        return None
    return f"{_START}vault-{hashlib.sha256(compact.encode()).hexdigest()[:12]}{_END}"


def contains_secret(text: str) -> bool:
    """Return True if the text contains the marker that stands for an `!env` or `!vault` value."""
    return _START in text


def find_secret_key(text: str) -> str | None:
    """Return the Secret key if the whole text is the marker of one `!env` or `!vault` value, else None."""
    match = _MARKER.fullmatch(text)
    return match[1] if match else None


def require_whole_secret(node: Node) -> str:
    """Return the Secret key of an `!env` or `!vault` value. Raises NacError if the string holds other text too."""
    key = find_secret_key(node.value)
    if key is None:
        hint = "make the secret the whole value; keep the complete text in the Secret"
        raise NacError("an !env or !vault value cannot be part of a longer string", node.origin, hint=hint)
    return key


def describe_secrets(text: str) -> str:
    """Replace the marker of each `!env` or `!vault` value in a text with `(secret key KEY)`."""
    return _MARKER.sub(r"(secret key \1)", text)
