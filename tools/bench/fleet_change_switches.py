"""The switches of the fleet benchmark, served over SSH by a process of their own, and the changes that they get."""

import gc
import os
import resource
import tempfile
import time
from collections import deque
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from functools import partial
from itertools import count, cycle
from multiprocessing import get_context
from multiprocessing.managers import BaseManager
from pathlib import Path
from typing import Literal

from lxml import etree

from gitops_ctl.devices.access.config_text.backups import read_backups
from gitops_ctl.devices.drivers.iosxe.config.facts import RELEASES
from gitops_ctl.lab.simulators.cables import connect_devices
from gitops_ctl.lab.simulators.iosxe.datastore import apply_edit, load_schema, render_xml
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.lab.simulators.iosxe.state import new_member
from gitops_ctl.lab.simulators.iosxe.switch import NATIVE, SimulatedSwitch
from gitops_ctl.lab.simulators.netconf.tree import NETCONF
from gitops_ctl.workflows.twins.reading import plan_twin
from tools.bench.onboarding import build_switch
from tools.bench.real_switches import build_text, count_members

PORTS = range(1, 49)
_MODELS = NATIVE.removesuffix("native")


@dataclass(frozen=True)
class Change:
    """A new VLAN, a new ACL or a new description on every port. Each `number` gives other values, so all is written."""

    number: int
    kind: Literal["vlan", "acl", "ports"]
    commit_s: float

    @property
    def vlan(self) -> int:
        return 100 + self.number

    def build_config(self, switch: str) -> str:
        """Return the `config` element that makes this change on a switch."""
        if self.kind == "ports":
            port = "<GigabitEthernet><name>1/0/{0}</name><description>{1} port {0} r{2}</description></GigabitEthernet>"
            content = f"<interface>{''.join(port.format(n, switch, self.number) for n in PORTS)}</interface>"
        elif self.kind == "acl":
            acl = f'<standard xmlns="{_MODELS}acl"><name>guests-{self.number}</name></standard>'
            content = f"<ip><access-list>{acl}</access-list></ip>"
        else:
            entry = f"<id>{self.vlan}</id><name>v{self.vlan}</name>"
            content = f'<vlan><vlan-list xmlns="{_MODELS}vlan">{entry}</vlan-list></vlan>'
        return f'<config xmlns="{NETCONF}"><native xmlns="{NATIVE}">{content}</native></config>'


class _TimedRequests(deque[str]):
    """Takes the place of a switch's list of requests, and keeps the wall time of each."""

    def __init__(self) -> None:
        super().__init__()
        self.times: dict[str, list[float]] = {}

    def append(self, name: str) -> None:
        self.times.setdefault(name, []).append(time.time())


def build_real_switch(number: int, release: str) -> SimulatedSwitch:
    """Return a switch that has all lines of its text in `real_switches`."""
    with tempfile.TemporaryDirectory() as directory:
        file = Path(directory, f"sw{number}.cfg")
        file.write_text(build_text(number, release=release))
        twin = plan_twin(read_backups(file).backups[0])
    assert not twin.left_out, twin.left_out

    switch = SimulatedSwitch(f"sw{number}", serial=f"FOC{number:08}", release=release)
    others = range(2, count_members(number) + 1)
    switch.operational["members"] = [new_member(f"FOC{n}{number:07}", number=n) for n in others]
    switch.edit(twin.native)
    switch.save()
    return switch


class SwitchFleet:
    """Access switches in equal shares of every supported release.

    They have 50 VLANs and 48 ports in each of their `members`, or with `is_real` the configurations of `real_switches`.
    """

    def __init__(self, size: int, cables: Sequence[tuple[int, int]], members: int, is_real: bool) -> None:
        """`cables` join the switches with these numbers, on their first free ports. Then all of them run LLDP."""
        _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
        self._server = SwitchServer().__enter__()
        build = build_real_switch if is_real else partial(build_switch, members=members)
        self._switches = [build(number, release) for number, release in zip(range(size), cycle(RELEASES))]
        free_ports = [(f"GigabitEthernet1/0/{port}" for port in count(1)) for _ in self._switches]
        for near, far in cables:
            connect_devices(self._switches[near], next(free_ports[near]), self._switches[far], next(free_ports[far]))
        if cables:
            for switch in self._switches:
                switch.edit(f'<lldp xmlns="{_MODELS}lldp"><run/></lldp>')
                switch.save()
        self._ports = {switch.name: self._server.add(switch).port for switch in self._switches}
        self._requests: list[_TimedRequests] = []
        self._most_sessions = 0
        for switch in self._switches:
            switch.open_session = partial(self._count_login, switch)
        # Neither side is to pay for what a first edit loads, or for collecting the whole fleet's garbage.
        for switch in self._switches:
            load_schema(switch.profile)
        gc.freeze()

    def _count_login(self, switch: SimulatedSwitch, disconnect: Callable[[], None], user: str = "") -> int:
        session_id = SimulatedSwitch.open_session(switch, disconnect, user)
        switch.requests.append("login")
        self._most_sessions = max(self._most_sessions, len(switch.session_logins))
        return session_id

    def get_most_sessions(self) -> int:
        """Return the largest number of sessions that one switch had at the same time, since `expect`."""
        return self._most_sessions

    def get_pid(self) -> int:
        return os.getpid()

    def get_known_hosts(self) -> str:
        return self._server.build_credentials()["known_hosts"].decode()

    def get_ports(self) -> dict[str, int]:
        return self._ports

    def get_login(self) -> tuple[str, str]:
        return self._server.username, self._server.password

    def expect(self, change: Change) -> None:
        """Forget the requests so far, and take as long for a commit as the change says."""
        self._most_sessions = 0
        self._requests = [_TimedRequests() for _ in self._switches]
        for switch, requests in zip(self._switches, self._requests, strict=True):
            switch.requests = requests
            with switch.access() as datastores:
                datastores.commit_s = change.commit_s

    def count_saved(self) -> int:
        return sum("save-config" in requests.times for requests in self._requests)

    def collect_times(self) -> dict[str, list[float]]:
        """Return when each login and each kind of request arrived at any switch."""
        times: dict[str, list[float]] = {}
        for requests in self._requests:
            for name, arrivals in list(requests.times.items()):
                times.setdefault(name, []).extend(arrivals)
        return times

    def list_write_spans(self) -> list[tuple[float, float]]:
        """Return when each switch got its first edit and its last save."""
        return [(item.times["edit-config"][0], item.times["save-config"][-1]) for item in self._requests]

    def list_lacking(self, change: Change) -> list[str]:
        """Return the switches whose startup configuration does not have the change."""
        lacking = []
        for switch in self._switches:
            with switch.access() as datastores:
                saved = datastores.startup
            if render_xml(apply_edit(saved, list(etree.fromstring(change.build_config(switch.name))))) != render_xml(
                saved
            ):
                lacking.append(switch.name)
        return lacking


class _FleetProcess(BaseManager):
    pass


_FleetProcess.register("SwitchFleet", SwitchFleet)


@contextmanager
def serve_switches(
    size: int, cables: Sequence[tuple[int, int]] = (), *, members: int = 1, is_real: bool = False
) -> Iterator[SwitchFleet]:
    """Yield a proxy of the fleet."""
    with _FleetProcess(ctx=get_context("spawn")) as process:
        yield process.SwitchFleet(size, cables, members, is_real)
