"""Anonymizes NETCONF messages and JSON, so that they can be posted in a public issue. No I/O.

A value is replaced like a name, unless its YANG type or a rule of this module shows it to be harmless, a secret or
another kind of text.
"""

import re
from collections.abc import Callable, Container, Iterator, Mapping
from functools import cache, lru_cache, partial
from ipaddress import IPv4Address
from random import Random, SystemRandom
from typing import Final
from xml.sax.saxutils import escape

from lxml import etree

from gitops_ctl.core.json_value import JsonValue
from gitops_ctl.core.secret_names import is_secret_name
from gitops_ctl.devices.access.netconf.reply import BASE, UnusableResponse, parse_xml
from gitops_ctl.devices.drivers.base import CONFIG
from gitops_ctl.devices.drivers.registry import find_driver, list_drivers
from gitops_ctl.devices.recording.text import ADDRESS, INTERFACE_TYPE, TIME, TextAnonymizer, TextKind
from gitops_ctl.devices.yang.encoding.masking import find_child_schema
from gitops_ctl.devices.yang.schema import YangNode
from gitops_ctl.devices.yang.text_secrets import SENSITIVE
from gitops_ctl.devices.yang.values import accepts_text, is_valid_value

_PUBLIC_URI: Final = re.compile(
    r"(?:urn:(?:ietf|ieee|cisco|gitops-ctl):|https?://(?:www\.)?(?:cisco\.com|tail-f\.com|openconfig\.net|w3\.org)/)[\w:./-]*"
)
_PUBLIC_PARAMETER: Final = re.compile(
    r"(?:module|revision|features|deviations|basic-mode|also-supported|scheme)=[\w,.-]*"
)
_HOLDERS: Final = (f"{BASE}data", f"{BASE}config", f"{BASE}filter")
_XML: Final = "http://www.w3.org/XML/1998/namespace"
_MARKUP: Final = re.compile(r"</?[\w:.-]{1,100}|xmlns(?::[\w.-]+)?=(?P<uri>\"[^\"<>]*\")")

# These match the end of `parent/leaf`.
_IDENTIFYING: Final = re.compile(
    r"(?:\bas|\basn|\bas-(?:no|number|list-value)|autonomous-system|/bgp|(?:bgp|eigrp)/id|confederation/\w+|assigned-number|asn[24]-index"
    r"|(?:community|permit|deny)-list|cluster-(?:id|number)|\btag(?:[-_]val\w*)?|vpn/id|global-id|tunnel/key|key-value|\brd|rt-value)$"
)
_NUMBERED: Final = re.compile(
    rf"(?:\b(?:{INTERFACE_TYPE})(?:/name)?|vlans?(?:/\w+|-range|-id)?|vni-range|/vnid|/(?:add|remove|except)"
    r"|(?:acl|access-list)(?:[-_]name)?|key-ids?|key/id)$"
)
_MEASURE: Final = re.compile(
    r"(?:time|timeout|interval|\bsize|speed|kbps|\brate|bandwidth|prefixes(?:-\w+)?|\bcount|\bmtu|/(?:slot|bay|chassis|hits|total"
    r"|lineno)|(?:session|job|instance|process|area)-id|hw-dev-index|channel-group|error-code|port-num)$"
)
_KEYWORD: Final = re.compile(
    r"(?:state|status|\btype|\bmode|\blevel|activity|capabilit(?:y|ies)|protocols?|encoding|stream|datastore|operation|\bafi-safi"
    r"|\bs?af(?:-name)?|/(?:current|fru|error)|op-done|-option|error-(?:tag|severity)|bad-(?:element|attribute))$"
)
_MESSAGE: Final = re.compile(
    r"(?:error-(?:message|path|string|app-tag)|/result|parser-response|edit/target|xpath|sensor-path-string|filename"
    r"|pkg-(?:dir|name)|full-path)$"
)
_COMMAND: Final = re.compile(r"(?:/config-clis|/bad-command|/parser-context|/rpl[\w-]+|-as-text|policy-global-set)$")
_RELEASE: Final = re.compile(r"(?:/version(?:-extension)?|software-(?:revision|version))$")
_JSON_KEYWORD: Final = re.compile(
    r"(?i)(?:\bid|kind|type|status|state|reason|phase|outcome|result|level|code|driver|mode|version|release|platform)$"
)
_JSON_MESSAGE: Final = re.compile(
    r"(?i)(?:message|note|fix|hint|event|error|cause|detail|subject|object|action|path|pointer|harm|finding|failure"
    r"|warning|recoverCommand)s?$"
)


