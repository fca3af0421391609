"""A server that nobody watches gets a commit every minute, and meets one fault after another.

SOAK_SWITCHES   the size of the fleet: 6, and at least 2
SOAK_MINUTES    the least length: 30. The test goes on until each fault is over
SOAK_FAULTS     names from `FAULTS`, with commas between them: all
"""

import json
import os
import signal
import socket
import time
import uuid
from collections import Counter
from collections.abc import Callable, Sequence
from concurrent.futures import Future
from contextlib import ExitStack
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from typing import Any

import pytest

from gitops_ctl.api.talos.labels import LABEL_LOCAL_WORKER
from gitops_ctl.lab.simulators.gnoi.package import write_image
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.server.replacements import read_replacements
from tests.support.api.talos import a_cluster
from tests.support.cluster.server import NAMESPACE, Server, run_server
from tests.support.cluster.site import Site
from tests.support.cluster.unattended import (
    WATCHDOG_S,
    Author,
    CountingAaaServer,
    UsageMeter,
    Watchdog,
    has_started,
    have_saved,
    list_pids,
    read_commit,
    repeat,
    serve_receiver,
)
from tests.support.cluster.watched_site import (
    CONTROLLER_WORKER,
    WatchedSite,
    build_watched_switches,
    start_controller_worker,
)
from tests.support.clusters.talos.pki import TalosPki
from tests.support.notify.endpoints import Receiver, write_settings
from tests.support.waiting import block_until

SWITCHES = int(os.environ.get("SOAK_SWITCHES", "6"))
LENGTH_S = 60 * float(os.environ.get("SOAK_MINUTES", "30"))
USER = "automation"

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.soak, pytest.mark.timeout(LENGTH_S + 5400)]


@dataclass
class Soak:
    """The server and its surroundings. `announced` has the first notification of each fault."""

    site: WatchedSite
    author: Author
    aaa: CountingAaaServer
    receiver: Receiver
    threads: list[Future] = field(default_factory=list)
    frozen: list[str] = field(default_factory=list)
    announced: list[Any] = field(default_factory=list)
    earlier_starts: int = 0

    def wait(self, what: str, condition: Callable[[], object], *, timeout_s: float = 900) -> None:
        def is_met() -> object:
            assert not self.aaa.is_locked(USER)
            for thread in filter(Future.done, self.threads):
                thread.result()
            time.sleep(1)  # the switches run in this process, and a look at all of them takes their time
            return condition()

        block_until(is_met, timeout_s=timeout_s, what=what)
        print(time.strftime("%T"), what, flush=True)

    def wait_until_saved(self) -> None:
        commit = self.author.commits
        self.wait(f"each switch has saved commit {commit}", partial(have_saved, self.site.switches, commit))

    def wait_for_commit(self) -> None:
        commit = self.author.commits + 1
        self.wait(f"commit {commit} is pushed", lambda: self.author.commits >= commit)

    def list_trouble(self, *, ended: bool) -> list[Any]:
        """The network controller is left out: it never answers, and only gives its worker a reason to run."""
        trouble = [item for item in self.receiver.list_verified("pager") if item["topic"] == "Trouble"]
        return [item for item in trouble if item["ended"] is ended and item["object"]["kind"] != "NetworkController"]

    def list_starts(self, reason: str, process: str = "") -> list[Any]:
        """Return the notifications with this reason since the current fault began."""
        recent = self.list_trouble(ended=False)[self.earlier_starts :]
        return [item for item in recent if item["reason"] == reason and item["message"].startswith(process)]

    def wait_until_announced(self, reason: str, process: str = "") -> None:
        self.wait(f"the receiver has {reason} {process}", partial(self.list_starts, reason, process))
        self.announced.append(self.list_starts(reason, process)[0])

    def count_fingerprints(self, *, ended: bool) -> Counter[str]:
        return Counter(item["fingerprint"] for item in self.list_trouble(ended=ended))

    def list_outages(self) -> list[Any]:
        """A process is also replaced for the faults of others. Each of the other reasons had one cause."""
        return [item for item in self.announced if item["reason"] != "ProcessReplaced"]

    def wait_until_outages_end(self) -> None:
        started = {item["fingerprint"] for item in self.list_outages()}
        self.wait("the receiver has the end of each outage", lambda: started <= {*self.count_fingerprints(ended=True)})

    def get_pid(self, name: str) -> int:
        return list_pids(self.site.server.wait_for_state()).get(name, 0)

    def wait_until_started(self, name: str) -> None:
        self.wait(f"{name} runs", lambda: has_started(self.site.server.wait_for_state(), name))

    def has_open_incident(self, process: str) -> bool:
        ended = self.count_fingerprints(ended=True)
        lasting = [item for item in self.list_trouble(ended=False) if item["fingerprint"] not in ended]
        return any(item["message"].startswith(process) for item in lasting)

    def strike(self, names: Sequence[str], number: signal.Signals) -> None:
        """Send a signal to running processes, and wait until their successors run."""
        pids = {name: self.get_pid(name) for name in names}
        assert all(pids.values()), pids
        for pid in pids.values():
            os.kill(pid, number)

        self.wait(f"{number.name} is over", lambda: all(self.get_pid(name) not in (0, pids[name]) for name in names))
        for name in names:
            self.wait_until_started(name)


