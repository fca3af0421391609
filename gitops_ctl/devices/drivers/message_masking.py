"""Turns NETCONF requests and replies into short, indented XML without secrets. No I/O.

Configuration, filters and state are masked as in the history. A device also repeats values in its errors, so the masker
first learns the secrets in all messages, and then hides them in every other text.
"""

from collections.abc import Callable, Iterable
from typing import Final

from lxml import etree

from gitops_ctl.core.redact import REDACTED
from gitops_ctl.devices.access.netconf.reply import BASE, UnusableResponse, parse_xml, redact_secrets
from gitops_ctl.devices.drivers.base import ConfigDriver
from gitops_ctl.devices.drivers.model import Payload
from gitops_ctl.devices.yang.encoding.masking import mask_text
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.secret_mask import SecretMask

MAX_SHOWN_CHARACTERS: Final = 16 * 1024
_MAX_TEXT_LENGTH: Final = 2000
_CONTAINERS: Final = (f"{BASE}config", f"{BASE}data", f"{BASE}filter")
_TOKENS: Final = (f"{BASE}persist", f"{BASE}persist-id")
_FIXED_LEAVES: Final = (f"{BASE}error-type", f"{BASE}error-tag", f"{BASE}error-severity", f"{BASE}confirm-timeout")
_FIXED_ATTRIBUTES: Final = ("operation", "type", "insert", "message-id")
"""Any other may hold the keys of a list entry."""


class MessageMasker:
    """Masks the secrets in the NETCONF requests and replies of one device. Call `learn` with all of them first.

    `list_placed` returns the values that a configuration has in the keys that are filled from Secrets.
    """

    def __init__(
        self,
        driver: ConfigDriver,
        profile: DeviceProfile,
        mask: SecretMask,
        list_placed: Callable[[Payload], Iterable[str]],
    ) -> None:
        self._driver = driver
        self._profile = profile
        self._mask = mask
        self._list_placed = list_placed

    def learn(self, message: str) -> None:
        """Remember the secrets in a message."""
        if (root := _parse(message)) is None:
            return
        self._mask.add_referenced(token.text or "" for token in root.iterchildren(*_TOKENS))
        for container in root.iterchildren(f"{BASE}config", f"{BASE}data"):
            for payload in map(self._build_payload, list(container)):
                self._driver.parse(payload, self._mask, self._profile)
                self._mask.add_placed(self._list_placed(payload))

    def format_message(self, message: str) -> tuple[str, bool]:
        """Return a message as masked XML ("" if it is not XML), and whether a part of it was left out."""
        if (root := _parse(message)) is None:
            return "", bool(message)
        for child in root.iterchildren("*"):
            if child.tag in _CONTAINERS:
                child.text = None
                child[:] = [masked for top in list(child) for masked in self._mask_tree(top)]
            else:
                self._mask_leaves(child)
        for element in root.iter():
            element.tail = None
            element.text = None if len(element) else element.text
            element.attrib.update({name: REDACTED for name in element.attrib if _has_keys(str(name))})
        is_shortened = _shorten(root)
        etree.indent(root)
        return etree.tostring(root, encoding="unicode"), is_shortened

    def format_text(self, text: str) -> str:
        """Return free text without the secrets that are known, and without what looks like one."""
        return mask_text(self._mask.redact_referenced(redact_secrets(text, tuple(self._mask.values))), self._mask)

    def _build_payload(self, top: etree._Element) -> etree._Element:
        """Return a top-level node as a whole configuration. Unless it is the schema's root, it is moved below one."""
        if top.tag == self._profile.schema.tag:
            return top
        payload = etree.Element(self._profile.schema.tag)
        payload.append(top)
        return payload

    def _mask_tree(self, top: etree._Element) -> list[etree._Element]:
        payload = self._build_payload(top)
        masked = self._driver.decode(self._driver.format_masked(payload, self._mask, self._profile))
        return [masked] if payload is top else list(masked)

    def _mask_leaves(self, parent: etree._Element) -> None:
        for element in parent.iter():
            if element.text and not (element.tag in _FIXED_LEAVES and element.text not in self._mask.values):
                element.text = self.format_text(element.text)


def _parse(message: str) -> etree._Element | None:
    try:
        return parse_xml(message)
    except UnusableResponse:
        return None


def _has_keys(attribute: str) -> bool:
    return etree.QName(attribute).localname not in _FIXED_ATTRIBUTES


def _shorten(root: etree._Element) -> bool:
    """Cut long texts, and remove the elements after the first MAX_SHOWN_CHARACTERS. Returns True if it did."""
    size = 0
    is_cut = False
    late = []
    for element in root.iter():
        if len(element.text or "") > _MAX_TEXT_LENGTH:
            element.text = (element.text or "")[:_MAX_TEXT_LENGTH]
            is_cut = True
        size += 2 * len(etree.QName(element).localname) + len(element.text or "") + 20  # with brackets and indent
        if size > MAX_SHOWN_CHARACTERS:
            late.append(element)
    for element in late:
        if (parent := element.getparent()) is not None:
            parent.remove(element)
    return is_cut or bool(late)
