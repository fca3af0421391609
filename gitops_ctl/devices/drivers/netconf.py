"""The base configuration driver, for a device that follows NETCONF and its YANG models exactly."""

import re
from abc import ABC, abstractmethod
from collections.abc import AsyncIterator, Callable, Collection, Iterable
from contextlib import asynccontextmanager
from typing import TYPE_CHECKING, Final

from lxml import etree

from gitops_ctl.api.cisco.iosxe_config_status import ResendCause
from gitops_ctl.devices.access.netconf.editor import NetconfEditor, has_capability
from gitops_ctl.devices.access.netconf.reply import NetconfRefused, RpcError
from gitops_ctl.devices.access.netconf.unreadable import drop_unreadable
from gitops_ctl.devices.access.operational.health import ChangeImpact
from gitops_ctl.devices.drivers.base import ManagementPath
from gitops_ctl.devices.drivers.model import DeviceSyncState, TransactionMode
from gitops_ctl.devices.yang.encoding.compare import compute_digest, list_differences, list_lines
from gitops_ctl.devices.yang.encoding.edit import build_edit_xml, build_subtree_filter
from gitops_ctl.devices.yang.encoding.filtered_reads import matches_filtered_read
from gitops_ctl.devices.yang.encoding.masking import format_masked
from gitops_ctl.devices.yang.encoding.tree import build_xml, parse_tree
from gitops_ctl.devices.yang.plan.model import Change, ConfigPlan, EditNode, EditStages
from gitops_ctl.devices.yang.plan.ownership import Ownership
from gitops_ctl.devices.yang.plan.resends import ResendLister
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.secret_mask import SecretMask
from gitops_ctl.devices.yang.tree import ConfigNode

if TYPE_CHECKING:
    from gitops_ctl.devices.access.netconf.client import NetconfSessionFactory, SshEndpoint

_NOTIFICATIONS: Final = "urn:ietf:params:xml:ns:netconf:notification:1.0"
_CONFIG_CHANGE: Final = "{urn:ietf:params:xml:ns:yang:ietf-netconf-notifications}netconf-config-change"
_BUSY_TAGS: Final = ("in-use", "lock-denied", "resource-denied")
_LOCK_FAILURE: Final = re.compile(
    r"\b(?:data ?store|database)\b.{0,40}\b(?:lock|locked|busy)\b|\b(?:acquire|obtain|get)\b.{0,40}\block\b",
    re.IGNORECASE,
)
"""Under a tag such as `invalid-value`, only the text shows a lock: see `TransientErrors` in
https://github.com/netascode/go-restconf/blob/main/client.go"""


def select_mode(capabilities: Collection[str]) -> TransactionMode:
    """Return the safest transaction mode that a device's NETCONF capabilities allow.

    A candidate is preferred to a writable running datastore. Catalyst switches offer both, and no rollback timer.
    """
    if not has_capability(capabilities, "candidate:1.0"):
        return (
            TransactionMode.WRITABLE_RUNNING
            if has_capability(capabilities, "writable-running:1.0")
            else TransactionMode.READ_ONLY
        )
    if has_capability(capabilities, "confirmed-commit:1.1"):
        return TransactionMode.CONFIRMED_COMMIT
    if has_capability(capabilities, "confirmed-commit:1.0"):
        return TransactionMode.SESSION_BOUND_COMMIT
    return TransactionMode.CANDIDATE_WITHOUT_TIMER


def _is_in_use(error: RpcError) -> bool:
    """Return True if an error says that the datastore is locked or busy.

    Its text counts only if the error names nothing in the change, because the text may quote a description.
    """
    is_described = not error.path and _LOCK_FAILURE.search(error.message) is not None
    return not error.bad_commands and (error.tag in _BUSY_TAGS or is_described)


