"""NETCONF operations that read and change configuration (RFC 6241), and the IOS-XE RPCs that go with them."""

import re
from collections.abc import Callable, Collection, Iterable
from copy import deepcopy
from enum import Enum, auto
from typing import Final, Literal

from lxml import etree

from gitops_ctl.devices.access.netconf.client import (
    NetconfRefused,
    NetconfReply,
    NetconfSession,
    RpcError,
    UnusableResponse,
)
from gitops_ctl.devices.access.netconf.reply import BASE, redact_device_text

Datastore = Literal["running", "candidate"]

CISCO_IA: Final = "http://cisco.com/yang/cisco-ia"
CLI_RPC: Final = "http://cisco.com/ns/yang/Cisco-IOS-XE-cli-rpc"
_SYNC_IN_PROGRESS: Final = re.compile(r"\bsync(s|ing|hroni[sz]\w+)?\b", re.IGNORECASE)
_CLI_TIMEOUT_S: Final = 310.0
"""The device aborts a block after 300 s."""


def has_capability(capabilities: Collection[str], name: str) -> bool:
    """Return True if a hello lists a capability of RFC 6241, such as `candidate:1.0`."""
    return f"urn:ietf:params:netconf:capability:{name}" in capabilities


class SyncState(Enum):
    """Whether IOS-XE has copied the changes of its command line into the datastore (`sync-status` of cisco-ia)."""

    DONE = auto()
    BUSY = auto()
    CANDIDATE_DIRTY = auto()
    """The sync waits until someone commits or discards the candidate."""


def is_sync_refusal(refusal: NetconfRefused) -> bool:
    """Return True if a request was refused because the device is synchronizing, not for its content."""
    return all(_SYNC_IN_PROGRESS.search(error.message) and not error.bad_commands for error in refusal.errors)


def is_busy_refusal(refusal: NetconfRefused) -> bool:
    """Return True if the same request may work later, because a sync, a lock or a lack of resources refused it."""
    tags = ("in-use", "lock-denied", "resource-denied")
    return is_sync_refusal(refusal) or all(error.tag in tags and not error.bad_commands for error in refusal.errors)


