"""Find the device of an IOSXEConfig, check that it may be contacted, and read from it."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from contextlib import asynccontextmanager, contextmanager
from dataclasses import dataclass, field
from functools import partial
from typing import Final

import structlog

from gitops_ctl.core.errors import Forbidden, GitopsError, TransientError
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.access.chassis import require_chassis
from gitops_ctl.devices.access.netconf.client import NetconfRefused, NetconfSessionFactory, SshEndpoint
from gitops_ctl.devices.access.netconf.device_sessions import GuestInterrupted
from gitops_ctl.devices.access.netconf.kept_session import SessionKeeper
from gitops_ctl.devices.access.operational.model import DeviceReading
from gitops_ctl.devices.access.suppression import log_and_suppress
from gitops_ctl.devices.config.reasons import ConfigReason, TransactionReason
from gitops_ctl.devices.config.worker.dependencies import ConfigWorkerDependencies
from gitops_ctl.devices.config.worker.lockouts import ManagementRead
from gitops_ctl.devices.config.worker.model import CLUSTER_RETRY_S, LOGIN_RETRY_S, ConfigBlocked
from gitops_ctl.devices.config.worker.transaction.model import RunningConfig
from gitops_ctl.devices.config.worker.transaction.retries import Retries
from gitops_ctl.devices.config.worker.transaction.run import read_running
from gitops_ctl.devices.drivers.base import CONFIG, ConfigDriver, ConfigSession, digest_payload
from gitops_ctl.devices.drivers.model import Payload
from gitops_ctl.devices.drivers.operations import STATE, require_capability
from gitops_ctl.devices.drivers.registry import find_driver
from gitops_ctl.devices.model.device import Device
from gitops_ctl.devices.model.identity import canonical_identity
from gitops_ctl.devices.worker.device_context import DeviceContext

log = structlog.get_logger(__name__)


RECHECK_S: Final = 1800.0
_STATE_RETRY_S: Final = 10.0


@dataclass(slots=True)
class ChassisCheck:
    """Remembers that a device's serial number was verified, so that it need not be read at every check.

    The result holds for `RECHECK_S`, while the endpoint, the declared identity and the running configuration (which has
    the hostname) stay the same. The caller ends it earlier with `forget`, for example after a failed contact.
    """

    _seen: tuple[SshEndpoint, str, str] | None = field(default=None, repr=False)
    _expires_s: float = 0.0

    def holds(self, endpoint: SshEndpoint, identity: str, digest: str, now_s: float) -> bool:
        if self._seen == (endpoint, identity, ""):
            self._seen = endpoint, identity, digest
        return self._seen == (endpoint, identity, digest) and now_s < self._expires_s

    def note_write(self) -> None:
        """Keep the verification valid for whatever configuration the next read shows, which our own write changes."""
        self._seen = self._seen and (*self._seen[:2], "")

    def record(self, endpoint: SshEndpoint, identity: str, digest: str, now_s: float) -> None:
        self._seen = (endpoint, identity, digest)
        self._expires_s = now_s + RECHECK_S

    def forget(self) -> None:
        self._seen = None


@dataclass(slots=True)
class DeviceAccess:
    """Reads from one device for the length of `access_device`, and verifies that it is the declared chassis."""

    deps: ConfigWorkerDependencies
    driver: ConfigDriver
    context: DeviceContext
    endpoint: SshEndpoint
    physical_identity: str
    driver_name: str
    keeper: SessionKeeper
    _is_verified: bool = False
    _is_routine: bool = False

    @contextmanager
    def read_routinely(self) -> Iterator[None]:
        """In the block, read the configuration in the session of the history if that can be lent."""
        self._is_routine = True
        try:
            yield
        finally:
            self._is_routine = False
            self._is_verified = False  # a write verifies the chassis that its own login reaches

    async def read_held[T](self, read: Callable[[ConfigSession], Awaitable[T]]) -> T | None:
        """Run `read` in the session of the history. Return None if that cannot be lent, or fails."""
        return await self.deps.netconf.held.read(self.endpoint, partial(self._run_in_session, read))

    async def _send_read[T](self, send: Callable[[NetconfSessionFactory], Awaitable[T]]) -> T:
        result = await self.deps.netconf.held.read(self.endpoint, send) if self._is_routine else None
        return await self.keeper.read(send) if result is None else result

    async def read(self, subtree: Payload) -> RunningConfig:
        """Read a part of the running configuration; raises ConfigBlocked."""
        async with self._report_errors():
            return await self._send_read(lambda client: read_running(self.driver, client, self.endpoint, subtree))

    async def read_state[T](self, read: Callable[[ConfigSession], Awaitable[T]]) -> T:
        """Run `read` in a session with the device, and return its result; raises ConfigBlocked.

        After a transient error, it is retried for up to ten seconds, so it must not change the running configuration.
        The check of a neighbor would otherwise have only one chance.
        """
        return await self._retry(partial(self.keeper.read, partial(self._run_in_session, read)), self._plan_retries())

    async def read_as_neighbor[T](
        self, read: Callable[[ConfigSession], Awaitable[T]], *, is_urgent: bool, limit_s: float | None = None
    ) -> T:
        """Like `read_state`, but in a new session and without the device's lock, for the check of another device.

        `limit_s` counts from the read's turn. The wait for other readers says nothing about the device.
        """
        retries = self._plan_retries()
        deadline = asyncio.timeout(None)

        def note_turn(waited_s: float) -> None:
            retries.until_s += waited_s
            if limit_s is not None and deadline.when() is None:
                deadline.reschedule(asyncio.get_running_loop().time() + limit_s)

        guest = self.deps.netconf.for_guests(is_urgent=is_urgent, is_check=True, on_turn=note_turn)

        async def read_to_end() -> T:
            # Without its state from before the change, the neighbor would be left out of the check.
            while True:
                with log_and_suppress(GuestInterrupted, action="read a neighbor", device=self.endpoint.name):
                    return await self._run_in_session(read, guest)
                retries.until_s = self.deps.worker.clock.boot_s() + _STATE_RETRY_S

        try:
            async with deadline:
                return await self._retry(read_to_end, retries)
        except TimeoutError:
            raise ConfigBlocked(TransactionReason.UNREACHABLE.value, "timed out") from None

    async def _run_in_session[T](
        self, read: Callable[[ConfigSession], Awaitable[T]], client: NetconfSessionFactory
    ) -> T:
        async with self.driver.connect(client, self.endpoint) as session:
            return await read(session)

    def _plan_retries(self) -> Retries:
        def note_retry(cause: str) -> None:
            log.info("trying again", device=self.endpoint.name, action="read the state", cause=cause)

        clock = self.deps.worker.clock
        return Retries(clock, clock.boot_s() + _STATE_RETRY_S, note_retry)

    async def _retry[T](self, read: Callable[[], Awaitable[T]], retries: Retries) -> T:
        async with self._report_errors():
            while True:
                try:
                    return await read()
                except TransientError as error:
                    if not await retries.wait(error):
                        raise

    async def read_management(self) -> ManagementRead:
        """Return the configuration, and its parts that the worker needs to reach the device; raises ConfigBlocked.

        It reads the whole configuration, because a reference can lead anywhere. It also reloads the device's
        credentials: it precedes each change of a login, whose next password may have been stored a moment ago.
        """
        running = await self.read(self.driver.select_all())
        loaded = self.context.credentials
        credentials, _ = await self.context.reload_or_keep()
        if loaded and loaded.endpoint == self.endpoint and credentials.device_version == loaded.device_version:
            self.endpoint = credentials.endpoint or self.endpoint
        endpoint = self.endpoint
        find = self.driver.find_management_path
        path = await asyncio.to_thread(find, running.payload, endpoint.address, endpoint.login.username)
        return ManagementRead(path, running.payload, endpoint.address)

    async def identify(self, observation: RunningConfig, check: ChassisCheck) -> None:
        """Verify the chassis serial number after a read, unless `check` holds a valid result; raises ConfigBlocked.

        A device without `physicalIdentity` is not verified, and can only be read.
        """
        digest = digest_payload(self.driver, observation.payload)
        seen = self.endpoint, self.physical_identity, digest, self.deps.worker.clock.boot_s()
        if self.physical_identity and not check.holds(*seen):
            await self.verify_chassis()
            check.record(*seen)

    async def verify_chassis(self) -> None:
        """Raise ConfigBlocked if no serial number is declared, or if the device shows only other ones.

        A stack shows one per member. A device without a hardware inventory is identified by its pinned host key alone.
        After one success, later calls do nothing.
        """
        if self._is_verified:
            return
        if not self.physical_identity:
            message = f"set spec.physicalIdentity of CiscoDevice {self.endpoint.name} to the chassis serial number"
            raise ConfigBlocked(ConfigReason.PHYSICAL_IDENTITY_INVALID, message, retry_s=CLUSTER_RETRY_S)
        async with self._report_errors():
            serial = await self._send_read(self._read_serial)
            if serial.value:
                require_chassis(serial, expected=canonical_identity(self.physical_identity), subject=self.endpoint.name)
        self._is_verified = True

    async def _read_serial(self, client: NetconfSessionFactory) -> DeviceReading[str]:
        async with client.session(self.endpoint) as session:
            state = require_capability(self.driver_name, STATE)
            return await state.read_chassis_serial(session, self.physical_identity)

    @asynccontextmanager
    async def _report_errors(self) -> AsyncIterator[None]:
        try:
            yield
        except GitopsError as error:
            self.deps.worker.count_result("config", False)
            if isinstance(error, NetconfRefused) and self.driver.is_busy_refusal(error):
                raise ConfigBlocked(TransactionReason.SYNCING.value, error.message) from None
            if isinstance(error, TransientError):
                raise ConfigBlocked(TransactionReason.UNREACHABLE.value, error.message) from None
            raise ConfigBlocked(error.reason, error.message, retry_s=LOGIN_RETRY_S) from None


@asynccontextmanager
async def access_device(
    deps: ConfigWorkerDependencies, key: NamespacedName, *, driver_name: str = ""
) -> AsyncIterator[DeviceAccess]:
    """Yield a `DeviceAccess` for a CiscoDevice of this worker, with its driver and its credentials.

    Wait until nothing else in this worker talks to the device, and keep it so for the block. With a `driver_name`, the
    device must have that driver.

    Raises:
        ConfigBlocked: the device is gone, has an unsuitable driver or no usable credentials, or is being upgraded.
    """
    if (context := deps.devices.find_context(key)) is None:
        raise _build_missing_error(key)
    async with context.lock, SessionKeeper(deps.netconf) as keeper:
        device = _require_device(context)
        if device.session is not None and device.session.phase != "Settled":
            message = f"software upgrade {device.session.operation.name} holds the device"
            raise ConfigBlocked(
                ConfigReason.UPGRADE_IN_PROGRESS, message, phase="LeaseBlocked", retry_s=CLUSTER_RETRY_S
            )
        yield await _build_access(deps, context, device, keeper, driver_name=driver_name)


@asynccontextmanager
async def access_neighbor(deps: ConfigWorkerDependencies, key: NamespacedName) -> AsyncIterator[DeviceAccess]:
    """Yield a `DeviceAccess` for reading a CiscoDevice of any worker, without its lock.

    Raises:
        ConfigBlocked: the device is gone, or has an unsuitable driver or no usable credentials.
    """
    if (context := deps.devices.find_any_context(key)) is None:
        raise _build_missing_error(key)
    if not deps.worker.share.has(key.name):
        # Only its own worker follows its Secrets, and an outdated password would count as a failed login.
        with log_and_suppress(GitopsError, action="read the stored login", device=key.name):
            await context.reload_credentials()

    async with SessionKeeper(deps.netconf) as keeper:
        yield await _build_access(deps, context, _require_device(context), keeper, driver_name="")


def _require_device(context: DeviceContext) -> Device:
    device = context.device
    if device is None or device.deleting or device.retired is not None:
        raise _build_missing_error(context.key)
    return device


def _build_missing_error(key: NamespacedName) -> ConfigBlocked:
    message = f"CiscoDevice {key} does not exist, or is retired or released"
    return ConfigBlocked(ConfigReason.DEVICE_NOT_FOUND, message, retry_s=CLUSTER_RETRY_S)


async def _build_access(
    deps: ConfigWorkerDependencies, context: DeviceContext, device: Device, keeper: SessionKeeper, *, driver_name: str
) -> DeviceAccess:
    endpoint = await _load_endpoint(context, (device.uid, device.generation))
    driver = find_driver(device.driver)
    if driver is None or not driver.config_kind or driver_name not in ("", device.driver.upper()):
        what = f"data for the driver {driver_name}" if driver_name else "gitops-ctl"
        message = f"{what} cannot configure CiscoDevice {context.key}, whose driver is {device.driver or 'none'}"
        raise ConfigBlocked(ConfigReason.CREDENTIALS_UNUSABLE, message, retry_s=CLUSTER_RETRY_S)
    return DeviceAccess(deps, driver.load(CONFIG), context, endpoint, device.physical_identity, device.driver, keeper)


async def _load_endpoint(context: DeviceContext, device_version: tuple[str, int]) -> SshEndpoint:
    """Return the address and the login for this UID and generation of the CiscoDevice; raises ConfigBlocked."""
    credentials = context.credentials
    if credentials is None or credentials.device_version != device_version:
        try:
            credentials = await context.reload_credentials()
        except Forbidden:
            message = "its stored login cannot be read yet; the manager gives access shortly after the commit"
            raise ConfigBlocked(ConfigReason.SECRET_FORBIDDEN, message, retry_s=CLUSTER_RETRY_S) from None
        except GitopsError as error:
            raise ConfigBlocked(ConfigReason.CREDENTIALS_UNUSABLE, error.message, retry_s=CLUSTER_RETRY_S) from None
    if credentials.endpoint is None:
        raise ConfigBlocked(ConfigReason.CREDENTIALS_UNUSABLE, credentials.problem, retry_s=CLUSTER_RETRY_S)
    return credentials.endpoint
