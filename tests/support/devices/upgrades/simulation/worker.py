"""The network worker of a simulated rollout: the real executor and reporter, with fake switches."""

import asyncio
import atexit
import shutil
import tempfile
from collections.abc import AsyncIterator, Mapping
from contextlib import asynccontextmanager
from functools import cache, partial
from pathlib import Path
from types import SimpleNamespace
from typing import TYPE_CHECKING, Any, Final
from unittest.mock import AsyncMock

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.access.gnoi.install_stream import ImageContent, InstallLimits, InstallParameters
from gitops_ctl.devices.access.gnoi.target import GnoiTarget
from gitops_ctl.devices.access.images.download import ImageDownload
from gitops_ctl.devices.access.images.spool import ImageSpool
from gitops_ctl.devices.access.journal.records import ClaimKey, JournalClaim, JournalStep
from gitops_ctl.devices.access.journal.store import ClaimJournal, JournalDisk
from gitops_ctl.devices.access.netconf.device_sessions import DeviceSessions
from gitops_ctl.devices.model.worker_revision import DeviceSecrets
from gitops_ctl.devices.upgrades.worker.executor import UpgradeExecutor
from gitops_ctl.devices.worker.credentials import DeviceCredentials
from gitops_ctl.devices.worker.device_context import DeviceContext, NetworkWorkerDependencies
from gitops_ctl.devices.worker.identity import WorkerIdentity
from gitops_ctl.devices.worker.network.maintenance import release_if_orphaned
from gitops_ctl.devices.worker.network.report import WorkerReporter
from gitops_ctl.devices.worker.network.rollout_requests import CachedRollouts
from gitops_ctl.devices.worker.secret_reader import SecretReader
from gitops_ctl.lab.simulators.gnoi.package import Package, write_package
from tests.doubles.gnoi import DirectGnoi
from tests.doubles.netconf import DirectNetconf, DirectShell
from tests.support.devices.upgrades.admission_harness import DEVICES, ROLLOUTS
from tests.support.devices.upgrades.planning import NAMESPACE, REVISION
from tests.support.devices.upgrades.simulation.faults import Effect, Process

if TYPE_CHECKING:
    from tests.support.devices.upgrades.simulation.environment import RolloutSimulation

OLD, NEW, THIRD = "17.12.04.0.1", "17.18.03.0.5496", "17.15.01.0.1000"
ACCOUNT: Final = "system:serviceaccount:prod:network-management"
POD = "network-worker-0"
POLL_S = 15.0
_INSTALL_REQUESTS: Final = {
    "install": ("Add", {"PrimaryInstall"}),
    "activate": ("Activate", {"PrimaryActivation", "RollbackActivation"}),
    "install-commit": ("Commit", {"InstallCommit"}),
    "abort": ("Abort", {"RollbackActivation", "InstallAbort"}),
}
"""The name of each request's point, and the claims that allow it."""


@cache
def _folder() -> Path:
    # No TemporaryDirectory: a child that multiprocessing forks forgets the exit handlers, and would collect it.
    directory = tempfile.mkdtemp()
    atexit.register(shutil.rmtree, directory, ignore_errors=True)
    return Path(directory)


@cache
def image(version: str) -> Package:
    """The image of that version, as the image server has it."""
    return write_package(_folder() / f"{version}.bin", version, prefix=f"CW_FULL_VERSION=${version}$".encode())


@asynccontextmanager
async def _download(endpoint: Any, _login: None) -> AsyncIterator[ImageDownload]:
    data = (_folder() / endpoint.file.removeprefix("/")).read_bytes()

    async def chunks() -> AsyncIterator[bytes]:
        yield data

    yield ImageDownload(len(data), chunks())


_BASELINES: dict[tuple[str, str], bytes] = {}
"""By journal and reservation. A switch has the same one in every run, so no checkpoint needs it."""