class NetconfEditor:
    """Editing operations on one session. Each sends one request and raises the errors of `NetconfSession.call`.

    Configuration is returned verbatim. Error text is redacted of the login's secrets and of `list_secrets()`.
    """

    def __init__(self, session: NetconfSession, list_secrets: Callable[[], Iterable[str]] = tuple) -> None:
        self.session = session
        self._list_secrets = list_secrets
        self._locks: list[Datastore] = []

    async def read(self, source: Datastore, subtree: etree._Element) -> etree._Element | None:
        """Return the element that a subtree filter selects, or None if it selects nothing."""
        request = _build_request("get-config", source=source)
        etree.SubElement(request, f"{BASE}filter", type="subtree").append(deepcopy(subtree))
        reply = await self._call(request, slow=True)
        if not reply.has_data:
            raise UnusableResponse("the reply to a read has no data", subject=self.session.name)
        return next((element for element in reply.data if element.tag == subtree.tag), None)

    async def lock(self, target: Datastore) -> None:
        await self._call(_build_request("lock", target=target))
        self._locks.append(target)

    async def unlock(self) -> None:
        """Release the locks of this session, the last one first."""
        while self._locks:
            await self._call(_build_request("unlock", target=self._locks.pop()))

    async def edit(self, target: Datastore, element: etree._Element) -> None:
        """Merge a subtree into a datastore, atomically if the device supports that."""
        request = _build_request("edit-config", target=target)
        _add_leaf(request, "default-operation", "merge")
        if any(has_capability(self.session.capabilities, f"validate:{version}") for version in ("1.0", "1.1")):
            _add_leaf(request, "test-option", "test-then-set")
        if has_capability(self.session.capabilities, "rollback-on-error:1.0"):
            _add_leaf(request, "error-option", "rollback-on-error")
        etree.SubElement(request, f"{BASE}config").append(deepcopy(element))
        await self._write(request)

    async def validate(self) -> None:
        """Check the candidate against the device's models."""
        await self._call(_build_request("validate", source="candidate"), slow=True)

    async def commit(self, *, persist_id: str = "") -> None:
        """Commit the candidate permanently. This also confirms a pending confirmed commit."""
        request = _build_request("commit")
        _add_leaf(request, "persist-id", persist_id)
        await self._write(request)

    async def commit_confirmed(self, timeout_s: int, *, persist_id: str = "", follows: bool = False) -> None:
        """Commit until the timeout; without `persist_id`, at most until this session ends.

        A commit that `follows` a pending one adds to it and restarts the timer (RFC 6241, 8.4.1).
        """
        request = _build_request("commit")
        etree.SubElement(request, f"{BASE}confirmed")
        _add_leaf(request, "confirm-timeout", str(timeout_s))
        _add_leaf(request, "persist", persist_id)
        _add_leaf(request, "persist-id", persist_id if follows else "")
        await self._write(request)

    async def cancel_commit(self, *, persist_id: str = "") -> None:
        request = _build_request("cancel-commit")
        _add_leaf(request, "persist-id", persist_id)
        await self._write(request)

    async def discard_changes(self) -> None:
        await self._call(_build_request("discard-changes"))

    async def read_sync_state(self) -> SyncState:
        if not self.session.offers(CISCO_IA):
            return SyncState.DONE
        output = await self._call_rpc(_build_rpc(CISCO_IA, "is-syncing"))
        # Releases before 17.15 return only a sentence.
        is_in_progress = output.get("result", "").lower().startswith("sync in progress")
        if output.get("candidate-datastore-dirty") == "true":
            return SyncState.CANDIDATE_DIRTY
        is_busy = is_in_progress or "true" in (output.get("syncing"), output.get("syncs-pending"))
        return SyncState.BUSY if is_busy else SyncState.DONE

    async def start_sync(self) -> None:
        """Make IOS-XE read its running configuration into the datastore again."""
        if self.session.offers(CISCO_IA):
            await self._call_rpc(_build_rpc(CISCO_IA, "sync-from"), self.session.limits.commit_s)

    async def save_config(self) -> None:
        """Copy running to startup. Some releases end a session that does this while it holds a lock."""
        output = await self._call_rpc(_build_rpc(CISCO_IA, "save-config"), self.session.limits.commit_s)
        if _reports_failure(output):
            raise self._build_rejection(output["result"])

    async def send_cli(self, text: str) -> None:
        """Send configuration commands. They bypass the candidate, and a failure keeps the earlier ones."""
        request = _build_rpc(CLI_RPC, "config-ios-cli-rpc")
        etree.SubElement(request, f"{{{CLI_RPC}}}config-clis").text = text
        output = await self._call_rpc(request, _CLI_TIMEOUT_S)
        if output.get("error-string") or output.get("error-code", "0") != "0" or _reports_failure(output):
            line = f"line {output['lineno']}" if "lineno" in output else ""
            parts = (line, output.get("error-string"), output.get("result"))
            raise self._build_rejection(": ".join(part for part in parts if part))

    async def _call(self, request: etree._Element, *, slow: bool = False) -> NetconfReply:
        timeout_s = self.session.limits.commit_s if slow else None
        return await self.session.call(request, timeout_s=timeout_s, secrets=tuple(self._list_secrets()))

    async def _write(self, request: etree._Element) -> None:
        await self.session.call(request, timeout_s=self.session.limits.write_s, secrets=tuple(self._list_secrets()))

    async def _call_rpc(self, request: etree._Element, timeout_s: float | None = None) -> dict[str, str]:
        reply = await self.session.call(request, timeout_s=timeout_s, secrets=tuple(self._list_secrets()))
        return {etree.QName(leaf).localname: (leaf.text or "").strip() for leaf in reply.output}

    def _build_rejection(self, text: str) -> NetconfRefused:
        """Cisco's RPCs report a failure in their output, not as an `rpc-error`."""
        message = redact_device_text(text, (*self.session.login_secrets, *self._list_secrets()))
        error = RpcError("application", "operation-failed", "error", "", message)
        return NetconfRefused((error,), subject=self.session.name)


def _reports_failure(output: dict[str, str]) -> bool:
    """Success is `Save running-config successful` or `RPC request successful`, or a plain `<ok/>`."""
    return "result" in output and "successful" not in output["result"].lower().replace(".", " ").split()


def _build_request(name: str, **datastores: Datastore) -> etree._Element:
    request = etree.Element(f"{BASE}{name}")
    for role, datastore in datastores.items():
        etree.SubElement(etree.SubElement(request, f"{BASE}{role}"), f"{BASE}{datastore}")
    return request


def _build_rpc(namespace: str, name: str) -> etree._Element:
    return etree.fromstring(f'<{name} xmlns="{namespace}"/>')


def _add_leaf(request: etree._Element, name: str, text: str) -> None:
    if text:
        etree.SubElement(request, f"{BASE}{name}").text = text
