"""Prepares the network check of one write, waits for the write's turn, and says what the check leaves out."""

from collections.abc import AsyncIterator
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import replace

from gitops_ctl.api.cisco.network_checks import CheckGaps, NetworkChecks
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.ids import sort_names
from gitops_ctl.devices.access.operational.need_routes import ExpectedNeeds
from gitops_ctl.devices.config.reasons import ConfigReason, TransactionReason
from gitops_ctl.devices.config.worker.comparison import DeviceComparison
from gitops_ctl.devices.config.worker.device_access import DeviceAccess
from gitops_ctl.devices.config.worker.model import ConfigBlocked, Readiness, WriteRecord
from gitops_ctl.devices.config.worker.network_check.check import NetworkCheck
from gitops_ctl.devices.config.worker.network_check.gaps import GapList
from gitops_ctl.devices.config.worker.network_check.live_writes import LiveWrite
from gitops_ctl.devices.config.worker.network_check.neighbors import ManagedNeighbors
from gitops_ctl.devices.config.worker.store import ConfigStore
from gitops_ctl.devices.model.routes import WAY_OUT, RouteNeed
from gitops_ctl.devices.yang.secret_mask import SecretMask


class WriteGuard:
    """Surrounds one write or undo with its network check, and with its turn among the other writes.

    Attributes:
        enforced: the check that must pass before the change is confirmed.
        postponed: the check that the mode `report` finishes later.
        read_s: how long the reads of `enforced` took before the change.
    """

    def __init__(self, store: ConfigStore, device: DeviceAccess, record: WriteRecord) -> None:
        self._store = store
        self._device = device
        self._generation = record.generation
        self._clock = device.deps.worker.clock
        self._write = LiveWrite(device.context.key.name, record.group)
        self._gaps = GapList()
        self.enforced: NetworkCheck | None = None
        self.postponed: NetworkCheck | None = None
        self.read_s = 0.0

    @asynccontextmanager
    async def guard_write(self, planned: DeviceComparison, mask: SecretMask) -> AsyncIterator[None]:
        """Wait for the write's turn, and read the network before it. Raises ConfigBlocked if an undo mode cannot."""
        check = self._build_check(planned, mask)
        if check is None or check.settings.mode == "report":
            async with self._take_turn():
                if check is not None:
                    await self._start_postponed(check)
                yield
            return

        if not check.impact.is_harmless:
            check.neighbors = ManagedNeighbors(self._device.deps, self._write, self._gaps)
        check.on_wait = self._show_wait

        # The device's own state tells which other writes are in the way.
        started_s = self._clock.boot_s()
        await self._read_own_state(check)
        async with self._take_turn() as has_waited:
            if has_waited:
                started_s = self._clock.boot_s()
                await self._read_own_state(check)
            await check.read_neighbors()

            self.read_s = self._clock.boot_s() - started_s
            self.enforced = check
            yield

    @asynccontextmanager
    async def guard_undo(self) -> AsyncIterator[None]:
        """Wait for the turn of an undo. It has no check: it would lose what the change that it takes back has added."""
        self._gaps.add("Undo")
        async with self._take_turn():
            yield

    def record_gaps(self) -> None:
        """Put what the check has left out so far into the status, for its next write."""
        store = self._store
        entries = self._gaps.list_entries()
        gaps = CheckGaps(generation=self._generation, entries=entries) if entries else None
        if gaps != store.status.check_gaps:
            store.defer(store.status.model_copy(update={"check_gaps": gaps}))

    def _build_check(self, planned: DeviceComparison, mask: SecretMask) -> NetworkCheck | None:
        """Return the check of a write, or None if there is to be none. Note what the settings leave unchecked."""
        store = self._store
        impact = self._device.driver.assess_impact(planned.changes)
        settings = store.spec.checks or NetworkChecks()
        if store.status.grant and store.status.grant.default_check_mode:
            settings = settings.model_copy(update={"mode": None})
        if self._write.group and settings.mode != "skip":
            # The other end can break what this part of the change leaves alone.
            settings = settings.model_copy(update={"mode": "undo"})
            impact = replace(impact, is_harmless=False)

        self._write.is_harmless = impact.is_harmless and not planned.cli
        self._gaps.hide_secrets = mask.redact_referenced
        if planned.cli:
            self._gaps.add("CliBlocks")

        check = NetworkCheck(settings, impact, store.generation, self._clock, store.status.network_check)
        check.hide_secrets = mask.redact_referenced
        check.gaps = self._gaps
        if not impact.is_harmless:
            self._write.routes = self._choose_routes(settings)
        check.device = self._write.device
        check.routes = self._write.routes
        if not planned.changes or not check.is_needed:
            return None

        if settings.mode == "skip":
            self._gaps.add("ModeSkip")
            return None
        if settings.mode == "report":
            self._gaps.add("ModeReport")
        return check

    def _choose_routes(self, settings: NetworkChecks) -> ExpectedNeeds:
        """Return the routes to expect. The grant lacks them if the model finds nothing that could take one away."""
        grant = self._store.status.grant
        if grant is not None and grant.expected_routes is not None:
            losers = {RouteNeed(item.vrf, item.address): item.may_lose for item in grant.expected_routes}
            return ExpectedNeeds(tuple(losers), losers)
        if settings.outages == "report":  # nothing has asked which losses its preview names
            return ExpectedNeeds()
        return ExpectedNeeds(tuple(self._device.deps.worker.site_needs.list_needs()) or (RouteNeed("", WAY_OUT),))

    async def _start_postponed(self, check: NetworkCheck) -> None:
        """Read the network for a check that only reports. If that fails, the write goes on without it."""
        with self._store.suppress(ConfigBlocked, action="read the network before the write"):
            await self._read_own_state(check)
            self.postponed = check
            return
        self._gaps.add("StateUnreadable", [self._write.device])

    async def _read_own_state(self, check: NetworkCheck) -> None:
        if problem := await self._device.read_state(check.read_before):
            message = f"the network's state is unknown, so a change could not be checked: {problem}"
            raise ConfigBlocked(TransactionReason.NETWORK_UNREADABLE.value, message)

    @asynccontextmanager
    async def _take_turn(self) -> AsyncIterator[bool]:
        """Run the block after the earlier writes that conflict with this one. Yield True if there were any."""
        writes = self._device.deps.writes
        workers = self._device.deps.other_workers
        with writes.track(self._write) as own:
            async with AsyncExitStack() as stack:
                theirs = await stack.enter_async_context(workers.track(self._write)) if workers else []
                await self._wait_for([*own, *theirs])

                writes.start(self._write)
                if workers:
                    await workers.announce_start(self._write)
                yield bool(own or theirs)

    async def _wait_for(self, earlier: list[LiveWrite]) -> None:
        if earlier:
            names = format_list(sort_names(other.device for other in earlier))
            message = f"waiting for the write of {names}, because one of the two could cut the other off"
            self._show(Readiness("Planning", ConfigReason.NEIGHBOR_CHANGING, message))
            await self._device.keeper.close()  # the device may drop an idle session
        for other in earlier:
            await other.ended.wait()

    def _show_wait(self, seconds: int) -> None:
        message = f"waiting {seconds} s to see whether the device keeps its neighbors"
        self._show(Readiness("Verifying", ConfigReason.CHECKING, message))

    def _show(self, readiness: Readiness) -> None:
        self._store.defer(self._store.apply_readiness(self._store.status, readiness))
