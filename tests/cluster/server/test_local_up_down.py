"""`gitops-ctl up` and `down`: the system starts, keeps its data, and leaves nothing behind.

Covers the command line, the supervisor, and killing any of the processes.
"""

import asyncio
import os
import signal
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from gitops_ctl.core.clock import SystemClock
from gitops_ctl.server.cluster.control_plane import ControlPlaneOptions
from gitops_ctl.server.job import SupervisorJob
from gitops_ctl.server.state import SystemDirectory
from gitops_ctl.server.supervisor import start_supervisor
from tests.support.cluster.control_plane import ControlPlaneHandle
from tests.support.runner.cli import CommandResult, run_cli
from tests.support.runner.processes import is_running, processes_of
from tests.support.waiting import block_until

pytestmark = [pytest.mark.cluster, pytest.mark.slow]

COMPONENTS = ("etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler")


class LocalSystem:
    """Runs commands on a private state directory."""

    def __init__(self, directory: Path, assets: Path) -> None:
        self.directory = directory
        self._environment = {**os.environ, "KUBEBUILDER_ASSETS": str(assets)}

    def _arguments(self, name: str, *arguments: str) -> list[str]:
        alone = ("--no-manager",) if name == "up" else ()
        return [name, "--directory", str(self.directory), *alone, *arguments]

    def run(self, name: str, *arguments: str) -> CommandResult:
        return asyncio.run(run_cli(*self._arguments(name, *arguments), environment=self._environment))

    def up(self, *arguments: str) -> dict[str, Any]:
        done = self.run("up", "-o", "json", *arguments)
        assert done.code == 0, done.err
        state: dict[str, Any] = done.json
        return state

    def start_in_foreground(self) -> subprocess.Popen[bytes]:
        command = [sys.executable, "-m", "gitops_ctl", *self._arguments("up", "--foreground")]
        return subprocess.Popen(command, env=self._environment)

    def wait_for_program(self, name: str) -> None:
        def is_started() -> bool:
            return any(name in _program(pid) for pid in processes_of(str(self.directory)))

        block_until(is_started, timeout_s=120, what=f"{name} is started")

    def nothing_runs(self) -> bool:
        return processes_of(str(self.directory)) == []

    def log(self) -> str:
        return (self.directory / "logs" / "supervisor.log").read_text()