class Anonymizer:
    """Replaces the values of the documents in one file consistently. Get one from `anonymize`."""

    def __init__(self, random: Random) -> None:
        self.texts = TextAnonymizer(random)

    def replace_capability(self, capability: str) -> str:
        """Anonymize a capability URI. What a standard or a vendor defines stays; the ID of a module set does not."""
        uri, mark, query = capability.partition("?")
        parameters = [
            item if _PUBLIC_URI.fullmatch(uri) and _PUBLIC_PARAMETER.fullmatch(item) else self._replace_keyword(item)
            for item in query.split("&")
        ]
        return self._replace_uri(uri) + mark + "&".join(parameters)

    def replace_xml(self, text: str) -> list[str]:
        """Anonymize a request, a reply or a notification, and return it as indented lines."""
        try:
            root = parse_xml(text)
        except UnusableResponse:
            return self._replace_malformed(text).split("\n") if text else []
        root.attrib.pop("message-id", "")
        return "\n".join(self._format_element(root, None, depth=0, is_below_word=False)).split("\n")

    def replace_json(
        self,
        value: JsonValue,
        key: str = "",
        *,
        default: TextKind = TextKind.NAME,
        harmless: Container[str] = (),
        fields: Container[str] = (),
    ) -> JsonValue:
        """Return an anonymized copy of a JSON value. `key` is the name of the field that holds it.

        A text is treated as the kind `default`, unless its key says what it is. Timestamps stay, and so do the texts in
        `harmless`, except under the key `name`. A key can be a user's name too, so only those in `fields` are sure to
        stay.
        """
        replace = partial(self.replace_json, default=default, harmless=harmless, fields=fields)
        if isinstance(value, Mapping):
            kind = TextKind.MESSAGE if default is TextKind.NAME else TextKind.KEYWORD
            return {
                name if name in fields else self.texts.replace(name, kind): replace(item, name)
                for name, item in value.items()
            }
        if isinstance(value, (list, tuple)):
            return [replace(item, key) for item in value]
        if not isinstance(value, str) or re.fullmatch(TIME, value) or (value in harmless and key != "name"):
            return value
        return self._replace_field(key, value, default)

    def _replace_field(self, key: str, value: str, default: TextKind) -> str:
        if is_secret_name(key) and default is TextKind.NAME:
            return self.texts.replace(value, TextKind.SECRET)
        if key == "config":  # a namespace and a name, each of which is also used alone
            return "/".join(self.texts.replace(part, default) for part in value.split("/"))
        if _JSON_KEYWORD.search(key) and " " not in value:
            return self.texts.replace(value, TextKind.KEYWORD)
        return self.texts.replace(value, TextKind.MESSAGE if _JSON_MESSAGE.search(key) else default)

    def _replace_keyword(self, text: str) -> str:
        return self.texts.replace(text, TextKind.KEYWORD)

    def _replace_uri(self, uri: str) -> str:
        return uri if _PUBLIC_URI.fullmatch(uri) else self._replace_keyword(uri)

    def _replace_malformed(self, text: str) -> str:
        """Anonymize text that is not well-formed XML. Its markup stays, so it is malformed at the same place.

        The types of its values are unknown, so each counts as a name, or as a secret after a tag that suggests one.
        """
        parts = list[str]()
        done = 0
        for found in _MARKUP.finditer(text):
            is_public = found["uri"] and _PUBLIC_URI.fullmatch(found["uri"][1:-1])
            markup = found[0] if is_public else self._replace_keyword(found[0])
            is_secret = bool(parts) and parts[-1][1] != "/" and SENSITIVE.search(parts[-1])
            between = text[done : found.start()]
            start = between.find(">") + 1 if is_secret else len(between)
            parts += [self.texts.replace(between[:start], TextKind.NAME)]
            parts += [self.texts.replace(between[start:], TextKind.SECRET), markup]
            done = found.end()
        return "".join((*parts, self.texts.replace(text[done:], TextKind.NAME)))

    def _format_element(
        self, element: etree._Element, node: YangNode | None, *, depth: int, is_below_word: bool
    ) -> Iterator[str]:
        """Yield the anonymized, indented lines of an element and its children.

        `is_below_word` is True if an element above it is named like a secret.
        """
        namespace, _, name = element.tag.lstrip("{").rpartition("}")
        is_below_word = is_below_word or _is_sensitive(name)
        name = name if node or _PUBLIC_URI.fullmatch(namespace) else self._replace_keyword(name)
        indent = " " * depth
        start = f"<{name}{self._format_attributes(element, namespace)}"
        if not len(element):
            text = _escape(self._replace_value(element, node, is_below_word=is_below_word))
            yield f"{indent}{start}>{text}</{name}>" if text else f"{indent}{start}/>"
            return
        stray = "".join(text.strip() for text in (element.text, *(child.tail for child in element)) if text)
        yield f"{indent}{start}>{_escape(self.texts.replace(stray, TextKind.NAME))}"
        for child in element.iterchildren("*"):
            below = _find_root(child.tag) if element.tag in _HOLDERS else find_child_schema(node, child)
            yield from self._format_element(child, below, depth=depth + 1, is_below_word=is_below_word)
        yield f"{indent}</{name}>"

    def _format_attributes(self, element: etree._Element, namespace: str) -> str:
        """Return an element's anonymized attributes as text, with the namespace declarations that it needs."""
        parent = element.getparent()
        attributes = {}
        if parent is None or namespace != parent.tag.lstrip("{").rpartition("}")[0]:
            attributes["xmlns"] = self._replace_uri(namespace)
        text = element.text or ""
        if ":" in text:  # a value such as `ianaift:ethernetCsmacd` needs the declaration of its prefix
            for prefix, uri in element.nsmap.items():
                if prefix and f"{prefix}:" in text:
                    attributes[f"xmlns:{self._replace_keyword(prefix)}"] = self._replace_uri(uri)
        for number, (tag, value) in enumerate(element.items()):
            uri, _, name = str(tag).lstrip("{").rpartition("}")
            prefix = "xml:" if uri == _XML else f"a{number}:" if uri else ""
            attributes |= {f"xmlns:a{number}": self._replace_uri(uri)} if uri and uri != _XML else {}
            kind = TextKind.KEYWORD if name in ("operation", "type", "insert", "lang") else TextKind.NAME
            kind = TextKind.SECRET if is_secret_name(name) else kind
            attributes[prefix + self._replace_keyword(name)] = self.texts.replace(str(value), kind)
        return "".join(f" {name}='{escape(value, {chr(39): '&apos;'})}'" for name, value in attributes.items())

    def _replace_value(self, leaf: etree._Element, node: YangNode | None, *, is_below_word: bool) -> str:
        text = leaf.text or ""
        parent = leaf.getparent()
        if not (value := text.strip()):
            return text
        place = "/".join(item.tag.rpartition("}")[2] for item in (parent, leaf) if item is not None)
        if place.endswith("/nbr-id") and re.fullmatch("[0-9]{1,10}", value) and int(value) < 2**32:  # a router ID
            return str(int(IPv4Address(self.texts.replace(str(IPv4Address(int(value))), TextKind.NAME))))
        kind = _classify_known(node, place, value) if node else _classify_unknown(place, value, is_below_word)
        if kind is TextKind.NAME and parent is not None:
            if place.endswith("/value") and _is_sensitive(parent.findtext("{*}name", "")):  # as of `_email_password`
                kind = TextKind.SECRET
            elif not node and ":" in value and value.partition(":")[0] in leaf.nsmap:  # an identity
                kind = TextKind.KEYWORD
        return self.texts.replace(text, kind, lambda candidate: not node or is_valid_value(node, candidate))