def freeze_and_kill(names: Sequence[str], soak: Soak) -> None:
    # A process that an earlier fault has ended is not announced again until it has stayed well.
    soak.wait("no incident is open", lambda: not any(map(soak.has_open_incident, names)))
    soak.earlier_starts = len(soak.list_trouble(ended=False))
    for name in names:
        soak.wait_until_started(name)

    soak.frozen += names
    soak.strike(names, signal.SIGSTOP)
    for name in names:
        soak.wait_until_announced("ProcessReplaced", name)

    soak.strike(names, signal.SIGKILL)
    soak.wait_until_saved()
    for name in names:
        assert len(soak.list_starts("ProcessReplaced", name)) == 1


def fail_on_demand_processes(soak: Soak) -> None:
    """These run only while they have work. None needs another, so they fail together."""
    server = soak.site.server
    start_controller_worker(server)
    start_cluster_worker(server)
    start_node_worker(soak)
    server.run_kubectl("run", "waits", "--image=none", '--overrides={"spec": {"nodeSelector": {"no": "node"}}}')

    freeze_and_kill([CONTROLLER_WORKER, f"worker-cluster-{NAMESPACE}", "worker-node", "kube-scheduler"], soak)

    server.run_kubectl("delete", "pod", "waits")
    server.run_kubectl("delete", "networkcontrollers,talosclusters", "--all", "--wait=false")
    with soak.author.lock:
        server.run("upgrade", "--cancel", "--yes", "--timeout=600")


def start_node_worker(soak: Soak) -> None:
    """Request a rollout. It fails its checks, because the switch has no SCP, and so stays unfinished."""
    server = soak.site.server
    image = write_image(server.home, "17.18.03.0.1.1")
    server.run("server", "add-image", str(image.path), "--directory", str(server.directory.path))
    with soak.author.lock:
        server.run("upgrade", str(image.path), "sw0", "--plan-only", "--yes", "--timeout=600", code=1)


def start_cluster_worker(server: Server) -> None:
    """Create a TalosCluster without machines."""
    file = server.home / "talosconfig"
    file.write_bytes(TalosPki(server.home / "talos").talosconfig())
    server.run_kubectl("create", "secret", "generic", "talosconfig", f"--from-file={file}")
    server.run_kubectl("label", "secret", "talosconfig", f"{LABEL_LOCAL_WORKER}=true")

    cluster = server.home / "cluster.json"
    cluster.write_text(json.dumps(a_cluster(namespace=NAMESPACE)))
    server.run_kubectl("create", "-f", str(cluster))


def fill_disk(soak: Soak) -> None:
    soak.site.fill_disk()
    soak.wait_until_announced("DiskFilling")
    soak.wait_for_commit()
    (soak.site.server.directory.path / "filler").unlink()
    soak.wait_until_saved()


