"""A change to ten switches finishes without help, whichever process of the server is killed, and after a full disk."""

import itertools
import json
import os
import signal
import threading
from collections.abc import Callable
from contextlib import suppress

import pytest
from lxml import etree

from gitops_ctl.api.names import ANNOTATION_REQUESTED_AT
from gitops_ctl.core.system.ports import pick_ports
from gitops_ctl.kube.resources import IOSXE_CONFIG
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch
from tests.support.api.network_controllers import a_controller
from tests.support.cluster.server import NAMESPACE, Server, run_server
from tests.support.runner.processes import is_running, until

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.timeout(900)]

DATA = "iosxe: {{global: {{configuration: {{vlan: {{vlans: [{{id: 30, name: {0}}}, {{id: 31, name: {0}}}]}}}}}}}}\n"
CONTROLLER_WORKER = "campus-controller-worker"
FULL_FOR_S = 25
"""Longer than a Lease of the manager."""
soak = pytest.mark.soak


class WatchedSwitch(SimulatedSwitch):
    """Calls `on_request` before it handles each request, and keeps each configuration that it had at one."""

    def __init__(self, name: str, on_request: Callable[[str], None]) -> None:
        super().__init__(name, serial=f"FOC-{name}")
        self.on_request, self.seen = on_request, set()

    def take_fault(self, request):
        self.seen.add(self.show())
        self.on_request(request)
        return super().take_fault(request)

    def show(self, source: str = "running") -> str:
        return etree.tostring(self.read(source=source)).decode()


class Site:
    """The server and its switches."""

    def __init__(self, server: Server) -> None:
        self.server, self.value = server, ""
        self.switches = [WatchedSwitch(f"sw{number}", self._count) for number in range(10)]
        self.was_struck = threading.Event()
        self._rounds, self._lock = itertools.count(), threading.Lock()
        self._due: tuple[str, int, Callable[[], None]] | None = None

    def _count(self, request: str) -> None:
        with self._lock:
            if self._due and self._due[0] == request:
                _, left, fault = self._due
                self._due = (request, left - 1, fault) if left > 1 else None
                if self._due is None:
                    fault()
                    self.was_struck.set()

    def strike_at(self, request: str, number: int, fault: Callable[[], None]) -> None:
        """Cause a fault when the switches together get this request for the `number`th time."""
        self.was_struck.clear()
        self._due = (request, number, fault)

    def commit(self, *options: str) -> dict[str, tuple[str, str]]:
        """Push new names for two VLANs, and return the old and the new configuration of each switch."""
        before, self.value = self.value, f"round-{next(self._rounds)}"
        expected = {item.name: (item.show(), item.show().replace(before, self.value)) for item in self.switches}
        for switch in self.switches:
            switch.seen.clear()
        (self.server.checkout / "data/vlans.nac.yaml").write_text(DATA.format(self.value))
        self.server.run("commit", "--yes", "--push", *options)
        # As `follow` does, to skip the wait for the next poll.
        self.server.run_kubectl(
            "annotate", "--overwrite", "gsrc/main", f"{ANNOTATION_REQUESTED_AT}={self.value}", code=None
        )
        return expected

    def wait_until_landed(self) -> None:
        """Only reads, so that it is no help."""
        until(lambda: all(item.show("startup").count(self.value) == 2 for item in self.switches), timeout_s=600)
        until(self._is_in_sync, timeout_s=400)

    def _is_in_sync(self) -> bool:
        configs = self.server.list_objects(IOSXE_CONFIG.path(NAMESPACE))
        current = [
            item for item in configs if item["status"].get("observedGeneration") == item["metadata"]["generation"]
        ]
        return [item["status"]["phase"] for item in current] == ["InSync"] * len(self.switches)

    def kill(self, *names: str) -> None:
        state = self.server.wait_for_state()
        pids = {"supervisor": state.supervisor, **{name: item["pid"] for name, item in state.processes.items()}}
        victims = list(pids.values()) if names == ("all",) else [pids[name] for name in names]
        assert all(victims), pids
        for pid in victims:
            with suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        gone = pids.values() if state.supervisor in victims else victims
        until(lambda: not any(map(is_running, gone)), what="no process is left")

    def fill_disk(self) -> None:
        with suppress(OSError), (self.server.directory.path / "filler").open("ab", buffering=0) as filler:
            while True:
                filler.write(bytes(1024**2))
        assert os.statvfs(self.server.directory.path).f_bavail < 16

    def free_disk_later(self) -> None:
        """The disk is freed after a time, since the change may or may not get on without it."""
        threading.Timer(FULL_FOR_S, (self.server.directory.path / "filler").unlink).start()