class NetconfConfigSession(NetconfEditor, ABC):
    """The base of a `ConfigSession` over NETCONF. By default, it assumes a datastore that never lags behind the CLI."""

    @property
    def id(self) -> int:
        return self.session.id

    @property
    def mode(self) -> TransactionMode:
        return select_mode(self.session.capabilities)

    @property
    def platform(self) -> str:
        return ""

    @property
    def has_sync(self) -> bool:
        """True if `read_sync_state` and `start_sync` reach the device."""
        return False

    async def read_sync_state(self) -> DeviceSyncState:
        return DeviceSyncState.DONE

    async def start_sync(self) -> None:
        """Do nothing: the command line of such a device writes to the datastore itself."""

    async def subscribe(self) -> bool:
        """Subscribe to the default notification stream of RFC 5277, or return False if the device does not offer it.

        Some servers mishandle a filter, so none is sent.
        """
        if is_offered := has_capability(self.session.capabilities, "notification:1.0"):
            await self.session.call(etree.fromstring(f'<create-subscription xmlns="{_NOTIFICATIONS}"/>'))
        return is_offered

    async def wait_for_change(self) -> str:
        """Wait for a `netconf-config-change` of the running datastore (RFC 6470), and return its username, or "".

        libnetconf 0.9 leaves out `changed-by` around the user.
        """
        while True:
            change = (await self.session.receive_notification()).find(_CONFIG_CHANGE)
            if change is not None and change.findtext("{*}datastore", "running").strip() == "running":
                return change.findtext(".//{*}username") or ""

    @abstractmethod
    async def read_release(self, running: etree._Element | None) -> str: ...

    @abstractmethod
    async def save_config(self) -> None: ...


class NetconfDriver(ABC):
    """A `ConfigDriver` whose payloads are XML. A subclass must supply the rules that protect management access."""

    profile_type: type[DeviceProfile]
    session_type: type[NetconfConfigSession]

    @asynccontextmanager
    async def connect(
        self,
        client: NetconfSessionFactory,
        endpoint: SshEndpoint,
        list_secrets: Callable[[], Iterable[str]] = tuple,
    ) -> AsyncIterator[NetconfConfigSession]:
        async with client.session(endpoint) as session:
            yield self.session_type(session, list_secrets)

    def is_sync_refusal(self, refusal: NetconfRefused) -> bool:
        return False

    def is_busy_refusal(self, refusal: NetconfRefused) -> bool:
        return all(map(_is_in_use, refusal.errors)) or self.is_sync_refusal(refusal)

    def build_filter(self, desired: ConfigNode, ownership: Ownership, profile: DeviceProfile) -> etree._Element:
        return build_subtree_filter(desired, ownership)

    def select_all(self) -> etree._Element:
        return etree.Element(self.profile_type().schema.tag)

    def parse(self, running: etree._Element | None, mask: SecretMask, profile: DeviceProfile) -> ConfigNode:
        return parse_tree(running, profile.schema, mask)

    def build_edit(self, edit: EditNode) -> etree._Element:
        return build_edit_xml(edit)

    def build_redacted(self, tree: ConfigNode) -> etree._Element:
        return build_xml(tree)

    def format_masked(self, running: etree._Element, mask: SecretMask, profile: DeviceProfile) -> bytes:
        return format_masked(running, profile.schema, mask)

    def list_lines(self, masked: etree._Element, profile: DeviceProfile) -> list[str]:
        return list(list_lines(masked, profile.schema))

    def encode(self, payload: etree._Element) -> bytes:
        return etree.tostring(payload)

    def decode(self, data: bytes) -> etree._Element:
        return etree.fromstring(data, etree.XMLParser(huge_tree=True))

    def matches_filtered_read(
        self, whole: etree._Element | None, filtered: etree._Element | None, subtree: etree._Element
    ) -> bool:
        return matches_filtered_read(whole, filtered, subtree)

    compute_digest = staticmethod(compute_digest)
    list_differences = staticmethod(list_differences)
    drop_unreadable = staticmethod(drop_unreadable)

    def split_edit(self, edit: EditNode) -> EditStages:
        return EditStages(edit)

    def list_resends(self, plan: ConfigPlan) -> list[tuple[ResendCause, Change]]:
        return ResendLister(plan).list_resends()

    def list_unwritable(self, edit: EditNode, profile: DeviceProfile) -> Iterable[str]:
        return ()

    def assess_impact(self, changes: Iterable[Change]) -> ChangeImpact:
        return ChangeImpact()

    @abstractmethod
    def is_login_change(self, change: Change) -> bool: ...

    @abstractmethod
    def find_management_path(self, running: etree._Element | None, address: str, username: str) -> ManagementPath: ...