def cut_off_site(soak: Soak) -> None:
    size = max(1, SWITCHES // 5)
    switches = soak.site.switches
    # Between two commits: a switch that is lost during its write halts that commit by design.
    with soak.author.lock:
        wait_until_quiet(soak)
        for switch in switches[:size]:
            switch.set_power(is_on=False)

    soak.wait_until_announced("DevicesUnreachable")
    soak.wait("the other sites go on", partial(have_saved, switches[size:], soak.author.commits))
    assert list_outcomes(soak)["devices"] == "Problem"
    for switch in switches[:size]:
        switch.set_power(is_on=True)
    soak.wait_until_saved()


def remove_git(soak: Soak) -> None:
    remote = soak.author.remote
    soak.author.move_remote(remote.with_name("away.git"))
    soak.wait_until_announced("FetchFailing")
    assert list_outcomes(soak)["sources"] == "Problem"
    soak.author.move_remote(remote)
    soak.wait_until_saved()


def change_password(soak: Soak) -> None:
    server = soak.site.server
    file = server.home / "password"
    file.write_text("second-password")
    # Between two commits: logins that are already under way may exceed the limit.
    with soak.author.lock:
        wait_until_quiet(soak)
        soak.aaa.passwords[USER] = file.read_text()

    soak.wait_until_announced("LoginRefused")
    assert list_outcomes(soak)["devices"] == "Problem"
    with soak.author.lock:
        server.run("device", "login", "--stored-only", "--yes", "--password-file", str(file))
    soak.wait_until_saved()


def wait_until_quiet(soak: Soak) -> None:
    soak.author.request_fetch()
    soak.wait_until_saved()
    soak.wait("each switch is in sync", soak.site.is_in_sync)


def list_outcomes(soak: Soak) -> dict[str, str]:
    server = soak.site.server
    done = server.run("doctor", "--directory", str(server.directory.path), "-o", "json", code=None)
    return {check["name"]: check["outcome"] for check in done.json["checks"]}


# A process comes before those whose failure also ends it. The faults that end none come last, so that a leak can grow.
PROCESSES = ("worker-network", "manager", "kube-controller-manager", "kube-apiserver", "etcd", "supervisor")
FAULTS = {
    "on-demand": fail_on_demand_processes,
    **{name: partial(freeze_and_kill, [name]) for name in PROCESSES},
    "disk": fill_disk,
    "site": cut_off_site,
    "git": remove_git,
    "password": change_password,
}


def start_soak(stack: ExitStack, home: Path, receiver: Receiver) -> Soak:
    aaa = CountingAaaServer({USER: "first-password"})
    switches = stack.enter_context(SwitchServer(aaa=aaa))
    endpoints = write_settings(home / "notifications.yaml", receiver.webhook("pager"))
    # The disk counts as filling below 1 GiB.
    server = stack.enter_context(run_server(home, disk_mib=2048, options=("--notifications-file", str(endpoints))))

    site = Site(server, switches)
    devices = [site.add_switch(switch) for switch in build_watched_switches(SWITCHES)]
    server.onboard(devices, username=USER, password=aaa.passwords[USER])

    soak = Soak(WatchedSite(site), Author(server), aaa, receiver)
    soak.author.commit("--enforce")
    wait_until_quiet(soak)
    return soak


def run_faults(soak: Soak, faults: list[Callable[[Soak], None]]) -> None:
    end_s = time.monotonic() + LENGTH_S
    with repeat(soak.author.commit, period_s=60) as committing:
        soak.threads.append(committing)
        for fault in faults:
            soak.earlier_starts = len(soak.list_trouble(ended=False))
            fault(soak)
        soak.wait("the time is over", lambda: time.monotonic() > end_s, timeout_s=LENGTH_S + 60)
    wait_until_quiet(soak)


def check_switches(soak: Soak) -> None:
    for switch in soak.site.switches:
        assert (read_commit(switch.show()), switch.has_pending_commit()) == (soak.author.commits, False)
        assert switch.show("startup") == switch.show()
        for configuration in tuple(switch.seen):
            read_commit(configuration)


def print_figures(soak: Soak, meter: UsageMeter) -> None:
    notifications = soak.receiver.list_verified("pager")
    print(f"{SWITCHES} switches, {soak.author.commits} commits, {soak.aaa.failed_logins} failed logins")
    print(f"{len(notifications)} notifications:")
    for item in notifications:
        print(" ", item["fingerprint"][:8], item["topic"], item["reason"], item["message"])
    print(*meter.describe_use(), sep="\n", flush=True)


def check_notifications(soak: Soak) -> None:
    reasons = {"DiskFilling", "DevicesUnreachable", "FetchFailing", "LoginRefused"}
    assert [item for item in soak.list_trouble(ended=False) if item["reason"] in reasons] == soak.list_outages()
    assert {*soak.count_fingerprints(ended=False).values(), *soak.count_fingerprints(ended=True).values()} == {1}


def run_soak(home: Path, receiver: Receiver, systemd: socket.socket) -> None:
    faults = [FAULTS[name] for name in os.environ.get("SOAK_FAULTS", ",".join(FAULTS)).split(",")]
    with ExitStack() as stack:
        soak = start_soak(stack, home, receiver)
        server = soak.site.server
        watchdog = Watchdog(systemd, server)
        meter = UsageMeter(server)
        soak.threads.append(stack.enter_context(repeat(watchdog.check, period_s=1)))

        try:
            with repeat(meter.sample, period_s=5):
                run_faults(soak, faults)
            soak.wait_until_outages_end()
        finally:
            print_figures(soak, meter)
        growing = meter.list_growing()

        check_switches(soak)
        check_notifications(soak)
        hung = [item.name for item in read_replacements(server.directory) if item.was_hung]
        assert sorted(hung + ["supervisor"] * watchdog.kills) == sorted(soak.frozen)
        assert growing == []
        server.run("doctor", "--directory", str(server.directory.path))


@pytest.mark.starts_first
def test_it_heals_calls_for_help_and_loses_nothing(tmp_path, monkeypatch):
    name = uuid.uuid4().hex
    monkeypatch.setenv("NOTIFY_SOCKET", f"@{name}")
    monkeypatch.setenv("WATCHDOG_USEC", str(WATCHDOG_S * 1_000_000))

    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd:
        systemd.bind(f"\0{name}")
        with serve_receiver() as receiver:
            run_soak(tmp_path, receiver, systemd)
