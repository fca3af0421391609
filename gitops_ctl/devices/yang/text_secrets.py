"""Recognizes a secret inside free text, such as a command of an applet. No I/O.

This is the one rule for each way into Git: a ticket, an import and a commit. What it finds is also hidden in output.
"""

import re
from collections.abc import Iterator
from typing import Final

import msgspec

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.redact import URL_PASSWORD
from gitops_ctl.devices.yang.data.leaves import ConfigLeaf, walk_leaves
from gitops_ctl.devices.yang.secret_mask import is_masked
from gitops_ctl.documents.nac.model import SECRET_PLACEHOLDER

SENSITIVE: Final = re.compile(
    r"secret|pass(?!ive)|pwd|key|communit|auth(?!oriz)|psk|pmk|cak|token|credential|md5|sha(?![pr])|hash|string|snmp"
    r"|\b(?:pin|priv|user|hex)\b|pw[0-9]*$|^(?:two|ak-[0-9])$|://[^ ]*[@?]",
    re.IGNORECASE,
)
"""A name that suggests a secret, of an unknown node or of a variable. `two` is RADIUS attribute 2, the password."""

_COMMAND_PLACE: Final = re.compile(r"^eem\.|exec_aliases\.|autocommand|^/?(?:event|alias)/|-eem\}|\}new-alias-name")
"""The places whose text a device may run: as a key of the data, a YANG path or an XML tag."""
_WORDS_BEFORE_SECRET: Final = (
    r"password|passwd|passphrase|secret|community|key-string",
    r"(?<![a-z])(?:passw?o?r?|pwd|psk|token|bearer|key-str?i?n?|apikey|hmac-sha-256)",
    r"(?<![a-z])key(?! +(?:chain|gen|zero|mypubkey))",
    r"\b(?:ena\w*|user\w*)(?: +[^ |]+){0,6}? +(?:sec\w*|pas)",  # abbreviated; `| sec` is a filter
    r"\bsnmp(?:-s\w*)? +(?:comm\w*|(?:host|user|get\S*|set|inform)(?: +\S+){1,2})",
    r"\b(?:standby|vrrp|glbp|nhrp)(?: +[0-9]+)? +auth\w*",
    r"\brmon +event +[0-9]+(?: +log)? +trap",
)
_IN_COMMAND: Final = re.compile(
    rf"(?:{'|'.join(_WORDS_BEFORE_SECRET)})[ :=]+(?:[0-9] +)?[^ :=]\S*|(?<=\w):[^\s:@]++@", re.IGNORECASE
)
_ANSWER: Final = re.compile(r"(?=.*[A-Za-z])(?=.*[0-9!@#%^&*])[^\s$]\S{5,}")
"""A whole command that is no word of IOS: the answer to a prompt for a password."""
_PROSE_WORDS: Final = r"(?:passw(?:or)?d|passphrase|secret|psk|shared-key|key-string|server community)[ :=]"
_IN_PROSE: Final = re.compile(rf"{_PROSE_WORDS}[ :=]*(?:[0-9] +)?(?=\S*[0-9])(?=\S*[a-z])\S{{6,}}", re.IGNORECASE)
"""A banner may well speak of passwords. So the next word must look like one: it has letters and digits."""
_SIGNS: Final = re.compile(rf"{_PROSE_WORDS}|://|exec_aliases|autocommand".encode())
_SECRET_LINE: Final = re.compile(
    r"\s*(?:alias|action|event manager environment|username|enable|snmp-server (?:community|user)|key-string|key [067] \S"
    r"|password(?! encryption)|(?:tacacs|radius)-server|server-private|crypto isakmp key|pre-shared-key)",
    re.IGNORECASE,
)
"""The lines of a CLI block in which such a word announces a secret. In others it need not: `set community 65000:1`."""
_VARIABLE_NAMES: Final = {
    "eem.environment_variables.value": "name",
    "eem.applets.actions.set.variable_value": "variable_name",
}


def has_text_secret(text: str, place: str) -> bool:
    """Return True if a text holds a secret. `place` is its dotted key in the data, its YANG path or its XML tag."""
    if URL_PASSWORD.search(text) or _IN_PROSE.search(text):
        return True
    if not _COMMAND_PLACE.search(place):
        return False
    is_answer = place.endswith("command") and _ANSWER.fullmatch(text) and not is_masked(text)
    return bool(is_answer or _IN_COMMAND.search(text))


def list_cli_secrets(block: str) -> Iterator[tuple[int, str]]:
    """Yield the number and the text of each line of a CLI block that sets a secret."""
    for number, line in enumerate(block.splitlines(), start=1):
        is_found = has_text_secret(line, "") or (_SECRET_LINE.match(line) and _IN_COMMAND.search(line))
        if is_found and not line.lstrip().startswith("no "):
            yield number, line.strip()


def list_text_secrets(configuration: JsonObject) -> Iterator[ConfigLeaf]:
    """Yield each value of the data that has a secret in its text, or is that of a variable for a secret."""
    suspects = {key: value for key, value in configuration.items() if key == "eem" or _has_signs(value)}
    leaves = [leaf for leaf in walk_leaves(suspects) if leaf.value not in (None, SECRET_PLACEHOLDER)]

    # A variable holds a secret if its name says so, or if a command uses it in the place of one.
    commands = (str(leaf.value) for leaf in leaves if leaf.path.startswith("eem."))
    uses = (use for text in commands for use in (*_IN_COMMAND.findall(text), *URL_PASSWORD.findall(text)))
    used = {name for use in uses for name in re.findall(r"\$(\w+)", use)}

    for leaf in leaves:
        text = str(leaf.value)
        name = str(leaf.parent.get(_VARIABLE_NAMES.get(leaf.path, ""), ""))
        is_variable = name in used or (bool(SENSITIVE.search(name)) and not is_masked(text))
        if is_variable or has_text_secret(text, leaf.path):
            yield leaf


def may_have_text_secret(data_file: str) -> bool:
    """Return False if `list_text_secrets` finds nothing in any part of a data file."""
    return "eem" in data_file or _has_signs(data_file)


def _has_signs(value: object) -> bool:
    """Return False if nothing in a value can hold a secret. It searches the JSON text, which is much faster than a walk."""
    try:
        return _SIGNS.search(msgspec.json.encode(value).lower()) is not None
    except TypeError, ValueError:
        return True
