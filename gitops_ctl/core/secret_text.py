"""Redact credentials in free text: error messages, log lines, and YAML or JSON fragments.

`name: value` and `name=value` pairs are recognized by name, everything else by pattern. The input is untrusted, so
every pattern must run in linear time.
"""

import base64
import binascii
import re
from typing import Final

from gitops_ctl.core.secret_names import is_secret_name

PLACEHOLDER: Final = "[redacted]"

_PEM = re.compile(
    r"-----BEGIN [A-Z0-9 ]*PRIVATE KEY(?: BLOCK)?-----.*?(?:-----END [A-Z0-9 ]*PRIVATE KEY(?: BLOCK)?-----|\Z)",
    re.DOTALL,
)
_PEM_TAIL = re.compile(r"-----END [A-Z0-9 ]*PRIVATE KEY(?: BLOCK)?-----")
_BASE64_OF_PEM = re.compile(r"LS0tLS1CRUdJTi[A-Za-z0-9+/=]*+")
_PEM_BODY = frozenset("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/=\\ \t\r\n")

_PATTERNS: Final[tuple[tuple[re.Pattern[str], str], ...]] = (
    # URL user info, up to the last @ of the authority. A password may contain unencoded slashes.
    (re.compile(r'(?i)\b([a-z][a-z0-9+.-]{0,20}+://)[^/?#\s"<>]*@'), r"\1"),
    (re.compile(r'(?i)\b([a-z][a-z0-9+.-]{0,20}+://)[^/?#\s"<>:@]*+:(?![0-9]*+[/?#\s])[^\s"<>@]{0,256}+@'), r"\1"),
    (re.compile(r'(?<![\w:])(//)[^/?#\s"<>:@]++:[^/?#\s"<>@]*+@'), r"\1"),
    # An auth scheme followed by something other than a plain word, which keeps "bearer token" in prose.
    (
        re.compile(r"(?i)\b(bearer|basic|negotiate)(\s+)(?!(?-i:[A-Z]?[a-z]+)\b(?![+/=_~.-]\S))[\w.~+/=-]{6,}+"),
        rf"\1\2{PLACEHOLDER}",
    ),
    (re.compile(r"\beyJ[A-Za-z0-9_+/=-]{12,}+(?:\.[A-Za-z0-9_-]++)*+"), PLACEHOLDER),
    (
        re.compile(r"\b(?:gh[pousr]_|glpat-|gldt-|github_pat_|xox[abeoprs]-|hvs\.|npm_|AGE-SECRET-KEY-)[\w-]{16,}+"),
        PLACEHOLDER,
    ),
    (re.compile(r"\$(?:1|2[aby]|5|6|7|8|9|y|apr1|argon2id?)\$[./A-Za-z0-9$=,+-]{8,}+"), PLACEHOLDER),
    (re.compile(r"(?i)([?&](?:sig|x-amz-signature|x-amz-credential)=)[^&\s\"']++"), rf"\1{PLACEHOLDER}"),
    # Device configuration, where an encryption type precedes the secret.
    (re.compile(r"(?i)\b(secret|password|key|key-string)(\s+[05-9]\s+)\S++"), rf"\1\2{PLACEHOLDER}"),
    (re.compile(r"(?i)\b(snmp(?:-server)?\s+community\s+)(?!\[redacted)\S++"), rf"\1{PLACEHOLDER}"),
    (re.compile(r"(?i)\b(password|passphrase)(\s+)(\"[^\"]*+\"|'[^']*+')"), rf"\1\2{PLACEHOLDER}"),
    (re.compile(r"(\"auth\"\s*+:\s*+)\"[A-Za-z0-9+/=_-]{8,}+\""), rf"\1{PLACEHOLDER}"),
)

