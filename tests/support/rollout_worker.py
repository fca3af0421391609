"""The network worker of a simulated campaign: the product's executor and reporter, on switches in memory, with a journal that outlives it."""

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

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.device.gnoitarget import GnoiTarget
from gitops_ctl.device.imagedownload import Download
from gitops_ctl.device.installstream import Content, InstallOrder, InstallTerms
from gitops_ctl.device.journal import Disk, Journal
from gitops_ctl.device.journalrecords import Claim, ClaimKey, Step
from gitops_ctl.device.spool import Spool
from gitops_ctl.device.worker.campaigns import has_begun, orders_for
from gitops_ctl.device.worker.executor import Executor
from gitops_ctl.device.worker.identity import Who
from gitops_ctl.device.worker.maintenance import let_go_of_forgotten
from gitops_ctl.device.worker.material import Material
from gitops_ctl.device.worker.place import Equipment, Place
from gitops_ctl.device.worker.report import Reporter, Taken
from gitops_ctl.device.worker.secretreader import SecretReader
from gitops_ctl.fleet.leaf import leaf_of
from gitops_ctl.fleet.revision import DeviceSecrets
from gitops_ctl.local.simulators.gnoi.package import Package, write_package
from tests.doubles.gnoi import DirectGnoi
from tests.doubles.netconf import DirectNetconf
from tests.support.admission_world import DEVICES, ROLLOUTS
from tests.support.kube_clock import JumpingClock
from tests.support.rollout_faults import Effect, Process
from tests.support.rollout_planning import NAMESPACE, REVISION

if TYPE_CHECKING:
    from tests.support.rollout_simulation import RolloutWorld

OLD, NEW, THIRD = "17.12.04.0.1", "17.18.03.0.5496", "17.15.01.0.1000"
ACCOUNT: Final = "system:serviceaccount:prod:network-management"
POD = "network-worker-0"
POLL_S = 15.0


@cache
def _folder() -> Path:
    # No TemporaryDirectory: a child that multiprocessing forks forgets the exit handlers, and would collect it.
    folder = tempfile.mkdtemp()
    atexit.register(shutil.rmtree, folder, ignore_errors=True)
    return Path(folder)


@cache
def image(version: str) -> Package:
    """The image of that version, as the image server has it."""
    return write_package(_folder() / f"{version}.bin", version)


@asynccontextmanager
async def _download(endpoint: Any, _login: None) -> AsyncIterator[Download]:
    data = (_folder() / endpoint.file.removeprefix("/")).read_bytes()

    async def chunks() -> AsyncIterator[bytes]:
        yield data

    yield Download(len(data), chunks())


class WaitingClock(JumpingClock):
    """Short sleeps jump; a poll beside a transfer never comes, because the transfer ends at once."""

    def __init__(self, like: JumpingClock) -> None:
        super().__init__()
        self.now_s, self.wall_offset = like.now_s, like.wall_offset

    async def sleep(self, seconds: float) -> None:
        if seconds >= POLL_S:
            await asyncio.Event().wait()
        await super().sleep(seconds)


class _MemoryJournal(Journal):
    """A claim journal without a disk; each record is a point of its process."""

    def __init__(self, process: Process, journal_id: str, claims: Mapping[ClaimKey, Claim]) -> None:
        super().__init__(Path("memory"), Disk(), -1)
        self.id, self._process = journal_id, process
        for claim in sorted(claims.values(), key=lambda one: one.sequence):
            self._take(claim, "")

    def _append(self, claim: Claim, step: Step) -> Claim:
        record = claim.at(step, self._sequence + 1)
        self._process.record(str(step), claim.key.stage, partial(self._take, record, ""))
        return record


class _Sessions:
    """Of gNOI or NETCONF; every call in them is a point of the process."""

    def __init__(self, sessions: Any, world: "RolloutWorld", process: Process) -> None:
        self._sessions, self._world, self._process = sessions, world, process

    @asynccontextmanager
    async def session(self, target: Any) -> AsyncIterator["_Session"]:
        async with self._sessions.session(target) as session:
            yield _Session(session, target.name, self._world, self._process)


