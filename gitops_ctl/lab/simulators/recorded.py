"""A simulated device that replays the NETCONF hello, configuration and state that `selftest --record` captured.

The simulator holds the part of the configuration that it knows, so locks, edits and commits work as usual. A read shows
the recorded configuration with the changes since, and so also what the simulator would refuse or store in another form.
The operational state stays as it was recorded.
"""

import re
from collections import Counter
from collections.abc import Callable, Iterable
from copy import deepcopy
from functools import partial
from typing import Any, Final
from xml.sax.saxutils import escape

from lxml import etree

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.unreadable_text import MARK
from gitops_ctl.devices.access.netconf.exchanges import SIMULATOR_CAPABILITY
from gitops_ctl.devices.access.netconf.reply import BASE, UnusableResponse
from gitops_ctl.devices.drivers.iosxe.config.roots import join_roots
from gitops_ctl.devices.recording.file import RecordedExchange, Recording, parse_lines
from gitops_ctl.devices.yang.encoding.compare import list_differences
from gitops_ctl.devices.yang.encoding.masking import find_child_schema
from gitops_ctl.devices.yang.schema import YangNode
from gitops_ctl.devices.yang.values import is_valid_value
from gitops_ctl.lab.simulators.iosxe import datastore
from gitops_ctl.lab.simulators.iosxe.session import SwitchSession
from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch
from gitops_ctl.lab.simulators.iosxr import configuration
from gitops_ctl.lab.simulators.iosxr.router import SimulatedRouter
from gitops_ctl.lab.simulators.iosxr.session import RouterSession
from gitops_ctl.lab.simulators.netconf.framing import Wire
from gitops_ctl.lab.simulators.netconf.session import DeviceSession
from gitops_ctl.lab.simulators.netconf.subtree import apply_filter
from gitops_ctl.lab.simulators.netconf.tree import NETCONF, Tree

DEVICE_NAME: Final = "recorded"
_STANDARD: Final = "urn:ietf:params:netconf:capability:"
_BASE_11: Final = "urn:ietf:params:netconf:base:1.1"
_MARKED_BYTE: Final = re.compile(rf"{MARK}\(([0-9A-F]{{2}})\)".encode())


def require_servable(recording: Recording, subject: str) -> None:
    """Raise Refused unless a recording has a hello and a configuration, and is of an IOS-XE or IOS-XR device.

    `subject` names the recording in the error.
    """
    if not recording.hello or not recording.configuration:
        cause = f": {recording.gaps[0]}" if recording.gaps else ""
        hint = "read its results, or record the device again once it can be read"
        raise Refused(f"the recording has no configuration{cause}", code=ErrorCode.USAGE, subject=subject, hint=hint)
    if recording.driver not in ("XE", "XR"):
        message, hint = f"the lab has no simulator for the driver {recording.driver}", "use one of IOS-XE or IOS-XR"
        raise Refused(message, code=ErrorCode.USAGE, subject=subject, hint=hint)


def build_recorded_device(recording: Recording, *, clock: Clock | None = None) -> SimulatedSwitch | SimulatedRouter:
    """Return a simulated switch or router that replays a recording, which `require_servable` must have accepted."""
    standard = tuple(item.removeprefix(_STANDARD) for item in recording.hello if item.startswith(_STANDARD))
    options: dict[str, Any] = {"capabilities": standard, "management": None, "clock": clock}
    options |= {"release": recording.release} if recording.release else {}
    schema = configuration.load_schema() if recording.driver == "XR" else datastore.load_schema()
    known = _select_known(parse_lines(recording.configuration), schema)
    device: SimulatedSwitch | SimulatedRouter
    if recording.driver == "XR":
        device = SimulatedRouter(DEVICE_NAME, **options)
        device.edit(known)
    else:
        device = SimulatedSwitch(DEVICE_NAME, platform=recording.platform, **options)
        device.edit("" if (native := join_roots(known)) is None else native)
    with device.access() as datastores:
        content = _RecordedContent(recording, schema, datastores.running)
    device.session_factory = partial(_RecordedRouter if recording.driver == "XR" else _RecordedSwitch, content, device)
    return device


