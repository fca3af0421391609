"""A simulated device that replays the NETCONF hello, configuration and state that `selftest --record` captured.

The simulator holds the part of the configuration that it knows, so locks, edits and commits work as usual. A read shows
the recorded configuration with the changes since, and so also what the simulator would refuse or store in another form.
An edit-config that deletes or replaces a node also removes what the simulator does not know below it.
The operational state stays as it was recorded.
"""

import re
from collections.abc import Callable, Iterable
from copy import deepcopy
from dataclasses import dataclass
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
from gitops_ctl.lab.simulators.netconf.tree import ATTACHMENT, NETCONF, Tree
from gitops_ctl.lab.simulators.recorded_edits import UnknownNodes, apply_changes, clear_nodes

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
        message = f"the lab has no simulator for the driver {recording.driver}"
        hint = "use one of IOS-XE or IOS-XR"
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
    result = etree.Element(element.tag)
    nodes = set[YangNode]()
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


@dataclass(frozen=True, slots=True)
class _Snapshot:
    """The XML that the device showed while the simulator had `tree`."""

    tree: Tree
    shown: etree._Element


class _RecordedContent:
    """The recorded hello, configuration and state replies that all NETCONF sessions of one replayed device share."""

    def __init__(self, recording: Recording, schema: YangNode, first: Tree) -> None:
        self.hello = list(dict.fromkeys((*recording.hello, SIMULATOR_CAPABILITY)))
        self._schema = schema
        self._first = _Snapshot(first, parse_lines(recording.configuration))
        self._latest = self._first
        self._unknown = UnknownNodes(self._first.shown)
        self._reads = [read for item in (*recording.state, *recording.exchanges) if (read := _parse_read(item))]

    def show_configuration(self, tree: Tree, render: Callable[[Tree], str]) -> list[etree._Element]:
        """Return the top-level elements of the recorded configuration, with the edits made in the simulator applied.

        `render` turns a tree into XML.
        """
        latest = self._latest
        if latest.tree is not tree:
            # The device's own rewrites and changes at its console come after the last edit-config.
            base: _Snapshot = tree.get(ATTACHMENT, self._first)
            shown = deepcopy(base.shown)
            apply_changes(shown, _parse_data(render(base.tree)), _parse_data(render(tree)), self._schema)
            latest = self._latest = _Snapshot(tree, shown)
        return list(latest.shown)

    def edit_configuration(
        self,
        tree: Tree,
        elements: list[etree._Element],
        edit_known: Callable[[list[etree._Element]], Tree],
        render: Callable[[Tree], str],
    ) -> Tree:
        """Return `tree` after an edit-config. `edit_known` applies the part that the simulator knows.

        The resulting XML is attached to the tree, so that it follows each commit, rollback and reload.
        """
        edit = _parse_data(_format(elements))
        known = deepcopy(edit)
        self._unknown.remove_from(known, self._schema)
        edited = {name: value for name, value in edit_known(list(known)).items() if name != ATTACHMENT}

        shown = _parse_data(_format(self.show_configuration(tree, render)))
        before = _parse_data(render(tree))
        clear_nodes(shown, edit, self._schema)
        clear_nodes(before, edit, self._schema)
        apply_changes(shown, before, _parse_data(render(edited)), self._schema)
        self._unknown.apply(shown, edit, self._schema)
        return edited | {ATTACHMENT: _Snapshot(edited, shown)}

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


def _parse_data(content: str) -> etree._Element:
    return etree.fromstring(f"<data>{content}</data>", etree.XMLParser(huge_tree=True))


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
        self.wire = wire
        self.receive = wire.receive

    def send(self, message: bytes) -> None:
        self.wire.send(_MARKED_BYTE.sub(lambda found: bytes.fromhex(found[1].decode()), message))


class _RecordedSession(DeviceSession[Any, Any]):
    """A mixin that makes a platform's session send the recorded hello, configuration and state in place of its own."""

    def __init__(
        self, content: _RecordedContent, device: object, wire: Wire, disconnect: Callable[[], None], user: str = ""
    ) -> None:
        self._content = content
        self._framing = wire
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

    def _edit(self, tree: Tree, elements: list[etree._Element], operation: str) -> Tree:
        edit_known = partial(super()._edit, tree, operation=operation)  # type: ignore[safe-super]
        render = partial(super()._render, filters=None)  # type: ignore[safe-super]
        return self._content.edit_configuration(tree, elements, edit_known, render)

    def _get(self, datastores: object, request: etree._Element) -> str:
        return self._content.show_state(request) or super()._get(datastores, request)  # type: ignore[safe-super]


class _RecordedSwitch(_RecordedSession, SwitchSession):
    """A session with a recorded IOS-XE device."""


class _RecordedRouter(_RecordedSession, RouterSession):
    """A session with a recorded IOS-XR device."""