class _Session:
    """As the session beneath it."""

    def __init__(self, session: Any, name: str, world: "RolloutWorld", process: Process) -> None:
        self._session, self.name, self._world, self._process = session, name, world, process

    async def get(self, *trees: Any) -> Any:
        return await self._process.ask(self.name, "Get", partial(self._session.get, *trees))

    async def get_config(self, store: str, *trees: Any) -> Any:
        return await self._process.ask(self.name, "GetConfig", partial(self._session.get_config, store, *trees))

    async def verify(self) -> Any:
        return await self._process.ask(self.name, "Verify", self._session.verify)

    async def call(self, operation: Any, *, timeout_s: float) -> Any:
        send = partial(self._session.call, operation, timeout_s=timeout_s)
        return await self._mutate("Commit", {"InstallCommit"}, send)

    async def activate(self, version: str, *, standby: bool, no_reboot: bool) -> Any:
        stages = {"StandbyActivation"} if standby else {"PrimaryActivation", "RollbackActivation"}
        send = partial(self._session.activate, version, standby=standby, no_reboot=no_reboot)
        return await self._mutate("Activate", stages, send)

    async def install(self, order: InstallOrder, content: Content, *, terms: InstallTerms) -> Any:
        stream = SimpleNamespace(chunks=partial(self._chunks, content))
        send = partial(self._session.install, order, stream, terms=terms)
        return await self._mutate("Install", {"StandbyInstall" if order.standby else "PrimaryInstall"}, send)

    async def _chunks(self, content: Content, _size: int) -> AsyncIterator[bytes]:
        """The image in two halves, with a point between them and one before the end of the transfer."""
        data = b"".join([chunk async for chunk in content.chunks(2**20)])
        for half, then in ((data[: len(data) // 2], "Content"), (data[len(data) // 2 :], "TransferEnd")):
            yield half
            await self._process.requests_answered()
            await self._process.ask(self.name, then, partial(asyncio.sleep, 0))

    async def _mutate(self, method: str, stages: set[str], send: Effect[Any]) -> Any:
        async def judged() -> Any:
            self._world.laws.before_mutation(self.name, stages)
            return await send()

        return await self._process.ask(self.name, method, judged)


class _Place(Place):
    """A device whose Secrets never change."""

    async def reload(self) -> Material:
        assert self.device is not None
        endpoint: Any = SimpleNamespace(name=self.key.name)
        target, made_for = GnoiTarget(self.key.name, 9339), (self.device.uid, self.device.generation)
        self.material = Material(REVISION, DeviceSecrets("11", "12", ""), endpoint, target, made_for=made_for)
        return self.material


class Worker:
    """One process; its caches are the store itself.

    Attributes:
        sights, answers: all that it remembers from one step to the next.
    """

    def __init__(self, world: "RolloutWorld", journal_id: str, claims: Mapping[ClaimKey, Claim]) -> None:
        self._world = world
        self.process = process = Process(world, "worker")
        self.journal = _MemoryJournal(process, journal_id, claims)
        doubles: dict[str, Any] = {
            "gnoi": _Sessions(
                DirectGnoi({f"{name}:9339": one for name, one in world.switches.items()}), world, process
            ),
            "netconf": _Sessions(DirectNetconf(world.switches), world, process),
            "sources": SimpleNamespace(download=_download),
        }
        self._equipment = Equipment(
            client=process.client,
            namespace=NAMESPACE,
            who=Who(ACCOUNT, POD, "pod-uid"),
            template_digest="",
            secrets=SecretReader(process.client, namespace=NAMESPACE),
            lease_namespace=NAMESPACE,
            journal=self.journal,
            spool=Spool(_folder() / "spool"),
            new_id=world.new_uuid,
            **doubles,
        )
        self._executor = Executor(self._equipment)
        self.sights, self.answers = self._executor._lifecycle._sights, self._executor._lifecycle._answers

    def duties(self, device: str) -> list[Effect[Any]]:
        """A step of each leaf of the device, then its report and its Lease."""
        world, store = self._world, self._world.api.store
        cached = partial(store.get, DEVICES, (NAMESPACE, device))
        key, secrets = NamespacedName(NAMESPACE, device), self._equipment.secrets
        place = _Place(key, tree=cached, secrets=secrets, template_digest="")
        taken = Taken(
            lambda: tuple(map(leaf_of, world.leaves(device))),
            lambda: has_begun(f"{device}-uid", [tree for _, tree in store.all(ROLLOUTS)]),
            lambda: orders_for(f"{device}-uid", [tree for _, tree in store.all(ROLLOUTS)], world.leaves(device)),
        )
        steps = [partial(self._executor.step, place, NamespacedName.of(leaf)) for leaf in world.leaves(device)]
        lease = partial(let_go_of_forgotten, self._equipment, place)
        return [*steps, Reporter(self._equipment, place, taken=taken).turn, lease]