_PAIR = re.compile(
    r"""(?<![\w.-])(?P<key>[\w.-]++)(?P<close>\\*["'])?\]?[ \t]*+(?P<sign>:=|=>|:|=|%3[dD])(?!=)[ \t]*+"""
)
_NAMED_VALUE = re.compile(
    r"""(?P<open>\bname\\*["']?\s*+[:=]\s*+\\*["']?)(?P<name>[\w.-]++)\\*["']?\s*+,?\s*+(?:-\s)?\\*["']?value\\*["']?\s*+[:=][ \t]*+"""
)
_PREFIX = re.compile(r"(?:(?:Invalid|Unsupported|Duplicate) value:[ \t]*+)?+")
_QUOTED = re.compile(
    r"""(?P<slashes>\\++)(?P<mark>["']).*?(?:(?<!\\)(?P=slashes)(?P=mark)|\Z)"""
    r"""|[bru]{0,2}"(?:[^"\\]|\\.)*+(?:"|\Z)"""
    r"""|[bru]{0,2}'(?:[^'\\]|\\.|'')*+(?:'|\Z)""",
    re.DOTALL,
)
_LIST = re.compile(r"\[[^\[\]{}]*+(?:\]|\Z)")
_BLOCK_SCALAR = re.compile(r"[|>][-+0-9]*+[ \t]*+(?:#[^\n]*+)?\r?\n")
_NEXT_LINE = re.compile(r"""\r?\n[ \t]++(?![-{\[#])[^\n:]++(?=\r?\n|\Z)""")
_NON_SECRET_LITERAL = re.compile(r"(?i)(?:true|false|null|none|nil|<nil>|~)(?![\w-])")
_IN_JSON = re.compile(r"[^\s,;}\]]++")
_WORD = re.compile(r"\S++")
_LINE = re.compile(r"[^\r\n]++")
_LINE_START = re.compile(r"""[ \t>+-]*+["']?""")
_WHOLE_LINE = ("authorization", "cookie")

_MENTIONS_SECRET = re.compile(r"(?i)\bsecrets?\b")
_JSON_DATA = re.compile(
    r"""((?:["']|\b)(?:data|stringData)\\*["']?\s*+:\s*+(?:map\[string\][\[\]a-z0-9]*+)?)\{.*|\b(Data:map)\[.*""",
    re.DOTALL,
)
_YAML_DATA = re.compile(r"^(?P<indent>[ \t]*+)(?:data|stringData):[ \t]*+\r?\n", re.MULTILINE)
_QUOTED_VALUE = re.compile(
    r"""((?:Invalid|Unsupported|Duplicate) value:\s*+)(?!\[redacted)(?:"(?:[^"\\]|\\.)*+"|'[^']*+'|\S++)"""
)
_FRAGMENT = re.compile(r"(byte of|bigger context) \.\.\.\|.*?(?:\|\.\.\.|\Z)", re.DOTALL)


def redact_credentials(text: str) -> str:
    """Replace everything that looks like a credential with a placeholder."""
    text = _redact_private_keys(text)
    if _MENTIONS_SECRET.search(text):
        text = _redact_secret_data(text)
    for pattern, replacement in _PATTERNS:
        text = pattern.sub(replacement, text)
    return _redact_values(_redact_values(text, _NAMED_VALUE, "name"), _PAIR, "key")


def _redact_private_keys(text: str) -> str:
    """Redact private keys, including those that are truncated at either end or base64-encoded."""
    text = _PEM.sub(PLACEHOLDER, text)
    hit = _PEM_TAIL.search(text)
    while hit:
        start = hit.start()
        while start and text[start - 1] in _PEM_BODY:
            start -= 1
        text = f"{text[:start]}{PLACEHOLDER}{text[hit.end() :]}"
        hit = _PEM_TAIL.search(text)
    return _BASE64_OF_PEM.sub(_redact_unless_public, text)


