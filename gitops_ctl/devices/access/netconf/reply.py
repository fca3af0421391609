"""Parses NETCONF replies.

Up to 32 `rpc-error` elements are kept, with the rejected command and the CLI parser's response if the device includes
them. Warnings are not errors. A reply without data, `ok` or an error is treated as unusable: a session that dies in a
reload ends with one.
"""

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Final
from xml.sax.saxutils import escape

from lxml import etree

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, TerminalError, Unavailable
from gitops_ctl.core.redact import REDACTED, redact_text

BASE: Final = "{urn:ietf:params:xml:ns:netconf:base:1.0}"
MAX_DEPTH: Final = 256
_MAX_ORDINARY_BYTES: Final = 10_000_000
"""libxml2 takes a longer text only without its limits, which include that on the depth."""
_MAX_ERRORS: Final = 32
_MAX_TEXT_LENGTH: Final = 500
_MIN_SECRET_LENGTH: Final = 6
_MAX_REDACTED_LENGTH: Final = 100_000
_STANDARD_WORDS: Final = frozenset(
    "transport rpc protocol application error warning in-use invalid-value too-big missing-attribute bad-attribute "  # noqa: SIM905
    "unknown-attribute missing-element bad-element unknown-element unknown-namespace access-denied lock-denied "
    "resource-denied rollback-failed data-exists data-missing operation-not-supported operation-failed "
    "partial-operation malformed-message".split()
)
"""Types, severities and tags of RFC 6241. Callers match on them, so they are never redacted."""


class SubsystemRejected(Unavailable):
    """The SSH server has no NETCONF."""

    code = ErrorCode.NETCONF_UNAVAILABLE


class LoginUnanswered(Unavailable):
    """The server neither accepted nor rejected a login. An AAA server may have counted it as a failure."""

    code = ErrorCode.NETCONF_UNAVAILABLE


class UnusableResponse(BlockedError):
    """The device sent something that is not valid NETCONF."""

    code = ErrorCode.NETCONF_ANSWER_UNUSABLE


@dataclass(frozen=True, slots=True)
class RpcError:
    """One `rpc-error`. Fields that the device omitted are empty."""

    type: str
    tag: str
    severity: str
    path: str
    message: str
    bad_commands: tuple[str, ...] = ()
    """`command: response` pairs from the device's CLI parser."""
    session_id: int = 0
    """The NETCONF session that holds a lock; 0 if the device names none."""

    def __str__(self) -> str:
        words = [self.tag, self.message, f"at {self.path}" if self.path else "", *self.bad_commands]
        return "; ".join(word for word in words if word) or "an error without a message"


class NetconfRefused(TerminalError):
    """The device replied with errors, or a request was refused before it was sent. `errors` omits warnings."""

    code = ErrorCode.NETCONF_REFUSED

    def __init__(self, errors: tuple[RpcError, ...], *, subject: str = "") -> None:
        super().__init__("; ".join(str(error) for error in errors), subject=subject)
        self.errors = errors


@dataclass(frozen=True, slots=True)
class NetconfReply:
    """One reply: the elements below `data`, whether it contains `ok`, and its warnings."""

    data: tuple[etree._Element, ...]
    has_data: bool
    ok: bool
    warnings: tuple[RpcError, ...]
    output: tuple[etree._Element, ...] = ()
    """Output leaves of an RPC, not redacted; only in a verbatim reply."""


def parse_reply(text: str, *, subject: str = "", secrets: tuple[str, ...] = (), verbatim: bool = False) -> NetconfReply:
    """Parse an `rpc-reply`.

    Args:
        secrets: redacted from all text, because names and states of a device are shown to users.
        verbatim: redact errors only. Configuration that is compared must stay as the device sent it.

    Raises:
        NetconfRefused: the reply contains errors.
        UnusableResponse: the text is not XML, not a reply, or empty.
    """
    root = parse_xml(text, subject=subject)
    if root.tag != f"{BASE}rpc-reply":
        raise UnusableResponse(f"expected an rpc-reply, got {etree.QName(root).localname}", subject=subject)
    rpc_errors = tuple(
        _parse_error(element, secrets) for element in list(root.iterfind(f"{BASE}rpc-error"))[:_MAX_ERRORS]
    )
    errors = tuple(error for error in rpc_errors if error.severity != "warning")
    if errors:
        raise NetconfRefused(errors, subject=subject)
    data = root.find(f"{BASE}data")
    ok = root.find(f"{BASE}ok") is not None
    output = tuple(child for child in root if not child.tag.startswith(BASE)) if verbatim else ()
    if data is None and not ok and not output:
        raise UnusableResponse("the reply is empty: it has neither data nor ok nor an error", subject=subject)
    if not verbatim:
        _redact_data(root, secrets)
    elements = tuple(data) if data is not None else ()
    return NetconfReply(elements, has_data=data is not None, ok=ok, warnings=rpc_errors, output=output)