def _select_known(element: etree._Element, schema: YangNode) -> etree._Element:
    """Return a copy of a configuration element with only the nodes and values that are valid in `schema`."""
    result, nodes = etree.Element(element.tag), set[YangNode]()
    for child in element:
        node = find_child_schema(schema, child)
        if node is None or (node.cases and any(map(node.excludes, nodes))):
            continue
        if node.kind in ("leaf", "leaf-list"):
            if len(child) or not is_valid_value(node, child.text or ""):
                continue
            etree.SubElement(result, child.tag).text = child.text
        else:
            entry = _select_known(child, node)
            if any(entry.find(key.tag) is None for key in node.key_nodes):
                continue
            result.append(entry)
        nodes.add(node)
    return result


def _index_children(element: etree._Element, schema: YangNode | None) -> dict[tuple[object, ...], etree._Element]:
    """Return an element's children by `(tag, *YANG key values, n)`, where n numbers those that are otherwise equal."""
    children, seen = dict[tuple[object, ...], etree._Element](), Counter[tuple[object, ...]]()
    for child in element:
        node = find_child_schema(schema, child)
        keys = [child.text if key is node else child.findtext(key.tag) for key in node.key_nodes] if node else []
        seen[name := (child.tag, *keys)] += 1
        children[*name, seen[name]] = child
    return children


def _apply_changes(shown: etree._Element, old: etree._Element, new: etree._Element, schema: YangNode | None) -> None:
    """Apply to the XML element `shown`, in place, the changes that lead from `old` to `new`.

    Nodes that only `shown` has are kept, unless their list entry is removed.
    """
    targets, before, after = (_index_children(element, schema) for element in (shown, old, new))
    for key in (before.keys() - after.keys()) & targets.keys():
        if (node := find_child_schema(schema, before[key])) and node.kind == "container":
            _apply_changes(targets[key], before[key], etree.Element("empty"), node)
            if len(targets[key]):  # it holds what the simulator does not know
                continue
        shown.remove(targets[key])
    for key, child in after.items():
        if key in before and etree.tostring(before[key]) == etree.tostring(child):
            continue
        if key not in targets:
            same = shown.findall(child.tag)
            shown.insert(shown.index(same[-1]) + 1 if same else len(shown), deepcopy(child))
        elif len(child) or len(targets[key]):
            _apply_changes(
                targets[key], before.get(key, etree.Element("empty")), child, find_child_schema(schema, child)
            )
        else:
            targets[key].text = child.text


class _RecordedContent:
    """The recorded hello, configuration and state replies that all NETCONF sessions of one replayed device share."""

    def __init__(self, recording: Recording, schema: YangNode, first: Tree) -> None:
        self.hello = list(dict.fromkeys((*recording.hello, SIMULATOR_CAPABILITY)))
        self._schema, self._first = schema, first
        self._recorded = parse_lines(recording.configuration)
        self._shown = first, self._recorded
        self._reads = [read for item in (*recording.state, *recording.exchanges) if (read := _parse_read(item))]

    def show_configuration(self, tree: Tree, render: Callable[[Tree], str]) -> list[etree._Element]:
        """Return the top-level elements of the recorded configuration, with the edits made in the simulator applied.

        The edits are the difference between the simulator's initial tree and `tree`. `render` turns a tree into XML.
        """
        if self._shown[0] is not tree:
            shown = deepcopy(self._recorded)
            old, new = (etree.fromstring(f"<data>{render(item)}</data>") for item in (self._first, tree))
            _apply_changes(shown, old, new, self._schema)
            self._shown = tree, shown
        return list(self._shown[1])

    def show_state(self, request: etree._Element) -> str | None:
        """Return the content of the reply to a NETCONF `get`, taken from the recorded replies.

        An identical recorded request gets its own reply. Otherwise the recorded data is filtered. Returns None if the
        recording has no request for any of these models.
        """
        for asked, reply in self._reads:
            if not list_differences(asked, request):
                return reply if isinstance(reply, str) else _format(reply)
        patterns = request.findall(f"{BASE}filter/*")
        known = {root.tag for asked, _ in self._reads for root in asked.iterfind(f"{BASE}filter/*")}
        if known.isdisjoint(pattern.tag for pattern in patterns):
            return None
        replies = [reply.findall(f"{BASE}data/*") for _, reply in self._reads if not isinstance(reply, str)]
        # Each reply has other leaves of the same lists. The one that has the most of a model stands for it.
        selections = ((_format(_filter(trees, [pattern])) for trees in replies) for pattern in patterns)
        return f"<data>{''.join(max(texts, key=len, default='') for texts in selections)}</data>"


