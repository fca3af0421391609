"""The forms in which IOS stores a password. This shares no code with the product, whose hashes it exists to test.

Types 8 and 9: https://github.com/hashcat/hashcat/blob/master/tools/test_modules/m09300.pm
"""

import hashlib
import hmac
import string
from base64 import b64encode
from functools import lru_cache
from typing import Final

_TYPE_7_KEY: Final = b"dsfd;kfoA,.iyewrkldJKDHSUBsgvca69834ncxv9873254k;fg87"
_ALPHABET: Final = str.maketrans(
    string.ascii_uppercase + string.ascii_lowercase + string.digits + "+/",
    "./" + string.digits + string.ascii_uppercase + string.ascii_lowercase,
    "=",
)


def encrypt_type_7(text: str, offset: int = 0) -> str:
    """Return a password in IOS's reversible type 7 encoding. `offset` is the starting position in the fixed key."""
    digits = (f"{byte ^ _TYPE_7_KEY[index % len(_TYPE_7_KEY)]:02X}" for index, byte in enumerate(text.encode(), offset))
    return f"{offset:02}{''.join(digits)}"


@lru_cache(maxsize=64)
def hash_secret(password: str, salt: str = "", kind: str = "9") -> str:
    """Return the IOS hash of a password: type 8 (PBKDF2) or type 9 (scrypt), as `kind` says.

    An empty `salt` is derived from the password, so that the result is repeatable.
    """
    salt = salt or hashlib.sha256(password.encode()).hexdigest()[:14]
    if kind == "8":
        key = hashlib.pbkdf2_hmac("sha256", password.encode(), salt.encode(), 20_000)
    else:
        key = hashlib.scrypt(password.encode(), salt=salt.encode(), n=16_384, r=1, p=1, dklen=32)
    return f"${kind}${salt}${b64encode(key).decode().translate(_ALPHABET)}"


def matches_password(password: str, kind: str, stored: str) -> bool:
    """Return True if `stored`, a value of the IOS encryption type `kind`, is this password.

    Only types 0, 7, 8 and 9 can match.
    """
    if kind in ("8", "9") and stored.count("$") == 3:
        password = hash_secret(password, stored.split("$")[2], kind)
    elif kind == "7" and stored[:2].isdecimal():
        password = encrypt_type_7(password, int(stored[:2]))
        stored = stored.upper()
    elif kind != "0":
        return False
    return hmac.compare_digest(password.encode(), stored.encode())