@pytest.fixture(scope="module")
def assets(control_plane: ControlPlaneHandle, tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The programs of the shared control plane."""
    assets = tmp_path_factory.mktemp("assets")
    binaries = control_plane.binaries
    for program in (binaries.etcd, binaries.kube_apiserver, binaries.kube_controller_manager):
        (assets / program.name).symlink_to(program)
    for program in (binaries.kube_scheduler, binaries.kubectl):
        (assets / program.name).symlink_to(program)
    return assets


@pytest.fixture
def system(assets: Path, tmp_path: Path) -> Iterator[LocalSystem]:
    """A local system for one test, stopped afterwards."""
    yield from _until_purged(LocalSystem(tmp_path / "system", assets))


@pytest.fixture(scope="module")
def shared_system(
    assets: Path, control_plane: ControlPlaneHandle, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[LocalSystem]:
    """A shared system. Each test begins with `up`, which reuses it if it is still running.

    Its directory lists the ports of the shared control plane as those of its last start.
    """
    directory = SystemDirectory(tmp_path_factory.mktemp("kept") / "system")
    directory.remember_ports(control_plane.directory.ports())
    yield from _until_purged(LocalSystem(directory.path, assets))


def _until_purged(system: LocalSystem) -> Iterator[LocalSystem]:
    yield system
    assert system.run("down", "--purge").code == 0
    assert system.nothing_runs()
    assert not system.directory.exists()


def test_up_gives_a_working_kubeconfig_and_a_second_up_keeps_data_and_address(
    shared_system: LocalSystem, control_plane: ControlPlaneHandle
) -> None:
    system = shared_system
    first = system.up()
    kubectl = [control_plane.kubectl, "--kubeconfig", first["kubeconfig"]]
    subprocess.run([*kubectl, "create", "namespace", "kept"], check=True, capture_output=True)
    assert system.up() == first

    stopped = system.run("down")
    assert stopped.code == 0
    assert stopped.err == "stopped\n"
    assert system.nothing_runs()
    assert system.run("down").err == "nothing was running\n"

    second = system.up()
    assert second["server"] == first["server"]
    result = subprocess.run(
        [*kubectl, "get", "namespace", "kept", "-o", "name"], check=True, capture_output=True, text=True
    )
    assert result.stdout == "namespace/kept\n"


def test_kill_9_of_the_supervisor_leaves_no_process_and_the_next_up_works(shared_system: LocalSystem) -> None:
    system = shared_system
    state = system.up()
    assert sorted(state["processes"]) == sorted(COMPONENTS)
    os.kill(state["supervisor"], signal.SIGKILL)
    block_until(lambda: not any(is_running(pid) for pid in state["processes"].values()), timeout_s=10)
    block_until(system.nothing_runs, timeout_s=10)
    assert system.up()["supervisor"] != state["supervisor"]


def test_kill_9_of_a_supervisor_that_is_still_starting_leaves_no_process(system: LocalSystem) -> None:
    process = system.start_in_foreground()
    system.wait_for_program("kube-apiserver")
    process.kill()
    process.wait()
    block_until(system.nothing_runs, timeout_s=10)


@pytest.mark.parametrize(
    "component", [name if name == "etcd" else pytest.param(name, marks=pytest.mark.soak) for name in COMPONENTS]
)
def test_kill_9_of_a_component_restarts_it_alone_and_reports_which(shared_system: LocalSystem, component: str) -> None:
    system = shared_system
    state = system.up()
    os.kill(state["processes"][component], signal.SIGKILL)
    directory = SystemDirectory(system.directory)
    block_until(lambda: (now := directory.state()) and now.processes[component]["restarts"] == 1)
    again = system.up()["processes"]
    assert [name for name in COMPONENTS if again[name] != state["processes"][name]] == [component]
    assert is_running(again[component])
    assert f"{component} was killed by SIGKILL and was restarted" in system.log()


def test_a_system_that_has_an_owner_ends_with_it(control_plane: ControlPlaneHandle, tmp_path: Path) -> None:
    with subprocess.Popen([sys.executable, "-c", "import time; time.sleep(600)"]) as owner:
        job = SupervisorJob(
            tmp_path / "owned",
            control_plane.binaries,
            ControlPlaneOptions(durable=False, controllers=False),
            owner=owner.pid,
        )
        asyncio.run(start_supervisor(job, clock=SystemClock()))
        owner.kill()
    block_until(lambda: processes_of(str(tmp_path / "owned")) == [], timeout_s=20)
    assert "stopped" in (tmp_path / "owned" / "logs" / "supervisor.log").read_text()


def test_down_also_stops_a_system_that_is_still_starting(system: LocalSystem) -> None:
    process = system.start_in_foreground()
    system.wait_for_program("etcd")
    assert system.run("down").err == "stopped\n"
    assert process.wait(timeout=20) == 0
    assert system.nothing_runs()


def test_an_up_beside_another_up_waits_and_gets_the_same_system_which_ctrl_c_stops(system: LocalSystem) -> None:
    process = system.start_in_foreground()
    system.wait_for_program("etcd")
    assert system.up()["supervisor"] == process.pid
    process.send_signal(signal.SIGINT)
    assert process.wait(timeout=20) == 0
    assert system.nothing_runs()


def test_two_systems_immediately_find_their_own_ports_and_one_without_a_manager_leaves_the_product_out(
    shared_system: LocalSystem, control_plane: ControlPlaneHandle
) -> None:
    second = shared_system.up()
    assert second["server"] != control_plane.url
    assert control_plane.request("GET", "/readyz").status == 200
    assert second["manager"] == 0
    done = asyncio.run(run_cli("status", "--kubeconfig", second["kubeconfig"]))
    assert done.code == 1
    assert done.err.startswith("error GC2009 kind-not-served\n")


def test_up_with_a_kubeconfig_starts_nothing_and_down_leaves_that_cluster_alone(
    system: LocalSystem, control_plane: ControlPlaneHandle
) -> None:
    done = system.run("up", "--kubeconfig", str(control_plane.kubeconfig), "-o", "json")
    assert done.code == 0, done.err
    state = done.json
    assert state["provider"] == "external"
    assert state["server"] == control_plane.url
    assert system.nothing_runs()
    assert system.run("down").code == 0
    assert control_plane.request("GET", "/readyz").status == 200


def _program(pid: int) -> str:
    try:
        return Path(f"/proc/{pid}/cmdline").read_bytes().split(b"\0")[0].decode()
    except OSError:
        return ""