def _redact_unless_public(hit: re.Match[str]) -> str:
    """Redact base64-encoded PEM unless it is public, such as a certificate."""
    encoded = hit[0].rstrip("=")
    try:
        head = base64.b64decode(encoded[: len(encoded) // 4 * 4][:64])
    except binascii.Error:
        return PLACEHOLDER
    return PLACEHOLDER if b"PRIVATE" in head or len(encoded) < 40 else hit[0]


def _redact_secret_data(text: str) -> str:
    """Redact what may be Secret data in a text: `data` and `stringData`, and values that error messages quote.

    A YAML block is redacted as a whole. After a JSON or Go map begins, the rest of the text is.
    """
    text = _FRAGMENT.sub(rf"\1 ...|{PLACEHOLDER}|...", text)
    text = _QUOTED_VALUE.sub(rf"\1{PLACEHOLDER}", text)
    text = _JSON_DATA.sub(lambda hit: f"{hit[1] or hit[2]}{PLACEHOLDER}", text)
    hit = _YAML_DATA.search(text)
    while hit:
        end = _find_block_end(text, hit.end(), indent=len(hit["indent"]))
        text = f"{text[: hit.start()]}{hit[0].rstrip()} {PLACEHOLDER}{text[end:]}"
        hit = _YAML_DATA.search(text, hit.start() + len(hit[0]))
    return text


def _redact_values(text: str, pattern: re.Pattern[str], group: str) -> str:
    """Redact the value that follows each match of `pattern` whose regex group `group` is the name of a secret."""
    parts: list[str] = []
    done = position = 0
    while hit := pattern.search(text, position):
        position = hit.end()
        if not is_secret_name(hit[group]):
            continue
        start = _find_value_start(text, hit)
        end = _find_value_end(text, start, hit=hit, name=hit[group])
        if end > start:
            parts += (text[done:start], PLACEHOLDER)
            done = position = end
    return "".join((*parts, text[done:]))


def _find_value_start(text: str, hit: re.Match[str]) -> int:
    prefix = _PREFIX.match(text, hit.end())
    return prefix.end() if prefix else hit.end()


def _find_value_end(text: str, start: int, *, hit: re.Match[str], name: str) -> int:
    """Return the end of the value that begins at `start`, or `start` if there is no value."""
    if text.startswith(PLACEHOLDER, start):
        return start + len(PLACEHOLDER)
    line = text.rfind("\n", 0, hit.start()) + 1
    for pattern in (_QUOTED, _LIST):
        if matched := pattern.match(text, start):
            return matched.end()
    if matched := _BLOCK_SCALAR.match(text, start):
        return _find_block_end(text, matched.end(), indent=_count_indent(text[line : hit.start()]))
    if matched := _NEXT_LINE.match(text, start):
        return matched.end()
    if start >= len(text) or text[start] in "\r\n{[" or _NON_SECRET_LITERAL.match(text, start):
        return start
    return _find_plain_end(text, start, hit=hit, to_line_end=_extends_to_line_end(text, line, hit, name=name))


def _extends_to_line_end(text: str, line: int, hit: re.Match[str], *, name: str) -> bool:
    """Return True if the value extends to the end of the line, as in YAML and headers."""
    begin = _LINE_START.match(text, line)
    starts_line = begin is not None and begin.end() >= hit.start()
    named = hit.re is _NAMED_VALUE or name.lower().endswith(_WHOLE_LINE)
    return named or (starts_line and ":" in hit.group()[-3:])


def _find_plain_end(text: str, start: int, *, hit: re.Match[str], to_line_end: bool) -> int:
    in_json = hit.re is _PAIR and bool(hit["close"])
    behind_slash = hit.start() > 0 and text[hit.start() - 1] == "/"
    if behind_slash and hit.end() == start and not in_json:
        return start  # a message about an object, as in "Secret/team-network/git-token: ..."
    pattern = _IN_JSON if in_json else _LINE if to_line_end else _WORD
    matched = pattern.match(text, start)
    if matched is None:
        return start
    return matched.end() if in_json else start + len(matched[0].rstrip(" \t,;)}"))


def _count_indent(line: str) -> int:
    return len(line) - len(line.lstrip(" \t"))


def _find_block_end(text: str, start: int, *, indent: int) -> int:
    """Return the end of the run of lines from `start` that are blank or indented further."""
    begin = start
    while start < len(text):
        end = text.find("\n", start) + 1 or len(text)
        line = text[start:end]
        if line.strip() and _count_indent(line) <= indent:
            break
        start = end
    return begin + len(text[begin:start].rstrip("\r\n"))
