"""One NETCONF session with a simulated device."""

import asyncio
from abc import ABC, abstractmethod
from collections.abc import Callable
from typing import Any, Final
from xml.sax.saxutils import escape, quoteattr

from lxml import etree

from gitops_ctl.devices.access.netconf.editor import MONITORING
from gitops_ctl.devices.access.netconf.exchanges import SIMULATOR_CAPABILITY
from gitops_ctl.devices.access.netconf.reply import BASE, parse_xml
from gitops_ctl.lab.simulators.netconf.datastores import Datastores
from gitops_ctl.lab.simulators.netconf.device import Fault, SimulatedDevice
from gitops_ctl.lab.simulators.netconf.errors import RpcFailure
from gitops_ctl.lab.simulators.netconf.framing import Wire
from gitops_ctl.lab.simulators.netconf.tree import NETCONF, Tree

OK: Final = "<ok/>"
_BASE_11: Final = "urn:ietf:params:netconf:base:1.1"


class DeviceSession[T: SimulatedDevice[Any], D: Datastores](ABC):
    """The base class of one client's NETCONF session with a simulated device. It handles the standard RPCs.

    `disconnect` closes the client's connection.
    """

    def __init__(self, device: T, wire: Wire, disconnect: Callable[[], None], user: str = "") -> None:
        self._device = device
        self._user = user
        self._wire = wire
        self._id = device.open_session(disconnect, user)
        self._stays_open = False
        self._is_subscribed = False
        self._work_s = 0.0
        self._has_thread = False
        self._handlers: dict[str, Callable[[D, etree._Element], str]] = {
            f"{BASE}get": self._get,
            f"{BASE}get-config": self._get_config,
            f"{BASE}edit-config": self._edit_config,
            f"{BASE}lock": self._lock,
            f"{BASE}unlock": self._unlock,
            f"{BASE}validate": lambda _datastores, _request: OK,
            f"{BASE}commit": self._commit,
            f"{BASE}cancel-commit": self._cancel_commit,
            f"{BASE}discard-changes": self._discard_changes,
            f"{BASE}close-session": self._close_session,
            f"{BASE}kill-session": self._kill_session,
        }

    @abstractmethod
    def _list_capabilities(self) -> list[str]:
        """Return the capabilities, such as YANG modules, that this kind of device adds to the common hello."""

    @abstractmethod
    def _get(self, datastores: D, request: etree._Element) -> str: ...

    @abstractmethod
    def _render(self, tree: Tree, filters: list[etree._Element] | None) -> str: ...

    @abstractmethod
    def _edit(self, tree: Tree, elements: list[etree._Element], operation: str) -> Tree: ...

    def serve(self) -> None:
        """Serve until the client leaves or a fault drops the connection. A slow change blocks the calling thread."""
        self._has_thread = True
        try:
            is_open = self._exchange_hellos()
            while is_open and (message := self._wire.receive()) is not None:
                is_open = self._respond(parse_xml(message.decode()))
        finally:
            if not self._stays_open:
                self._device.end_session(self._id)

    def _exchange_hellos(self) -> bool:
        if self._device.take_fault("hello") is not None:
            return False
        own = (*self._device.capabilities, "validate:1.1", "rollback-on-error:1.0")
        own += ("notification:1.0",) if self._device.offers_notifications else ()
        own += ("interleave:1.0",) if self._device.offers_interleave else ()
        capabilities = [
            "urn:ietf:params:netconf:base:1.0",
            _BASE_11,
            SIMULATOR_CAPABILITY,
            *(f"urn:ietf:params:netconf:capability:{name}" for name in own),
            *self._list_capabilities(),
        ]
        listed = "".join(f"<capability>{capability}</capability>" for capability in capabilities)
        hello = (
            f'<hello xmlns="{NETCONF}"><capabilities>{listed}</capabilities><session-id>{self._id}</session-id></hello>'
        )
        self._wire.send(hello.encode())
        theirs = self._wire.receive()
        self._wire.chunked = _BASE_11.encode() in (theirs or b"")
        return theirs is not None

    def _respond(self, rpc: etree._Element) -> bool:
        """Answer one NETCONF request, or inject the fault that is due for it. Return False if the session ends."""
        name = etree.QName(rpc[0]).localname
        if not self._device.note_request(self._id):
            return False
        self._device.requests.append(name)
        fault = self._device.take_fault(name)
        kind = fault.kind if fault else ""
        if kind == "silent":
            return True
        content = OK if kind in ("ignore", "drop-before") else self._execute(rpc[0], fault)
        if self._has_thread and self._work_s:
            asyncio.run(self._device.clock.sleep(self._work_s))
        self._work_s = 0.0
        if fault and kind in ("drop-before", "drop-after"):
            self._stays_open = fault.keeps_session
            return False
        if self._device.cuts_open_sessions and not self._device.is_reachable():
            self._device.end_sessions()
            return False
        message_id = quoteattr(rpc.get("message-id", ""))
        self._wire.send(f'<rpc-reply xmlns="{NETCONF}" message-id={message_id}>{content}</rpc-reply>'.encode())
        return name != "close-session"

    def _execute(self, request: etree._Element, fault: Fault | None) -> str:
        if fault is not None and fault.kind == "refuse":
            return self._build_refusal(fault).to_xml()
        if self._is_subscribed and not self._device.offers_interleave and request.tag != f"{BASE}close-session":
            return RpcFailure("resource-denied", "the session has a subscription").to_xml()  # RFC 5277, section 6.5
        if request.tag not in self._handlers:
            return RpcFailure("operation-not-supported", "the device has no such operation").to_xml()
        try:
            with self._device.access(self._user) as datastores:
                self._check_read(datastores, request)
                content = self._dispatch(datastores, request)
                self._work_s = datastores.work_s
                datastores.work_s = 0.0
                return content
        except RpcFailure as failure:
            return failure.to_xml()

    def _check_read(self, datastores: D, request: etree._Element) -> None:
        is_foreign = datastores.pending is not None and datastores.pending.session_id != self._id
        if self._device.locks_reads_under_timer and is_foreign and request.tag in (f"{BASE}get", f"{BASE}get-config"):
            raise RpcFailure("operation-failed", "Datastore Locked")
        if request.tag == f"{BASE}get":
            datastores.work_s += self._device.state_read_s

    def _build_refusal(self, fault: Fault) -> RpcFailure:
        return RpcFailure(fault.tag, fault.message)

    def _dispatch(self, datastores: D, request: etree._Element) -> str:
        if request.find(f"{BASE}filter/{{{MONITORING}}}netconf-state/{{*}}sessions") is not None:
            return self._list_sessions()
        return self._handlers[request.tag](datastores, request)

    def _list_sessions(self) -> str:
        sessions = "".join(
            f"<session><session-id>{number}</session-id><username>{escape(user)}</username>"
            f"<login-time>{time.isoformat(timespec='seconds')}</login-time></session>"
            for number, (user, time) in self._device.session_logins.items()
        )
        return f'<data><netconf-state xmlns="{MONITORING}"><sessions>{sessions}</sessions></netconf-state></data>'

    def _kill_session(self, _datastores: D, request: etree._Element) -> str:
        text = request.findtext(f"{BASE}session-id", "")
        if not text.isdecimal() or int(text) == self._id or int(text) not in self._device.session_logins:
            raise RpcFailure("invalid-value", "there is no such other session")
        self._device.kill_session(int(text))
        return OK

    def _refuses_lock(self, target: str) -> bool:
        return target == "running" and self._device.refuses_running_lock

    def _require(self, capability: str) -> None:
        if capability not in self._device.capabilities:
            raise RpcFailure("operation-not-supported", f"the device does not offer {capability}")

    def _read_datastore(self, request: etree._Element, role: str) -> str:
        element = request.find(f"{BASE}{role}/*")
        name = "" if element is None else etree.QName(element).localname
        offered = ("running", "candidate") if "candidate:1.0" in self._device.capabilities else ("running",)
        # Neither IOS-XE nor IOS-XR offers :startup.
        if name not in offered:
            raise RpcFailure("invalid-value", f"the device has no such {role}")
        return name

    def _get_config(self, datastores: D, request: etree._Element) -> str:
        subtree = request.find(f"{BASE}filter")
        tree = datastores.get(self._read_datastore(request, "source"), self._id)
        # A tree is never changed in place. A client reads the same one again and again, and rendering it is slow.
        selection = b"" if subtree is None else etree.tostring(subtree)
        known, known_selection, text = datastores.last_read
        if known is not tree or known_selection != selection:
            text = self._render(tree, None if subtree is None else list(subtree))
            datastores.last_read = tree, selection, text
        return f"<data>{text}</data>"

    def _edit_config(self, datastores: D, request: etree._Element) -> str:
        target = self._read_datastore(request, "target")
        if target == "running" and "writable-running:1.0" not in self._device.capabilities:
            raise RpcFailure("operation-failed", "running is not writable")
        datastores.check_unlocked(target, self._id)
        operation = request.findtext(f"{BASE}default-operation") or "merge"
        tree = self._edit(datastores.get(target, self._id), request.findall("{*}config/*"), operation)
        if request.findtext(f"{BASE}test-option") != "test-only":
            datastores.put(target, tree, self._id)
        return OK

    def _lock(self, datastores: D, request: etree._Element) -> str:
        target = self._read_datastore(request, "target")
        if self._refuses_lock(target):
            raise RpcFailure("lock-denied", "the lock cannot be granted", info="<session-id>0</session-id>")
        datastores.lock(target, self._id)
        return OK

    def _unlock(self, datastores: D, request: etree._Element) -> str:
        datastores.unlock(self._read_datastore(request, "target"), self._id)
        return OK

    def _commit(self, datastores: D, request: etree._Element) -> str:
        self._require("candidate:1.0")
        persist = request.findtext(f"{BASE}persist")
        persist_id = request.findtext(f"{BASE}persist-id")
        timeout_s = None
        if request.find(f"{BASE}confirmed") is not None:
            self._require("confirmed-commit:1.0")
            timeout_s = int(request.findtext(f"{BASE}confirm-timeout") or 600)
        if persist is not None or persist_id is not None:
            self._require("confirmed-commit:1.1")
        datastores.commit(self._id, persist_id=persist_id, timeout_s=timeout_s, persist=persist)
        return OK

    def _cancel_commit(self, datastores: D, request: etree._Element) -> str:
        self._require("confirmed-commit:1.1")
        datastores.cancel_commit(self._id, request.findtext(f"{BASE}persist-id"))
        return OK

    def _discard_changes(self, datastores: D, _request: etree._Element) -> str:
        self._require("candidate:1.0")
        datastores.discard(self._id)
        return OK

    def _close_session(self, datastores: D, _request: etree._Element) -> str:
        datastores.end_session(self._id)
        return OK
