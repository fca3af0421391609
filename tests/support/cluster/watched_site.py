"""A server with switches, at whose requests a test can cause a fault."""

import itertools
import json
import os
import signal
import threading
from collections.abc import Callable
from contextlib import suppress

from lxml import etree

from gitops_ctl.api.names import ANNOTATION_REQUESTED_AT
from gitops_ctl.core.system.ports import pick_ports
from gitops_ctl.kube.resources import IOSXE_CONFIG
from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch
from tests.support.api.network_controllers import a_controller
from tests.support.cluster.server import NAMESPACE, Server
from tests.support.cluster.site import Site
from tests.support.runner.processes import is_running
from tests.support.waiting import block_until

DATA = "iosxe: {{global: {{configuration: {{vlan: {{vlans: [{{id: 30, name: {0}}}, {{id: 31, name: {0}}}]}}}}}}}}\n"
CONTROLLER_WORKER = "campus-controller-worker"
FULL_FOR_S = 35
"""Longer than the manager runs without renewing its Lease."""


class WatchedSwitch(SimulatedSwitch):
    """Calls `on_request` before it handles each request, and keeps each configuration that it had at one."""

    def __init__(self, name: str, on_request: Callable[[str], None] = lambda _request: None) -> None:
        super().__init__(name, serial=f"FOC-{name}")
        self.on_request, self.seen = on_request, set()

    def take_fault(self, request):
        self.seen.add(self.show())
        self.on_request(request)
        return super().take_fault(request)

    def show(self, source: str = "running") -> str:
        return etree.tostring(self.read(source=source)).decode()


def build_watched_switches(count: int) -> list[WatchedSwitch]:
    return [WatchedSwitch(f"sw{number}") for number in range(count)]


class WatchedSite:
    """Commits to a site whose switches are all watched, and causes faults."""

    def __init__(self, site: Site) -> None:
        self.server = site.server
        self.switches = site.switches
        self.value = ""
        self.was_struck = threading.Event()
        self._rounds = itertools.count()
        self._lock = threading.Lock()
        self._due: tuple[str, int, Callable[[], None]] | None = None
        for switch in self.switches:
            switch.on_request = self._count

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
        block_until(lambda: all(item.show("startup").count(self.value) == 2 for item in self.switches), timeout_s=600)
        block_until(self.is_in_sync, timeout_s=400)

    def is_in_sync(self) -> bool:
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
        block_until(lambda: not any(map(is_running, gone)), what="no process is left")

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
    block_until(lambda: CONTROLLER_WORKER in server.wait_for_state().processes, timeout_s=120)


def check_change(site: WatchedSite, expected: dict[str, tuple[str, str]], url: str) -> None:
    site.wait_until_landed()
    for switch in site.switches:
        old, new = expected[switch.name]
        assert switch.seen <= {old, new}
        assert (switch.show(), switch.show("startup"), switch.has_pending_commit()) == (new, new, False)
    block_until(lambda: all(item["pid"] for item in site.server.wait_for_state().processes.values()), timeout_s=60)
    assert site.server.wait_for_state().url == url
