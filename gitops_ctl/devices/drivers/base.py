"""The protocols that a driver implements to configure devices. `netconf` implements most of them for any NETCONF device.

A session offers single requests, and no `apply`: the transaction must store a record before each request that changes a
device, and a driver that ordered them itself could break that rule.
"""

from collections.abc import Callable, Iterable, Sequence
from contextlib import AbstractAsyncContextManager
from typing import TYPE_CHECKING, Final, Protocol, runtime_checkable

from gitops_ctl.api.cisco.iosxe_config_status import ResendCause
from gitops_ctl.core.canonical import digest_bytes
from gitops_ctl.core.clock import Clock
from gitops_ctl.devices.access.netconf.editor import Datastore
from gitops_ctl.devices.access.netconf.reply import NetconfRefused
from gitops_ctl.devices.access.operational.health import ChangeImpact, HealthEntry, PingTarget, RouteQuery
from gitops_ctl.devices.access.operational.model import DeviceReading, SavedConfiguration
from gitops_ctl.devices.drivers.model import DeviceSyncState, Payload, TransactionMode
from gitops_ctl.devices.drivers.registry import DriverCapability
from gitops_ctl.devices.yang.listing import LinePath, ListedLine
from gitops_ctl.devices.yang.plan.model import Change, ConfigPlan, EditNode, EditStages
from gitops_ctl.devices.yang.plan.ownership import Ownership
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.schema import YangNode
from gitops_ctl.devices.yang.secret_mask import SecretMask
from gitops_ctl.devices.yang.tree import ConfigNode

if TYPE_CHECKING:
    from gitops_ctl.devices.access.netconf.client import NetconfSessionFactory, SshEndpoint


class ConfigSession(Protocol):
    """One login to a device. No method repeats a request that changes something.

    Each raises NetconfRefused if the device refuses, ReplyLost if the request may have taken effect, and another
    GitopsError if it has not.
    """

    @property
    def id(self) -> int:
        """The number by which the device names this session as the holder of a lock."""

    @property
    def mode(self) -> TransactionMode: ...

    @property
    def platform(self) -> str:
        """One of the profile's `platform_names`; empty if it is not known."""

    async def read(self, source: Datastore, subtree: Payload) -> Payload | None:
        """Return what a filter selects, or None if it selects nothing."""

    async def read_release(self, running: Payload | None) -> str:
        """Return the device's software release, or "". `running` was read with a filter of `build_filter`."""

    async def lock(self, target: Datastore) -> None: ...

    async def unlock(self) -> None:
        """Release all locks of this session."""

    async def edit(self, target: Datastore, edit: Payload, /) -> None: ...

    async def commit_confirmed(self, timeout_s: int, *, persist_id: str = "", follows: bool = False) -> None: ...

    async def commit(self, *, persist_id: str = "") -> None: ...

    async def cancel_commit(self, *, persist_id: str = "") -> None: ...

    async def discard_changes(self) -> None: ...

    async def read_sync_state(self) -> DeviceSyncState: ...

    async def start_sync(self) -> None:
        """Make the device copy its running configuration into its NETCONF datastore again, if those are separate."""

    async def save_config(self) -> None:
        """Save the running configuration, so that it survives a reload."""


@runtime_checkable
class CliSession(Protocol):
    """Optional for a session: CLI blocks. Without it, a change that has one is not written."""

    async def send_cli(self, text: str) -> None: ...


@runtime_checkable
class StartupSession(Protocol):
    """Optional for a session: the flag for unsaved changes. Without it, only a device with a history holds a save back."""

    async def read_saved(self) -> DeviceReading[SavedConfiguration]: ...


@runtime_checkable
class KeepaliveSession(Protocol):
    """Optional for a session: a request without effect. Without it, a session that waits may be closed as idle."""

    async def send_keepalive(self) -> None: ...


@runtime_checkable
class SessionKiller(Protocol):
    """A session that can end an earlier session of the same user, which frees its locks."""

    async def kill_own_session(self, session_id: int, *, older_by_s: float) -> bool: ...


@runtime_checkable
class HealthSession(Protocol):
    """Optional for a session: the state of the network. Without it, nothing is written in the check mode `undo`."""

    async def read_health(self, routes: Sequence[RouteQuery]) -> DeviceReading[list[HealthEntry]]:
        """Read all neighbors and interfaces, and those of `routes` that exist. The reading lists what was unreadable.

        Return a `HealthReading` to say also what the configuration asks for. Otherwise no lost neighbor counts as
        removed on purpose.
        """


@runtime_checkable
class PingSession(Protocol):
    """Optional for a session: pings from the device. Without it, a `Ping` in `checks.expect` cannot be checked."""

    async def ping(self, targets: Sequence[PingTarget], clock: Clock) -> DeviceReading[list[HealthEntry]]:
        """Return an entry for each target, which is up if one echo was answered."""


@runtime_checkable
class ChangeSession(Protocol):
    """Optional for a session: notifications of changes. Without it, the history only polls."""

    async def subscribe(self) -> bool:
        """Subscribe to notifications of configuration changes. Returns False if the device offers none.

        After a success, the session serves nothing else.
        """

    async def wait_for_change(self) -> str:
        """Wait until running has changed, and return the user that the device names, if any."""


@runtime_checkable
class CommandLister(Protocol):
    """Optional for a driver: a configuration as commands. Without it, people read the lines of `list_lines`."""

    def build_listing(
        self,
        masked: Payload,
        profile: DeviceProfile,
        *,
        unlike: Payload | None = None,
        defaults: YangNode | None = None,
    ) -> list[ListedLine]:
        """Return every value of a masked configuration.

        Sections that are the same in `unlike` may be left out. Lines that only have a default of `defaults` are.
        """

    def list_implied(self, text: str, lines: str, release: str, platform: str) -> Iterable[LinePath]:
        """Return the default commands that `text` ends with, and that a device has beside its `list_lines`."""

    def digest_listing_rules(self) -> str:
        """Return a text that changes whenever the same configuration could get another listing."""


