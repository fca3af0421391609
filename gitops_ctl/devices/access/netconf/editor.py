"""NETCONF operations that read and change configuration (RFC 6241)."""

from collections.abc import Callable, Collection, Iterable
from copy import deepcopy
from datetime import datetime
from typing import TYPE_CHECKING, Final, Literal, NamedTuple

from lxml import etree

from gitops_ctl.devices.access.netconf.reply import (
    BASE,
    NetconfReply,
    UnusableResponse,
)

if TYPE_CHECKING:
    from gitops_ctl.devices.access.netconf.client import NetconfSession

Datastore = Literal["running", "candidate"]
MONITORING: Final = "urn:ietf:params:xml:ns:yang:ietf-netconf-monitoring"
_CONFIG: Final = f"{BASE}config"
"""Holds the top-level nodes of a filter, a read or an edit, where there are several."""


def has_capability(capabilities: Collection[str], name: str) -> bool:
    """Return True if a hello lists a capability of RFC 6241, such as `candidate:1.0`."""
    return f"urn:ietf:params:netconf:capability:{name}" in capabilities


class _SessionLogin(NamedTuple):
    user: str
    source: str
    time_s: float


def _parse_login(entry: etree._Element) -> _SessionLogin | None:
    """Return who opened a session of the device's list and when, or None if the device does not say."""
    try:
        time = datetime.fromisoformat(entry.findtext("{*}login-time", "").strip())
    except ValueError:
        return None
    user = entry.findtext("{*}username")
    return _SessionLogin(user, entry.findtext("{*}source-host", ""), time.timestamp()) if user else None


class NetconfEditor:
    """Reads, locks, edits and commits configuration in one NETCONF session.

    Its methods raise the errors of `NetconfSession.call`. Configuration is returned verbatim. The login's secrets and
    those from `list_secrets()` are redacted from error text.
    """

    def __init__(self, session: NetconfSession, list_secrets: Callable[[], Iterable[str]] = tuple) -> None:
        self.session = session
        self._list_secrets = list_secrets
        self._locks: list[Datastore] = []

    async def read(self, source: Datastore, subtree: etree._Element) -> etree._Element | None:
        """Read the configuration that a subtree filter selects, and return it, or None if it selects nothing.

        A filter with several top-level nodes has them in a `config` element, and so does its result.
        """
        request = _build_request("get-config", source=source)
        if roots := _copy_roots(subtree):
            etree.SubElement(request, f"{BASE}filter", type="subtree").extend(roots)
        reply = await self._call(request, self.session.limits.read_s)
        if not reply.has_data:
            raise UnusableResponse("the reply to a read has no data", subject=self.session.name)
        if subtree.tag == _CONFIG and reply.data:
            config = etree.Element(_CONFIG)
            config.extend(reply.data)
            return config
        return next((element for element in reply.data if element.tag == subtree.tag), None)

    async def send_keepalive(self) -> None:
        """Read with an empty filter, which selects nothing. A device's idle timer counts requests, not SSH keepalives."""
        request = _build_request("get-config", source="running")
        etree.SubElement(request, f"{BASE}filter", type="subtree")
        await self._call(request, self.session.limits.read_s)

    async def lock(self, target: Datastore) -> None:
        await self._call(_build_request("lock", target=target))
        self._locks.append(target)

    async def unlock(self) -> None:
        """Release the datastore locks that this editor took, the last one first."""
        while self._locks:
            await self._call(_build_request("unlock", target=self._locks.pop()))

    async def kill_own_session(self, session_id: int, *, older_by_s: float) -> bool:
        """End another session that has the user and the source of this one (RFC 6022). Return True if so.

        It must have logged in at least `older_by_s` before this one, because a device reuses IDs after a reload.
        """
        subtree = etree.fromstring(f'<netconf-state xmlns="{MONITORING}"><sessions/></netconf-state>')
        logins = {
            entry.findtext("{*}session-id", "").strip(): _parse_login(entry)
            for root in (await self.session.get(subtree)).data
            for entry in root.iterfind("{*}sessions/{*}session")
        }
        own = logins.get(str(self.session.id))
        other = logins.get(str(session_id))
        if own is None or other is None or (own.user, own.source) != (other.user, other.source):
            return False
        # Both times are from the device's clock, which need not be right.
        if own.time_s - other.time_s < older_by_s:
            return False

        request = _build_request("kill-session")
        _add_leaf(request, "session-id", str(session_id))
        await self._call(request)
        return True

    async def edit(self, target: Datastore, element: etree._Element) -> None:
        """Merge a subtree into a datastore, atomically if the device supports that."""
        request = _build_request("edit-config", target=target)
        _add_leaf(request, "default-operation", "merge")
        if any(has_capability(self.session.capabilities, f"validate:{version}") for version in ("1.0", "1.1")):
            _add_leaf(request, "test-option", "test-then-set")
        if has_capability(self.session.capabilities, "rollback-on-error:1.0"):
            _add_leaf(request, "error-option", "rollback-on-error")
        etree.SubElement(request, _CONFIG).extend(_copy_roots(element))
        await self._write(request)

    async def validate(self) -> None:
        """Check the candidate against the device's models."""
        await self._call(_build_request("validate", source="candidate"), self.session.limits.commit_s)

    async def commit(self, *, persist_id: str = "") -> None:
        """Commit the candidate permanently. This also confirms a pending confirmed commit."""
        request = _build_request("commit")
        _add_leaf(request, "persist-id", persist_id)
        await self._write(request)

    async def commit_confirmed(self, timeout_s: int, *, persist_id: str = "", follows: bool = False) -> None:
        """Send a confirmed commit, which the device rolls back unless it is confirmed within `timeout_s`.

        Without `persist_id`, it is also rolled back when this session ends. A commit that `follows` a pending one adds
        to it and restarts the timer (RFC 6241, 8.4.1).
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

    async def _call(self, request: etree._Element, timeout_s: float | None = None) -> NetconfReply:
        return await self.session.call(request, timeout_s=timeout_s, secrets=tuple(self._list_secrets()))

    async def _write(self, request: etree._Element) -> None:
        await self.session.call(request, timeout_s=self.session.limits.write_s, secrets=tuple(self._list_secrets()))


def _copy_roots(element: etree._Element) -> list[etree._Element]:
    return [deepcopy(root) for root in (element if element.tag == _CONFIG else (element,))]


def _build_request(name: str, **datastores: Datastore) -> etree._Element:
    request = etree.Element(f"{BASE}{name}")
    for role, datastore in datastores.items():
        etree.SubElement(etree.SubElement(request, f"{BASE}{role}"), f"{BASE}{datastore}")
    return request


def _add_leaf(request: etree._Element, name: str, text: str) -> None:
    if text:
        etree.SubElement(request, f"{BASE}{name}").text = text
