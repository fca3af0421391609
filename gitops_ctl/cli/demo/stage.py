"""Where a demo runs: a folder of its own, with control planes and processes that all end with it."""

import os
import shutil
import sys
from collections.abc import AsyncIterator, Callable, Iterable, Iterator, Mapping
from contextlib import AsyncExitStack, asynccontextmanager, contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final

from gitops_ctl.core.clock import Clock, SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, GitopsError, TerminalError
from gitops_ctl.core.jsonvalue import JsonObject
from gitops_ctl.kube.config import load_cluster
from gitops_ctl.kube.mapper import Mapper
from gitops_ctl.kube.transport import KubeClient
from gitops_ctl.local.controlplane import Options
from gitops_ctl.local.product import put
from gitops_ctl.local.progress import progress_for
from gitops_ctl.local.state import SystemFolder, SystemState, locked, state_home
from gitops_ctl.local.supervise import Family, ProcessSpec
from gitops_ctl.local.supervisor import stop_supervisor
from gitops_ctl.local.system import Provider, Request, bring_up

DEMO_MANAGER: Final = "gitops-ctl-demo"
"""Field manager of what a demo writes in the place of a person or of another program."""


@dataclass(frozen=True, slots=True)
class Cluster:
    """A control plane that is up, with a client of its administrator."""

    folder: SystemFolder
    state: SystemState
    client: KubeClient

    def __str__(self) -> str:
        return f"Kubernetes {self.state.version} at {self.state.url}"

    @property
    def kubeconfig(self) -> Path:
        return Path(self.state.kubeconfig)

    async def apply(self, objects: Iterable[JsonObject], *, manager: str = DEMO_MANAGER) -> None:
        """Apply objects in their order."""
        mapper = Mapper(self.client)
        for wanted in objects:
            await put(self.client, mapper, wanted=wanted, manager=manager)


@dataclass(frozen=True, slots=True)
class Stage:
    """Starts what a demo needs.

    Attributes:
        home: everything of the demo lies below it.
        stack: ends what was started, the last thing first.
        say: writes one line.
    """

    home: Path
    stack: AsyncExitStack
    say: Callable[[str], None]
    clock: Clock = field(default_factory=SystemClock)

    async def cluster(
        self, name: str, options: Options, *, manager: bool = False, forge: bool = False, devices: str = ""
    ) -> Cluster:
        """A control plane in the folder of that name; `manager`, `forge` and `devices` are as for `up`."""
        folder = SystemFolder(self.home / name)
        self.stack.push_async_callback(stop_supervisor, folder)
        # With an owner: whoever closes the terminal ends it too.
        request = Request(
            folder.path,
            provider=Provider.PROCESSES,
            options=options,
            manager=manager,
            forge=forge,
            devices=devices,
            owner=os.getpid(),
        )
        with progress_for(sys.stderr) as progress:
            state = await bring_up(request, progress=progress, clock=self.clock)
        return Cluster(folder, state, await self.connect(Path(state.kubeconfig)))

    async def connect(self, kubeconfig: Path) -> KubeClient:
        """A client with the identity of a kubeconfig."""
        config = await load_cluster(kubeconfig, allow_exec=False)
        return await self.stack.enter_async_context(KubeClient(config, component="demo", clock=self.clock))

    async def spawn(self, process: ProcessSpec) -> None:
        """Start a process that runs until the demo ends."""
        family = Family()
        self.stack.push_async_callback(family.stop)
        await family.spawn(process)


@asynccontextmanager
async def staged(name: str, *, say: Callable[[str], None]) -> AsyncIterator[Stage]:
    """An empty stage for the demo of that name; nothing is left when the context ends, but the logs of a failure.

    Raises:
        BlockedError: another process runs this demo (LOCAL_BUSY).
    """
    home, lock = state_home() / name, state_home() / f"{name}.lock"
    hint = "wait for its end, or end it with Ctrl-C where it runs"
    busy = BlockedError("another demo is running", code=ErrorCode.LOCAL_BUSY, subject=str(lock), hint=hint)
    async with AsyncExitStack() as stack:
        stack.enter_context(locked(lock, busy=busy))
        # What a killed demo left behind.
        for folder in (home, *home.glob("*/")):
            await stop_supervisor(SystemFolder(folder))
        shutil.rmtree(home, ignore_errors=True)
        home.mkdir(mode=0o700)
        stack.callback(shutil.rmtree, home, ignore_errors=True)
        with _logs_kept(home):
            yield Stage(home, stack, say)


@contextmanager
def _logs_kept(home: Path) -> Iterator[None]:
    """A failure names a folder with the logs of everything that ran."""
    kept = home.with_name(f"{home.name}-logs")
    shutil.rmtree(kept, ignore_errors=True)
    try:
        yield
    except GitopsError as error:
        logs = sorted(home.rglob("*.log"))
        if not logs:
            raise
        kept.mkdir(mode=0o700)
        for log in logs:
            shutil.copyfile(log, kept / "-".join(log.relative_to(home).parts))
        raise TerminalError(error.message, code=error.code, subject=str(kept), hint=error.hint) from error


def secret(namespace: str, name: str, data: Mapping[str, str]) -> JsonObject:
    """A Secret with these texts."""
    metadata: JsonObject = {"name": name, "namespace": namespace}
    return {"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "type": "Opaque", "stringData": {**data}}
