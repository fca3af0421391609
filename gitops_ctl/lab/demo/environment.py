"""The environment of a demo: a private directory, and the processes that end with the demo."""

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
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.progress import open_progress
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.config import load_cluster
from gitops_ctl.kube.discovery import RestMapper
from gitops_ctl.server.cluster.control_plane import ControlPlaneOptions
from gitops_ctl.server.lab_processes import get_demo_lock
from gitops_ctl.server.processes import ProcessGroup, ProcessSpec
from gitops_ctl.server.state import SystemDirectory, SystemState, get_state_home, hold_lock
from gitops_ctl.server.supervisor import stop_supervisor
from gitops_ctl.server.system import Provider, UpRequest, bring_up
from gitops_ctl.workflows.bootstrap.manifests import force_apply

DEMO_MANAGER: Final = "gitops-ctl-demo"
"""Field manager for writes that a demo makes on behalf of a user or another program."""


@dataclass(frozen=True, slots=True)
class DemoCluster:
    """A running control plane and an administrator's client for it."""

    directory: SystemDirectory
    state: SystemState
    client: KubeClient

    def __str__(self) -> str:
        return f"Kubernetes {self.state.version} at {self.state.url}"

    @property
    def kubeconfig(self) -> Path:
        return Path(self.state.kubeconfig)

    async def apply(self, objects: Iterable[JsonObject], *, manager: str = DEMO_MANAGER) -> None:
        """Apply the objects in order by server-side apply, forcing conflicts, as the field manager `manager`."""
        mapper = RestMapper(self.client)
        for desired in objects:
            await force_apply(self.client, mapper, obj=desired, manager=manager)


@dataclass(frozen=True, slots=True)
class DemoEnvironment:
    """Starts the components of a demo.

    Attributes:
        home: directory for all files of the demo.
        stack: stops the components in reverse order.
        write_line: prints one line.
    """

    home: Path
    stack: AsyncExitStack
    write_line: Callable[[str], None]
    clock: Clock = field(default_factory=SystemClock)

    async def start_cluster(  # noqa: PLR0913 - one parameter per option
        self,
        name: str,
        options: ControlPlaneOptions,
        *,
        manager: bool = False,
        forge: bool = False,
        devices: str = "",
        controllers: str = "",
        history: str = "",
        image_source_ca: str = "",
    ) -> DemoCluster:
        """Start a Kubernetes control plane in the subdirectory `name`, which runs until the demo ends.

        The keyword arguments are the options of `gitops-ctl up` with the same names. With `image_source_ca`, images
        may come from this machine.
        """
        directory = SystemDirectory(self.home / name)
        self.stack.push_async_callback(stop_supervisor, directory)
        # With an owner, closing the terminal stops the control plane too.
        request = UpRequest(
            directory.path,
            provider=Provider.PROCESSES,
            options=options,
            manager=manager,
            forge=forge,
            devices=devices,
            controllers=controllers,
            history=history,
            image_source_ca=image_source_ca,
            image_source_allow=("127.0.0.0/8",) if image_source_ca else (),
            owner=os.getpid(),
        )
        with open_progress(sys.stderr) as progress:
            state = await bring_up(request, progress=progress, clock=self.clock)
        return DemoCluster(directory, state, await self.connect(Path(state.kubeconfig)))

    async def connect(self, kubeconfig: Path) -> KubeClient:
        """Return a client for a kubeconfig."""
        config = await load_cluster(kubeconfig, allow_exec=False)
        return await self.stack.enter_async_context(KubeClient(config, component="demo", clock=self.clock))

    async def spawn(self, process: ProcessSpec) -> None:
        """Start a process that runs until the demo ends."""
        group = ProcessGroup()
        self.stack.push_async_callback(group.stop)
        await group.spawn(process)


@asynccontextmanager
async def create_environment(name: str, *, write_line: Callable[[str], None]) -> AsyncIterator[DemoEnvironment]:
    """Yield a demo's environment, with an empty directory `name` under the user's state directory.

    On exit its processes are stopped and the directory is removed. The logs of a failure are copied first.

    Raises:
        BlockedError: LOCAL_BUSY, another process is running this demo.
    """
    home = get_state_home() / name
    lock = get_demo_lock(home)
    down = SystemDirectory(home).format_command("down")
    hint = f"wait for it to finish, or stop it with Ctrl-C in its terminal or with `{down}`"
    busy = BlockedError("another demo is running", code=ErrorCode.LOCAL_BUSY, subject=str(lock), hint=hint)
    async with AsyncExitStack() as stack:
        stack.enter_context(hold_lock(lock, busy=busy))
        # Clean up after a demo that was killed.
        for directory in (home, *home.glob("*/")):
            await stop_supervisor(SystemDirectory(directory))
        shutil.rmtree(home, ignore_errors=True)
        home.mkdir(mode=0o700)
        stack.callback(shutil.rmtree, home, ignore_errors=True)
        with _keep_logs_on_failure(home):
            yield DemoEnvironment(home, stack, write_line)


@contextmanager
def _keep_logs_on_failure(home: Path) -> Iterator[None]:
    """If the block raises GitopsError, copy the logs below `home` to a sibling directory, and name it in the error."""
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


def build_secret(namespace: str, name: str, data: Mapping[str, str]) -> JsonObject:
    """Return an Opaque Secret with the given data."""
    metadata: JsonObject = {"name": name, "namespace": namespace}
    return {"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "type": "Opaque", "stringData": {**data}}