def anonymize[T](build: Callable[[Anonymizer], T], *, random: Random | None = None) -> T:
    """Call `build` twice with one anonymizer, and return the second result.

    `build` must pass all its texts through the anonymizer. The first call only learns the names, secrets and addresses.
    """
    anonymizer = Anonymizer(random or SystemRandom())
    build(anonymizer)
    anonymizer.texts.is_learning = False
    return build(anonymizer)


@lru_cache(maxsize=65536)
def _classify_known(node: YangNode, place: str, value: str) -> TextKind:
    if node.secret:
        return TextKind.SECRET
    is_identifying = _IDENTIFYING.search(place) is not None
    for member in node.type:
        if not accepts_text(member, value):
            continue
        if member.base in ("boolean", "enumeration") or member.patterns == (value,):
            return TextKind.HARMLESS
        if member.base in ("integer", "decimal") and not is_identifying:
            return TextKind.HARMLESS
    if re.search("password$|secret$", place):
        return TextKind.SECRET
    if re.fullmatch(r"[-+0-9/,. ]+", value) and not is_identifying and not ADDRESS.search(value):
        takes_only_numbers = is_valid_value(node, value) and not is_valid_value(node, re.sub("[0-9]", "a", value))
        if takes_only_numbers or _NUMBERED.search(place):
            return TextKind.HARMLESS
    return _classify_by_place(place)


