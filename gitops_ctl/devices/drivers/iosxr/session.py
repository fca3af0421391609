"""A NETCONF session with IOS-XR. docs/develop/iosxr-behavior.md names the source of each behaviour."""

from collections.abc import Callable, Iterable, Sequence
from copy import deepcopy
from typing import TYPE_CHECKING, Final

from lxml import etree

from gitops_ctl.core.clock import Clock, SystemClock
from gitops_ctl.devices.access.netconf.editor import Datastore
from gitops_ctl.devices.access.netconf.reply import NetconfRefused, RpcError
from gitops_ctl.devices.access.operational.health import HealthEntry, PingTarget, RouteQuery
from gitops_ctl.devices.access.operational.model import DeviceReading
from gitops_ctl.devices.drivers.iosxr.operational.filters import select_offered
from gitops_ctl.devices.drivers.iosxr.operational.inventory import read_inventory
from gitops_ctl.devices.drivers.iosxr.operational.network import read_network
from gitops_ctl.devices.drivers.iosxr.operational.ping import ping_targets
from gitops_ctl.devices.drivers.netconf import NetconfConfigSession

if TYPE_CHECKING:
    from gitops_ctl.devices.access.netconf.client import NetconfSession

_EMPTY_READ_WAITS_S: Final = (0.2, 0.4, 0.8)
_CHANGES: Final = "urn:ietf:params:xml:ns:yang:ietf-netconf-notifications"
_NO_CHANGES: Final = "No configuration changes to commit"
_SECOND_EDIT: Final = "running lacks a part of the commit, and the router takes no second edit before the confirm"


class IosXrSession(NetconfConfigSession):
    """A configuration session with IOS-XR.

    A commit is permanent, and running shows it as it is, so there is neither a device sync nor a save.
    """

    _is_pending = False
    """This session has sent a confirmed commit that has not ended."""
    _is_edited = False
    _was_empty = False
    """The confirmed commit of this session changed nothing, so no timer runs."""

    def __init__(
        self, session: NetconfSession, list_secrets: Callable[[], Iterable[str]] = tuple, clock: Clock | None = None
    ) -> None:
        super().__init__(session, list_secrets)
        self._clock = clock or SystemClock()

    async def read(self, source: Datastore, subtree: etree._Element) -> etree._Element | None:
        """Return what a filter selects, repeating an empty read up to three times. None if it stays empty.

        Each filter asks for the hostname, so an empty reply is wrong. A router can send one just after a commit.
        """
        for wait_s in _EMPTY_READ_WAITS_S:
            if (config := await self._read_offered(source, subtree)) is not None:
                return config
            await self._clock.sleep(wait_s)
        return await self._read_offered(source, subtree)

    async def _read_offered(self, source: Datastore, subtree: etree._Element) -> etree._Element | None:
        """Read once. If the router refuses the filter, read again without the optional modules that it lacks."""
        subtree = deepcopy(subtree)
        for element in subtree.iter():
            element.text = element.text or ""  # some routers are reported to select nothing for `<name/>`
        try:
            return await super().read(source, subtree)
        except NetconfRefused as refusal:
            offered = etree.Element(subtree.tag)
            offered.extend(select_offered(self.session, list(subtree), refusal))
        return await super().read(source, offered)

    async def read_release(self, running: etree._Element | None) -> str:
        return (await read_inventory(self.session)).value.release

    async def read_health(self, routes: Sequence[RouteQuery]) -> DeviceReading[list[HealthEntry]]:
        return await read_network(self.session, routes)

    async def ping(self, targets: Sequence[PingTarget], _clock: Clock) -> DeviceReading[list[HealthEntry]]:
        return await ping_targets(self.session, targets)

    async def edit(self, target: Datastore, element: etree._Element) -> None:
        try:
            await super().edit(target, element)
        except NetconfRefused as refusal:
            if not self._is_pending:
                raise
            # The router is busy with our own commit, so waiting would not help.
            error = RpcError("application", "operation-failed", "error", "", _SECOND_EDIT)
            raise NetconfRefused((error,), subject=self.session.name) from refusal
        self._is_edited = True

    async def discard_changes(self) -> None:
        """Discard the candidate, unless this session's confirmed commit is pending and nothing was edited since.

        The router would refuse the request then.
        """
        if self._is_edited or not self._is_pending:
            await super().discard_changes()
        self._is_edited = False

    async def commit_confirmed(self, timeout_s: int, *, persist_id: str = "", follows: bool = False) -> None:
        try:
            await super().commit_confirmed(timeout_s, persist_id=persist_id, follows=follows and not self._was_empty)
        except NetconfRefused as refusal:
            if self._is_pending or not _is_empty_commit(refusal):
                raise
            self._was_empty = True
        else:
            self._is_pending = True
            self._was_empty = False
        self._is_edited = False

    async def commit(self, *, persist_id: str = "") -> None:
        try:
            if not self._was_empty:
                await super().commit(persist_id=persist_id)
        except NetconfRefused as refusal:
            # A confirm that finds nothing to commit has come after the rollback.
            if persist_id or self._is_pending or not _is_empty_commit(refusal):
                raise
        self._is_pending = self._is_edited = self._was_empty = False

    async def cancel_commit(self, *, persist_id: str = "") -> None:
        self._is_pending = self._was_empty = False
        await super().cancel_commit(persist_id=persist_id)

    async def save_config(self) -> None:
        """Do nothing: a reload starts from the last commit."""

    async def subscribe(self) -> bool:
        """Subscribe to configuration changes. Return False if the router does not offer the notifications of RFC 6470.

        Its own notifications are only alarms.
        """
        return self.session.offers(_CHANGES) and await super().subscribe()


def _is_empty_commit(refusal: NetconfRefused) -> bool:
    return all(error.tag == "operation-failed" and _NO_CHANGES in error.message for error in refusal.errors)
