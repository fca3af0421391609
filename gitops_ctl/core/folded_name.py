"""Normalize file names that some file systems treat as equal.

Such file systems ignore case, invisible characters and trailing dots or spaces. Git can store both `Racks/a.yaml` and
`racks/a.yaml`, but a case-insensitive checkout puts them in one directory.
"""

import re
from functools import lru_cache
from typing import Final
from unicodedata import normalize

_IGNORED: Final = re.compile("[\u200b-\u200f\u202a-\u202e\u2060-\u206f\ufeff]")
"""Characters that HFS+ drops from names, and other invisible ones."""
_ESCAPED: Final = re.compile(r"\\u[0-9a-f]{4}")
"""The escapes that replace such characters in names read from Git, which never contain a backslash."""


@lru_cache(maxsize=65536)
def fold_name(name: str) -> str:
    """Return a file name case-folded, NFKC-normalized, and without invisible characters and trailing dots or spaces.

    Names with the same result may collide on some file systems.
    """
    bare = _ESCAPED.sub("", name) if "\\" in name else name
    visible = bare if bare.isascii() else normalize("NFKC", _IGNORED.sub("", bare))
    return visible.casefold().rstrip(" .")