def _classify_unknown(place: str, value: str, is_below_word: bool) -> TextKind:
    is_setting = value in ("true", "false") or (len(value) <= 2 and not _is_sensitive(place.rpartition("/")[2]))
    if is_below_word and not is_setting:
        return TextKind.SECRET
    if _MEASURE.search(place.lower()) and re.fullmatch(f"-?[0-9]{{1,20}}|{TIME}", value):
        return TextKind.HARMLESS
    if _RELEASE.search(place):
        is_release = re.fullmatch(r"[0-9][0-9.]{0,30}[a-zA-Z]{0,2}", value) and not ADDRESS.search(value)
        return TextKind.HARMLESS if is_release else TextKind.MESSAGE
    return _classify_by_place(place)


@lru_cache(maxsize=4096)
def _classify_by_place(place: str) -> TextKind:
    rules = ((_MESSAGE, TextKind.MESSAGE), (_COMMAND, TextKind.COMMAND), (_KEYWORD, TextKind.KEYWORD))
    return next((kind for pattern, kind in rules if pattern.search(place)), TextKind.NAME)


@lru_cache(maxsize=4096)
def _is_sensitive(name: str) -> bool:
    return SENSITIVE.search(name) is not None and name != "error-string"


@cache
def _find_root(tag: str) -> YangNode | None:
    """Return the schema of a top-level node, from the driver whose models it belongs to."""
    for name in list_drivers(CONFIG.name):
        if (driver := find_driver(name)) and tag.startswith(f"{{{driver.yang_prefix}"):
            schema = driver.load(CONFIG).profile_type().schema
            if tag == schema.tag or tag in schema.names_by_tag:
                return schema if tag == schema.tag else schema.children[schema.names_by_tag[tag]]
    return None


def _escape(text: str) -> str:
    return escape(text, {"\r": "&#13;"})
