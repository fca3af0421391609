"""Validate the URL of an inventory webhook.

The standard library's URL parsers are not used, because they silently repair input that must be rejected.
"""

import re
from typing import Final

from gitops_ctl.core.json_value import JsonValue

_PARTS: Final = re.compile(
    r"(?P<scheme>[A-Za-z][A-Za-z0-9+.-]*)://(?P<authority>[^/?#]*)(?P<rest>[^#]*)(?P<fragment>#.*)?"
)
_HOST: Final = re.compile(
    r"(?P<name>\[[0-9A-Fa-f:.]+(?:%25[A-Za-z0-9._~-]+)?\]|[^:\[\]\\<>\"^`{|}]*)(?::(?P<port>[0-9]*))?"
)
_BAD_ESCAPE: Final = re.compile(r"%(?![0-9A-Fa-f]{2})")


def url_problem(url: JsonValue) -> str:
    """Return why `url` is not a valid inventory URL; empty if it is."""
    if not isinstance(url, str) or not url:
        return "must be an https URL"
    if any(character.isspace() or not character.isprintable() for character in url):
        return "must not contain spaces or control characters"
    parts = _PARTS.fullmatch(url)
    if parts is None or _BAD_ESCAPE.search(url):
        return "cannot be read as a URL"
    if parts["scheme"].lower() != "https":
        return "must begin with https://"
    return "must not contain a fragment" if parts["fragment"] is not None else _authority_problem(parts["authority"])


def _authority_problem(authority: str) -> str:
    if "@" in authority:
        return "must not contain user info"
    host = _HOST.fullmatch(authority)
    if host is None:
        return "cannot be read as a URL"
    if not host["name"]:
        return "must name a host"
    if int((host["port"] or "").lstrip("0")[:6] or "0") > 65535:
        return "must have a port up to 65535"
    return ""