class _MemoryJournal(ClaimJournal):
    """An in-memory claim journal. Each record is an I/O point."""

    def __init__(self, process: Process, journal_id: str, claims: Mapping[ClaimKey, JournalClaim]) -> None:
        super().__init__(Path("memory"), JournalDisk(), -1)
        self.id, self._process = journal_id, process
        for claim in sorted(claims.values(), key=lambda item: item.sequence):
            self._index(claim, "")

    def _append(self, claim: JournalClaim, step: JournalStep) -> JournalClaim:
        record = claim.advance(step, self._sequence + 1)
        self._process.record(str(step), claim.key.stage, partial(self._index, record, ""))
        return record

    def write_baseline(self, device_uid: str, reservation_id: str, data: bytes) -> None:
        _BASELINES[self.id, reservation_id] = data

    def read_baseline(self, device_uid: str, reservation_id: str) -> bytes | None:
        return _BASELINES.get((self.id, reservation_id))


class _Sessions:
    """gNOI or NETCONF sessions in which every call is an I/O point."""

    def __init__(self, sessions: Any, harness: RolloutSimulation, process: Process) -> None:
        self._sessions, self._harness, self._process = sessions, harness, process

    @asynccontextmanager
    async def session(self, target: Any) -> AsyncIterator[_Session]:
        async with self._sessions.session(target) as session:
            yield _Session(session, target.name, self._harness, self._process)


