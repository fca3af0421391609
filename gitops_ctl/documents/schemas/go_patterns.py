"""Translate CRD patterns from Go's RE2 syntax to the regex dialect of the local validator.

Only patterns that can be given the same meaning in both are checked locally. The rest are left to the API server.
"""

import re
from functools import lru_cache
from typing import Final

import jsonschema_rs

_ESCAPE: Final = r"\\(?:[tnrf]|x[0-9A-Fa-f]{2}|[!-/:;=?@\[-`{-~])"
_CLASS_ITEM: Final = rf"(?!&&|~~)(?:[^\\\[\]-]|{_ESCAPE})"
_CLASS: Final = rf"\[\^?+-?+(?:\\[dws]|{_CLASS_ITEM}(?:-{_CLASS_ITEM})?+)++-?\]"
_COUNT: Final = r"(?:0|[1-9][0-9]*+)"
_COMMON: Final = re.compile(
    rf"(?:[^\\\[\]{{}}(]|\((?:\?:|(?!\?))|\{{{_COUNT}(?:,{_COUNT}?)?\}}|\\[dDwWs]|{_ESCAPE}|{_CLASS})*+"
)
_TOKEN: Final = re.compile(
    r"\\Q.*?(?:\\E|\Z)|\[\^?+\]?+(?:\[:\^?[a-z]++:\]|\\.|[^\]\\])*+\]|\(\?<?[=!]|\\[1-7][0-7]|\\?.", re.DOTALL
)
_INVALID_TOKEN: Final = re.compile(r"\(\?<?[=!]|\\[1-9]|[\[\\]")
"""Lookaround, a backreference, or an unterminated class or escape."""
_SPACES: Final = r"\t\n\f\r "
"""The characters that `\\s` matches in Go."""


def is_invalid_in_go(pattern: str) -> bool:
    """Return True if the API server is certain to reject the pattern."""
    depth = 0
    for token in _TOKEN.finditer(pattern):
        depth += {"(": 1, ")": -1}.get(token.group(), 0)
        if depth < 0 or _INVALID_TOKEN.fullmatch(token.group()):
            return True
    return depth > 0


@lru_cache(maxsize=1024)
def translate_pattern(pattern: str) -> str | None:
    """Translate a CRD's RE2 pattern for the local validator, or return None if only the API server can check it.

    A pattern that is invalid in Go is returned unchanged, so that it gets reported.
    """
    if is_invalid_in_go(pattern):
        return pattern
    if not _COMMON.fullmatch(pattern):
        return None
    translated = _TOKEN.sub(_translate_token, pattern)
    try:
        jsonschema_rs.Draft202012Validator({"pattern": translated}, pattern_options=jsonschema_rs.RegexOptions())
    except ValueError:
        return None
    return translated


def _translate_token(token: re.Match[str]) -> str:
    if token.group() == ".":
        return r"[^\n]"
    spaces = _SPACES if token.group().startswith("[") else f"[{_SPACES}]"
    return re.sub(r"\\.", lambda escape: spaces if escape.group() == r"\s" else escape.group(), token.group())