@runtime_checkable
class ReadMatcher(Protocol):
    """Optional for a driver: a comparison of a filtered read with a whole one. Without it, a write reads twice more."""

    def matches_filtered_read(self, whole: Payload | None, filtered: Payload | None, subtree: Payload) -> bool: ...


@runtime_checkable
class LockoutFinder(Protocol):
    """Optional for a driver: rules for what only people's logins use. Without it, only `has_login` protects them."""

    def may_lock_out(self, change: Change) -> bool:
        """Return False for a change that the rules cannot object to, so that the whole configuration is not read."""

    def list_lockout_risks(
        self, before: ConfigNode, after: ConfigNode, profile: DeviceProfile, address: str
    ) -> list[str]:
        """Return a phrase for each difference that may admit fewer people, while the worker still reaches `address`."""


class ManagementPath(Protocol):
    """The parts of a running configuration through which the worker and administrators reach the device."""

    def is_cut_by(self, change: Change) -> bool: ...

    def is_cut_by_cli(self, text: str) -> bool: ...

    def has_login(self, change: Change) -> bool:
        """Return True if the change alters or removes a login that the worker or an administrator uses."""


class ConfigDriver(Protocol):
    """Reads and writes the configuration of one network operating system. Only `connect` does I/O."""

    @property
    def profile_type(self) -> type[DeviceProfile]:
        """The driver's profile class. Its `Dialect` is what the YANG engine renders and plans with."""

    def connect(
        self,
        client: NetconfSessionFactory,
        endpoint: SshEndpoint,
        list_secrets: Callable[[], Iterable[str]] = tuple,
    ) -> AbstractAsyncContextManager[ConfigSession]:
        """Get a session from the client. The text of the device's errors is redacted of the listed secrets."""

    def is_sync_refusal(self, refusal: NetconfRefused) -> bool:
        """Return True if a request was refused because the device is synchronizing, not for its content."""

    def is_busy_refusal(self, refusal: NetconfRefused) -> bool:
        """Return True if the same request may work later."""

    # Between trees and payloads

    def build_filter(self, desired: ConfigNode, ownership: Ownership, profile: DeviceProfile) -> Payload:
        """Return the read filter for all that is declared in `desired` or listed in `ownership`.

        It must also select something that tells two devices apart, such as the hostname.
        """

    def select_all(self) -> Payload: ...

    def parse(self, running: Payload | None, mask: SecretMask, profile: DeviceProfile) -> ConfigNode:
        """Return the tree of a read. The mask learns the secrets in it."""

    def build_edit(self, edit: EditNode) -> Payload: ...

    def build_redacted(self, tree: ConfigNode) -> Payload:
        """Return a tree as a payload in the form of a read, without its secrets."""

    def format_masked(self, running: Payload, mask: SecretMask, profile: DeviceProfile) -> bytes:
        """Return a whole configuration as text that `decode` reads, with no secret even in an unknown node."""

    def list_lines(self, masked: Payload, profile: DeviceProfile) -> list[str]:
        """Return one line of text for each value of a masked configuration."""

    # Payloads without a schema. What these return is stored, so it must stay the same from version to version.

    def encode(self, payload: Payload) -> bytes: ...

    def decode(self, data: bytes) -> Payload: ...

    def compute_digest(self, payload: Payload | None, key: bytes) -> str:
        """Return a keyed digest that is equal for two reads of the same configuration."""

    def list_differences(self, left: Payload | None, right: Payload | None) -> list[str]:
        """Return the paths at which two reads differ, without keys or values."""

    def drop_unreadable(self, edit: Payload) -> Payload:
        """Return the edit without the values that the device sent as invalid text, which cannot be written back."""

    # What a plan means for a device

    def split_edit(self, edit: EditNode) -> EditStages: ...

    def list_resends(self, plan: ConfigPlan) -> list[tuple[ResendCause, Change]]:
        """Return the unchanged values that the plan's edits send too, each with the cause."""

    def list_unwritable(self, edit: EditNode, profile: DeviceProfile) -> Iterable[str]:
        """Return a message for each part of an edit that the device would accept without any effect."""

    def assess_impact(self, changes: Iterable[Change]) -> ChangeImpact: ...

    def is_login_change(self, change: Change) -> bool:
        """Return True if a change may concern a login. A confirmed commit verifies only the worker's own login."""

    def find_management_path(self, running: Payload | None, address: str, username: str) -> ManagementPath:
        """Find the parts of `running`, the whole configuration, that a login as `username` at `address` needs."""


CONFIG: Final[DriverCapability[ConfigDriver]] = DriverCapability("config")


def is_read_current(driver: ConfigDriver, filtered: Payload | None, subtree: Payload, *, whole: Payload | None) -> bool:
    """Return True if the read `whole` shows that `filtered`, an earlier read of `subtree`, need not be repeated."""
    return isinstance(driver, ReadMatcher) and driver.matches_filtered_read(whole, filtered, subtree)


def digest_payload(driver: ConfigDriver, payload: Payload | None) -> str:
    """Return a digest of the bytes of a read, to recognize the same reply again. It is never empty.

    It has no key, so keep it in memory only. A digest that is stored comes from `ConfigDriver.compute_digest`.
    """
    return digest_bytes(b"" if payload is None else driver.encode(payload))