def start_controller_worker(server: Server) -> None:
    """Its controller never answers: only the process matters here."""
    file = server.home / "controller.json"
    endpoint = f"https://127.0.0.1:{pick_ports(1)[0]}"
    file.write_text(json.dumps(a_controller(namespace=NAMESPACE, type="catalyst-center", endpoint=endpoint)))
    server.run_kubectl("create", "secret", "generic", "login", "--from-literal=username=a", "--from-literal=password=b")
    server.run_kubectl("create", "-f", str(file))
    until(lambda: CONTROLLER_WORKER in server.wait_for_state().processes, timeout_s=120)


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    with SwitchServer() as switches, run_server(tmp_path_factory.mktemp("server"), disk_mib=400) as server:
        site = Site(server)
        devices = [f"{switch.name}=127.0.0.1:{switches.add(switch).port}" for switch in site.switches]
        server.onboard(devices, username=switches.username, password=switches.password)
        start_controller_worker(server)
        site.commit("--enforce")
        site.wait_until_landed()
        yield site


def check_change(site: Site, expected: dict[str, tuple[str, str]], url: str) -> None:
    site.wait_until_landed()
    for switch in site.switches:
        old, new = expected[switch.name]
        assert switch.seen <= {old, new}
        assert (switch.show(), switch.show("startup"), switch.has_pending_commit()) == (new, new, False)
    until(lambda: all(item["pid"] for item in site.server.wait_for_state().processes.values()), timeout_s=60)
    assert site.server.wait_for_state().url == url


# The first switch is the canary. Each switch gets one commit with a timer, and one that confirms it. An outage
# that outlasts such a timer halts the change by design, so the rounds at a commit need a machine that is not overloaded.
@pytest.mark.parametrize(
    ("victim", "request_name", "number"),
    [
        ("all", "edit-config", 1),
        pytest.param("all", "commit", 3, marks=soak),
        pytest.param("all", "commit", 2, marks=soak),
        pytest.param("supervisor", "save-config", 2, marks=soak),
        pytest.param("etcd", "commit", 1, marks=soak),
        pytest.param("kube-apiserver", "commit", 3, marks=soak),
        pytest.param("kube-controller-manager", "commit", 1, marks=soak),
        pytest.param("kube-scheduler", "commit", 1, marks=soak),
        pytest.param(CONTROLLER_WORKER, "commit", 1, marks=soak),
        pytest.param("manager", "commit", 3, marks=soak),
        pytest.param("worker-network", "commit", 1, marks=soak),
    ],
)
def test_a_change_finishes_after_kill_9(site: Site, victim: str, request_name: str, number: int) -> None:
    url = site.server.wait_for_state().url
    if victim == "kube-scheduler":  # it runs only while a Pod waits for a Node
        site.server.run_kubectl(
            "run", "waits", "--image=none", '--overrides={"spec": {"nodeSelector": {"no": "node"}}}'
        )
        until(lambda: victim in site.server.wait_for_state().processes, timeout_s=60)
    site.strike_at(request_name, number, lambda: site.kill(victim))
    expected = site.commit()
    assert site.was_struck.wait(240)
    check_change(site, expected, url)


@pytest.mark.parametrize(
    "victims", [("etcd", "worker-network"), pytest.param((), marks=soak), pytest.param(("all",), marks=soak)], ids=str
)
def test_a_change_finishes_after_a_full_disk(site: Site, victims: tuple[str, ...]) -> None:
    def strike() -> None:
        site.fill_disk()
        site.kill(*victims)
        site.free_disk_later()

    url = site.server.wait_for_state().url
    site.strike_at("commit", 3, strike)
    expected = site.commit()
    assert site.was_struck.wait(240)
    until(lambda: not (site.server.directory.path / "filler").exists(), timeout_s=60)
    check_change(site, expected, url)


@soak
def test_a_change_that_is_pushed_while_the_disk_is_full_finishes(site: Site) -> None:
    url = site.server.wait_for_state().url
    site.fill_disk()
    expected = site.commit()
    site.free_disk_later()
    until(lambda: not (site.server.directory.path / "filler").exists(), timeout_s=60)
    check_change(site, expected, url)