class _Session:
    """Proxy for the underlying session or shell."""

    def __init__(self, session: Any, name: str, harness: RolloutSimulation, process: Process) -> None:
        self._session, self.name, self._harness, self._process = session, name, harness, process

    async def get(self, *trees: Any) -> Any:
        return await self._process.ask(self.name, "Get", partial(self._session.get, *trees))

    async def get_config(self, store: str, *trees: Any) -> Any:
        return await self._process.ask(self.name, "GetConfig", partial(self._session.get_config, store, *trees))

    async def verify(self) -> Any:
        return await self._process.ask(self.name, "Verify", self._session.verify)

    async def call(self, operation: Any, *, timeout_s: float) -> Any:
        send = partial(self._session.call, operation, timeout_s=timeout_s)
        request = operation.tag.partition("}")[2]
        if request in ("delete", "remove"):
            return await self._remove(send)
        method, stages = _INSTALL_REQUESTS[request]
        return await self._mutate(method, stages, send)

    async def _remove(self, send: Effect[Any]) -> Any:
        """Remove something from flash, which needs no claim."""

        async def evaluate() -> Any:
            timer = self._harness.switches[self.name].read()["autoAbort"]
            self._harness.invariants.require(timer is None, "something is removed while the auto-abort timer runs")
            return await send()

        return await self._process.ask(self.name, "Remove", evaluate)

    async def put_file(self, path: str, size: int, chunks: AsyncIterator[bytes]) -> None:
        halves = self._chunks(SimpleNamespace(chunks=lambda _: chunks), size)
        await self._process.ask(self.name, "Copy", partial(self._session.put_file, path, size, halves))

    async def read_file(self, path: str) -> AsyncIterator[bytes]:
        await self._process.ask(self.name, "GetFile", partial(asyncio.sleep, 0))
        async for chunk in self._session.read_file(path):
            yield chunk

    async def hash_file(self, path: str, *, limiter: Any) -> str:
        return await self._process.ask(self.name, "GetFile", partial(self._session.hash_file, path, limiter=limiter))

    async def activate(self, version: str, *, standby: bool, no_reboot: bool, operation_id: str) -> Any:
        stages = {"StandbyActivation"} if standby else {"PrimaryActivation", "RollbackActivation"}
        send = partial(self._session.activate, version, standby=standby, no_reboot=no_reboot)
        return await self._mutate("Activate", stages, send)

    async def install(self, order: InstallParameters, content: ImageContent, *, limits: InstallLimits) -> Any:
        stream = SimpleNamespace(chunks=partial(self._chunks, content))
        send = partial(self._session.install, order, stream, limits=limits)
        return await self._mutate("Install", {"StandbyInstall" if order.standby else "PrimaryInstall"}, send)

    async def _chunks(self, content: ImageContent, _size: int) -> AsyncIterator[bytes]:
        """The image in two halves, with a point between them and one before the end of the transfer."""
        data = b"".join([chunk async for chunk in content.chunks(2**20)])
        for half, then in ((data[: len(data) // 2], "Content"), (data[len(data) // 2 :], "TransferEnd")):
            yield half
            await self._process.requests_answered()
            await self._process.ask(self.name, then, partial(asyncio.sleep, 0))

    async def _mutate(self, method: str, stages: set[str], send: Effect[Any]) -> Any:
        async def evaluate() -> Any:
            self._harness.invariants.before_mutation(self.name, stages)
            return await send()

        return await self._process.ask(self.name, method, evaluate)


class _DeviceContext(DeviceContext):
    """A device whose Secrets never change."""

    uses_gnoi = True

    async def reload_credentials(self) -> DeviceCredentials:
        assert self.device is not None
        endpoint: Any = SimpleNamespace(name=self.key.name)
        target, made_for = GnoiTarget(self.key.name, 9339), (self.device.uid, self.device.generation)
        self.credentials = DeviceCredentials(
            REVISION,
            DeviceSecrets("11", "12", ""),
            endpoint,
            target if self.uses_gnoi else None,
            device_version=made_for,
            driver=self.device.driver,
            uses_gnoi=self.uses_gnoi,
            shell=endpoint,
        )
        return self.credentials


class Worker:
    """One worker process. It reads the store directly instead of caches.

    Attributes:
        sights, answers: all that it remembers from one step to the next.
    """

    def __init__(self, harness: RolloutSimulation, journal_id: str, claims: Mapping[ClaimKey, JournalClaim]) -> None:
        self._harness = harness
        self.process = process = Process(harness, "worker")
        self.journal = _MemoryJournal(process, journal_id, claims)
        doubles: dict[str, Any] = {
            "gnoi": _Sessions(
                DirectGnoi({f"{name}:9339": item for name, item in harness.switches.items()}), harness, process
            ),
            "netconf": DeviceSessions(
                _Sessions(DirectNetconf(harness.switches), harness, process), process.client.clock
            ),
            "open_shell": lambda to: _Session(DirectShell(harness.switches[to.name]), to.name, harness, process),
            "sources": SimpleNamespace(download=_download),
        }
        self._equipment = NetworkWorkerDependencies(
            client=process.client,
            namespace=NAMESPACE,
            identity=WorkerIdentity(ACCOUNT, POD, "pod-uid"),
            template_digest="",
            secrets=SecretReader(process.client, namespace=NAMESPACE),
            lease_namespace=NAMESPACE,
            journal=self.journal,
            spool=ImageSpool(_folder() / "spool"),
            new_id=harness.new_uuid,
            **doubles,
        )
        self._executor = UpgradeExecutor(self._equipment, AsyncMock(return_value=()))
        reconciler = self._executor._reconciler
        self.sights, self.answers = reconciler._stability.states, reconciler._unrecorded

    def duties(self, device: str) -> list[Effect[Any]]:
        """A step of each upgrade of the device, then its report and its Lease."""
        harness, store = self._harness, self._harness.api.store
        cached = partial(store.get, DEVICES, (NAMESPACE, device))
        key, secrets = NamespacedName(NAMESPACE, device), self._equipment.secrets
        place = _DeviceContext(key, get_cached=cached, secrets=secrets, template_digest="")
        place.uses_gnoi = harness.uses_gnoi
        known = CachedRollouts(lambda: [obj for _, obj in store.all(ROLLOUTS)], lambda: harness.upgrades(device))
        steps = [
            partial(self._executor.reconcile, place, NamespacedName.from_object(upgrade))
            for upgrade in harness.upgrades(device)
        ]
        lease = partial(release_if_orphaned, self._equipment, place)
        return [*steps, WorkerReporter(self._equipment, place, cached=known).run_once, lease]