def _redact_data(root: etree._Element, secrets: tuple[str, ...]) -> None:
    """Redact secrets in data, except short ones, which would match ordinary data too."""
    if not secrets:
        return
    for element in root.iter():
        text = element.text or ""
        for value in secrets:
            if value in text and len(value) >= _MIN_SECRET_LENGTH:
                text = element.text = text.replace(value, REDACTED)


def needs_huge_tree(data: bytes) -> bool:
    """Return True if a document is large enough to need lxml's `huge_tree`, and has no DOCTYPE to abuse it."""
    return len(data) >= _MAX_ORDINARY_BYTES and b"<!DOCTYPE" not in data.replace(b"\0", b"")


def parse_xml(text: str, *, subject: str = "") -> etree._Element:
    """Return the root element, without loading external resources or expanding entities.

    Raises:
        UnusableResponse: the text is not well-formed, or is nested more than MAX_DEPTH deep.
    """
    data = text.encode()
    is_huge = needs_huge_tree(data)
    parser = etree.XMLParser(
        encoding="utf-8",
        resolve_entities=False,
        load_dtd=False,
        no_network=True,
        remove_comments=True,
        remove_pis=True,
        huge_tree=is_huge,
    )
    try:
        root = etree.fromstring(data, parser=parser)
    except etree.XMLSyntaxError as error:
        raise UnusableResponse(f"the reply is not well-formed XML: {error.msg}", subject=subject) from error
    if root.getroottree().docinfo.internalDTD is not None:
        raise UnusableResponse("the reply declares a document type, which NETCONF forbids", subject=subject)
    if is_huge and root.xpath(f"boolean({'/*' * (MAX_DEPTH + 1)})"):
        raise UnusableResponse(f"the reply is nested more than {MAX_DEPTH} deep", subject=subject)
    return root


def redact_device_text(text: str | None, secrets: tuple[str, ...]) -> str:
    """Return one truncated line without secrets; devices echo the command that they reject."""
    if not text:
        return ""
    # Redact before truncating, or the first half of a secret could remain.
    return " ".join(redact_secrets(text[:_MAX_REDACTED_LENGTH], secrets).split())[:_MAX_TEXT_LENGTH]


def redact_secrets(text: str, secrets: tuple[str, ...]) -> str:
    """Return a device's text without these secrets, however it has spelled them."""
    return redact_text(text, known=tuple(spelling for value in secrets for spelling in _list_spellings(value)))


def _list_spellings(secret: str) -> set[str]:
    """Return the forms in which a device may repeat a secret: XML-escaped, with folded white space, or by line."""
    plain = {secret, " ".join(secret.split()), *(line.strip() for line in secret.splitlines())}
    quotes: tuple[dict[str, str], ...] = ({}, {'"': "&quot;"}, {'"': "&quot;", "'": "&apos;"})
    return plain | {escape(value, entities) for value in plain for entities in quotes}


def _parse_error(element: etree._Element, secrets: tuple[str, ...]) -> RpcError:
    def get_field(name: str) -> str:
        text = (element.findtext(f"{BASE}error-{name}") or "").strip()
        is_standard = name in ("type", "tag", "severity") and text in _STANDARD_WORDS
        return text if is_standard else redact_device_text(text, secrets)

    holder = (element.findtext(f"{BASE}error-info/{{*}}session-id") or "").strip()
    return RpcError(
        get_field("type"),
        get_field("tag"),
        get_field("severity") or "error",
        get_field("path"),
        get_field("message"),
        tuple(_list_bad_commands(element, secrets)),
        int(holder) if holder.isdecimal() and len(holder) <= 10 else 0,
    )


def _list_bad_commands(error: etree._Element, secrets: tuple[str, ...]) -> Iterator[str]:
    for entry in error.iter("{*}bad-cli"):
        texts = (entry.findtext(f"{{*}}{name}") for name in ("bad-command", "parser-response"))
        yield ": ".join(part for text in texts if (part := redact_device_text(text, secrets)))
