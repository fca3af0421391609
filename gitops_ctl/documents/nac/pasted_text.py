"""Detects pasted text that YAML rejects or misreads, and suggests a fix. No hint quotes it: it may be a secret."""

import re
from functools import lru_cache
from typing import Final

from gitops_ctl.core.secret_names import is_secret_name

NO_BREAK_HINT: Final = "replace the no-break spaces (U+00A0) with spaces, or put the value in quotes"
QUOTE_HINT: Final = "put the whole value in quotes"
FREE_TEXT_KEYS: Final = frozenset(("description", "remark", "location", "contact", "motd", "login", "exec"))

# In text copied from a web page, a no-break space can take the place of YAML's own space and change the structure.
NO_BREAK_SYNTAX: Final = re.compile(r"(?:-|[\w-]+:)?\xa0")
CURLY_QUOTED: Final = re.compile("[\u2018-\u201f\xab\xbb].*[\u2018-\u201f\xab\xbb]|[\u201c-\u201f].*", re.DOTALL)
INVISIBLE: Final = re.compile("[\xa0\xad\u2007\u200b\u200e\u200f\u202a-\u202f\u2060\ufeff]")

_KEY: Final = r"""[ ]*(?:-[ ]+)*["']?[\w-]+["']?:[ ]+"""
_NEEDS_QUOTES: Final = re.compile(rf"""{_KEY}(?:[*&!|>%@`,\]}}]|[-?:](?:\s|$)|[^"'{{\[#][^#]*:(?:\s|$))""")
_MAY_NEED_QUOTES: Final = re.compile(rf"{_KEY}[\[{{]|.*[:\[,] *[*&!|>%@`]|[ ]*-[ ]+[*&!|>%@`]")
_QUOTED: Final = re.compile(rf"""{_KEY}["']""")
_NUMBER_SIGN: Final = re.compile(r" #[0-9]+\b")
NUMBER_SIGN_IN_TEXT: Final = re.compile(r" #(?:\S| [0-9]+ *$)", re.MULTILINE)


def suggest_syntax_fix(line: str, column: int, text: str) -> str:
    """Return a hint for a syntax error in one line of `text`; empty if the cause is not known."""
    hints = (
        ("\t" in line[: column + 1], "replace the tab with spaces"),
        ("\xa0" in text, NO_BREAK_HINT),
        (line.startswith("```"), "remove the Markdown fence"),
        (
            line.lstrip().startswith("%{"),
            "directives only work in a file template; give that file a name that does not end in .yaml or .yml",
        ),
        ("${" in line, "put the value with ${...} in quotes"),
        (line.startswith(("<<<<<<<", "=======", ">>>>>>>")), "resolve the merge conflict"),
        (re.search("[\u2018-\u201f]", line), "replace the curly quotes with straight quotes"),
        (re.match(r" *[\u2013\u2014\u2022] ", line), "start a list item with a plain hyphen (-)"),
        (re.search(r"^ *(?:- )?[\w-]+:[^\s:]|\w:[,}]", line), "put a space after the colon"),
        (_NEEDS_QUOTES.match(line), QUOTE_HINT),
        (_QUOTED.match(line), "put the whole value in single quotes, and double each ' in it"),
        (_MAY_NEED_QUOTES.match(line), f"if this is text, {QUOTE_HINT}"),
    )
    return next((hint for applies, hint in hints if applies), "")


@lru_cache(maxsize=4096)
def may_hold_punctuation(key: str) -> bool:
    """Return True if a key holds free text or a secret, in which `#`, `&` and `!` are rarely meant as YAML syntax."""
    return key in FREE_TEXT_KEYS or key in ("key", "key_string") or is_secret_name(key)


def is_cut_by_comment(key: str, rest: str) -> bool:
    """Return True if a YAML comment is probably part of the unquoted value of `key`, as in `Port #3`.

    `rest` is the remainder of the line after the value.
    """
    return (NUMBER_SIGN_IN_TEXT if may_hold_punctuation(key) else _NUMBER_SIGN).match(rest) is not None