def _parse_read(exchange: RecordedExchange) -> tuple[etree._Element, etree._Element | str] | None:
    """Return the parsed request and reply of a recorded NETCONF `get`, or None for another or incomplete exchange.

    A malformed reply is returned as the text inside its `rpc-reply`.
    """
    if not exchange.request or not exchange.reply or (request := parse_lines(exchange.request)).tag != f"{BASE}get":
        return None
    try:
        return request, parse_lines(exchange.reply)
    except UnusableResponse:
        return request, re.sub(
            r"\A.*?<rpc-reply[^>]*>|</rpc-reply>\s*\Z", "", "\n".join(exchange.reply), flags=re.DOTALL
        )


def _filter(trees: list[etree._Element], patterns: Iterable[etree._Element]) -> list[etree._Element]:
    subtree = etree.Element("filter")
    subtree.extend(map(deepcopy, patterns))
    return apply_filter(trees, subtree)


def _format(elements: Iterable[etree._Element]) -> str:
    return "".join(etree.tostring(element, encoding="unicode") for element in elements)


class _RawWire:
    """Wraps a NETCONF transport. On sending, it turns a recording's placeholders for raw bytes back into the bytes."""

    def __init__(self, wire: Wire) -> None:
        self.wire, self.receive = wire, wire.receive

    def send(self, message: bytes) -> None:
        self.wire.send(_MARKED_BYTE.sub(lambda found: bytes.fromhex(found[1].decode()), message))


class _RecordedSession(DeviceSession[Any, Any]):
    """A mixin that makes a platform's session send the recorded hello, configuration and state in place of its own."""

    def __init__(
        self, content: _RecordedContent, device: object, wire: Wire, disconnect: Callable[[], None], user: str = ""
    ) -> None:
        self._content, self._framing = content, wire
        super().__init__(device, _RawWire(wire), disconnect, user)  # type: ignore[arg-type]

    def _exchange_hellos(self) -> bool:
        listed = "".join(f"<capability>{escape(capability)}</capability>" for capability in self._content.hello)
        body = f"<capabilities>{listed}</capabilities><session-id>{self._id}</session-id>"
        self._wire.send(f'<hello xmlns="{NETCONF}">{body}</hello>'.encode())
        theirs = self._wire.receive()
        self._framing.chunked = _BASE_11 in self._content.hello and _BASE_11.encode() in (theirs or b"")
        return theirs is not None

    def _render(self, tree: Tree, filters: list[etree._Element] | None) -> str:
        roots = self._content.show_configuration(tree, partial(super()._render, filters=None))  # type: ignore[safe-super]
        return _format(roots if filters is None else _filter(roots, filters))

    def _get(self, datastores: object, request: etree._Element) -> str:
        return self._content.show_state(request) or super()._get(datastores, request)  # type: ignore[safe-super]


class _RecordedSwitch(_RecordedSession, SwitchSession):
    """A session with a recorded IOS-XE device."""


class _RecordedRouter(_RecordedSession, RouterSession):
    """A session with a recorded IOS-XR device."""
