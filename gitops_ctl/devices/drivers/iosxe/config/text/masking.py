"""Takes the secrets out of a command whose syntax is not known. In doubt, a word too many is hidden. No I/O."""

import re
from collections.abc import Collection
from typing import Final

from gitops_ctl.core.redact import REDACTED
from gitops_ctl.devices.yang.text_secrets import SENSITIVE

_PLAIN: Final = re.compile(
    r"[a-z]{1,20}(?:[0-9]{1,4}[a-zQ]{0,4})?(?:-[a-z0-9]{1,20})*"  # a keyword
    r"|[0-9]{1,10}(?:[-.,:/][0-9]{1,10})*|(?:[0-9a-f]{4}\.){2}[0-9a-f]{4}"  # numbers, or an address
    r"|[0-9A-Fa-f]{0,4}(?::[0-9A-Fa-f]{0,4}){2,7}(?:/[0-9]+)?"
    r"|(?:Vlan|Loopback|Tunnel|Port-channel|BDI|Serial|\w*Ethernet|\w*GigE)[0-9][0-9/.:]*"
    r"|(?:flash|bootflash|nvram):[\w./-]*"
)
_SNMP: Final = re.compile(r"snmp(?:-server)?")
_SNMP_WITH_SECRET: Final = ("host", "user", "group", "community", "mib")
"""A group of version 1 or 2c is named after its community."""
_BEFORE_SECRET: Final = re.compile(r"(?:.* )?(?:username|esp|ascii)|rmon event .* trap|event manager environment")
"""Starts of commands that a secret may follow, although no word looks sensitive."""
_MAX_WORDS: Final = 40


def mask_command(text: str, names: Collection[str]) -> str:
    """Return a command up to the first word that could be a secret. `names` are words that are known to be none."""
    shown: list[str] = []
    words = text.split()
    for word in words[:_MAX_WORDS]:
        if word not in names and not is_plain_word(word):
            break
        shown.append(word)
        if _may_precede_secret(shown):
            break
    return " ".join(shown if len(shown) == len(words) else (*shown, REDACTED))


def is_plain_word(word: str) -> bool:
    """Return True for a keyword, a number, an address or an interface."""
    return _PLAIN.fullmatch(word) is not None


def _may_precede_secret(words: list[str]) -> bool:
    *before, last = words
    if _SNMP.fullmatch(last) or words == ["aaa", "authentication"]:
        return False
    if _BEFORE_SECRET.fullmatch(" ".join(words)):
        return True
    is_snmp = bool(before) and _SNMP.fullmatch(before[-1]) is not None
    return (is_snmp and last in _SNMP_WITH_SECRET) or SENSITIVE.search(last) is not None
