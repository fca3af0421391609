"""The device of a selftest: how to reach it, and what is known of it so far."""

import secrets
from collections.abc import AsyncIterator
from contextlib import AbstractAsyncContextManager, AsyncExitStack, asynccontextmanager
from typing import Final

import structlog

from gitops_ctl.core.clock import Clock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import GitopsError, Unavailable
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.progress import ProgressDisplay, stderr_progress
from gitops_ctl.devices.access.netconf.client import NetconfClient, NetconfSession, SshEndpoint
from gitops_ctl.devices.access.netconf.reply import LoginUnanswered, NetconfRefused, SubsystemRejected
from gitops_ctl.devices.access.suppression import log_and_suppress
from gitops_ctl.devices.config.driver import load_driver
from gitops_ctl.devices.drivers.base import ConfigDriver, ConfigSession
from gitops_ctl.devices.drivers.model import Payload, TransactionMode
from gitops_ctl.devices.selftest.model import CONNECTIONS, SelftestReport, SelftestVerdict
from gitops_ctl.devices.yang.plan.diff import compute_plan
from gitops_ctl.devices.yang.plan.model import ConfigPlan
from gitops_ctl.devices.yang.plan.ownership import Ownership
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.secret_mask import SecretMask
from gitops_ctl.devices.yang.tables.engine import render_configuration
from gitops_ctl.devices.yang.tree import ConfigNode, DesiredConfig

log = structlog.get_logger(__name__)

_CONNECT_WAITS_S: Final = (2.0, 4.0)


class DeviceUnderTest:
    """The device of a selftest: it opens the sessions, and holds the report and what the read checks have learned."""

    def __init__(self, client: NetconfClient, endpoint: SshEndpoint, *, clock: Clock) -> None:
        self.client = client
        self.endpoint = endpoint
        self.clock = clock
        self.progress: ProgressDisplay = stderr_progress()
        self.report = SelftestReport(endpoint.name)
        self.mask = SecretMask(secrets.token_bytes(32))
        self.mode = TransactionMode.READ_ONLY
        self.has_sync = False
        self.running: Payload | None = None
        self.interface_names: tuple[str, ...] = ()
        self._repeated_connections = 0
        self._rejection: GitopsError | None = None

    @property
    def driver(self) -> ConfigDriver:
        return load_driver(self.report.driver)

    @property
    def profile(self) -> DeviceProfile:
        return self.driver.profile_type(self.report.release, self.report.platform)

    @asynccontextmanager
    async def session(self, endpoint: SshEndpoint) -> AsyncIterator[NetconfSession]:
        """Open a NETCONF session, with up to two more tries if the device is unreachable, and report those tries.

        A rejected login is never repeated. An error while closing the session is only logged.
        """
        is_finished = False
        try:
            async with AsyncExitStack() as stack:
                yield await self._open(stack, endpoint)
                is_finished = True
        except GitopsError as error:
            if not is_finished:
                raise
            log.debug("the session did not close in good order", device=endpoint.name, error=error.message)

    async def _open(self, stack: AsyncExitStack, endpoint: SshEndpoint) -> NetconfSession:
        if self._rejection is not None:
            raise self._rejection  # AAA servers lock an account after a few failures
        waits_s = list(_CONNECT_WAITS_S)
        failure = ""
        while True:
            try:
                session = await stack.enter_async_context(self.client.session(endpoint))
                break
            except Unavailable as error:
                if not waits_s or isinstance(error, SubsystemRejected | LoginUnanswered):
                    raise
                failure = error.message
            except GitopsError as error:
                self._rejection = error if error.code is ErrorCode.DEVICE_CREDENTIAL_REFUSED else None
                raise
            await self.clock.sleep(waits_s.pop(0))
        self._repeated_connections += bool(failure)
        if failure:
            seen = f"{self._repeated_connections} worked only at a later try: {failure}"
            self.report.add(CONNECTIONS, SelftestVerdict.DIFFERS, seen)
        elif not self._repeated_connections:
            self.report.add(CONNECTIONS, SelftestVerdict.HOLDS)
        return session

    def connect(self) -> AbstractAsyncContextManager[ConfigSession]:
        """Return a context manager that opens a configuration session with the device, through its driver."""
        return self.driver.connect(self, self.endpoint, lambda: self.mask.values)

    def allow_refusal(self, action: str) -> log_and_suppress:
        """Return a context manager that logs and suppresses NetconfRefused. A later read shows the outcome."""
        return log_and_suppress(NetconfRefused, action=action, device=self.endpoint.name)

    async def read_all(self, session: ConfigSession) -> Payload | None:
        return await session.read("running", self.driver.select_all())

    def parse(self, payload: Payload | None) -> ConfigNode:
        return self.driver.parse(payload, self.mask, self.profile)

    def render(self, data: JsonObject) -> DesiredConfig:
        return render_configuration(data, self.profile, mask=self.mask)

    def build_filter(self, desired: DesiredConfig) -> Payload:
        """Return the filter with which the worker reads what some data declares."""
        return self.driver.build_filter(desired, Ownership(), self.profile)

    def plan(self, desired: DesiredConfig, payload: Payload | None) -> ConfigPlan:
        """Plan the changes from the configuration `payload` to `desired`, as if nothing were owned yet."""
        return compute_plan(desired, self.parse(payload), Ownership())
