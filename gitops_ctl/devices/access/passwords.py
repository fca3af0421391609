"""Turns a password into the forms that a Cisco device stores, by their encryption type. No I/O.

Types 8 and 9 are those of https://github.com/hashcat/hashcat/tree/master/tools/test_modules (m09200 and m09300).
"""

import hashlib
import hmac
import re
import secrets
import string
from base64 import b64encode
from typing import Final

from gitops_ctl.devices.access.secret_forms import TYPE_7_KEY, mark_clear_text

_SALT_LENGTH: Final = 14
_CISCO_ALPHABET: Final = "./" + string.digits + string.ascii_uppercase + string.ascii_lowercase
_FROM_BASE64: Final = str.maketrans(
    string.ascii_uppercase + string.ascii_lowercase + string.digits + "+/", _CISCO_ALPHABET, "="
)


def generate_salt() -> str:
    """Return a random salt for `encode_password`."""
    return "".join(secrets.choice(_CISCO_ALPHABET) for _ in range(_SALT_LENGTH))


def encode_password(password: str, encryption: str, salt: str) -> str:
    """Return a password as the data gives it for encryption type 0, 7, 8 or 9. Only 8 and 9 use the salt."""
    if encryption == "0":
        return mark_clear_text(password)
    if encryption == "7":
        return _encrypt_type_7(password, offset=0)
    if encryption == "8":
        digest = hashlib.pbkdf2_hmac("sha256", password.encode(), salt.encode(), 20_000)
    else:
        digest = hashlib.scrypt(password.encode(), salt=salt.encode(), n=16_384, r=1, p=1, dklen=32)
    return f"${encryption}${salt}${b64encode(digest).decode().translate(_FROM_BASE64)}"


def is_form_of(value: str, encryption: str, password: str) -> bool:
    """Return True if `value` is `password` in the Cisco encryption type `encryption`.

    Types other than 0, 7, 8 and 9 cannot be checked, and give False.
    """
    if encryption in ("8", "9") and (parts := re.fullmatch(r"\$[89]\$([^$]+)\$[^$]+", value)):
        expected = encode_password(password, encryption, parts[1])
    elif encryption == "7" and re.fullmatch(r"[0-9]{2}[0-9A-Fa-f]+", value):
        expected = _encrypt_type_7(password, offset=int(value[:2]))
        value = value.upper()
    elif encryption == "0":
        expected = mark_clear_text(password)
    else:
        return False
    return hmac.compare_digest(value.encode(), expected.encode())


def _encrypt_type_7(password: str, *, offset: int) -> str:
    data = bytes(byte ^ TYPE_7_KEY[place % len(TYPE_7_KEY)] for place, byte in enumerate(password.encode(), offset))
    return f"{offset:02}{data.hex().upper()}"
