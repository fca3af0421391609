"""The simulated switches of a `CampusLayout`, and NETCONF sessions with those that the station reaches."""

import asyncio
import contextlib
import random
from collections import Counter
from collections.abc import AsyncIterator
from dataclasses import dataclass
from typing import Any

from lxml import etree

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import ReplyLost, Unavailable
from gitops_ctl.devices.access.netconf.client import NetconfLimits, NetconfSession
from gitops_ctl.lab.simulators.iosxe.management import ManagementPath
from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch
from tests.doubles.netconf import DirectShell
from tests.support.devices.config.worker import DirectConnection
from tests.support.devices.nights.layout import CORES, CampusLayout

OLD, NEW = "17.15.01", "17.15.04"
RELOAD_S = 1200.0
_RELOADS = ("activate", "abort")
_SCP = "<ip><scp><server><enable/></server></scp></ip>"


@dataclass
class ScriptedSwitch:
    """A switch without a simulator. `ScriptedWorkers` upgrades it."""

    serial: str
    version: str = OLD
    staged: str = ""
    is_up: bool = True

    def set_power(self, *, is_on: bool) -> None:
        self.is_up = is_on


class SimulatedCampus(CampusLayout):
    """The switches, and what has happened to them.

    Attributes:
        switches, scripted: those with a simulator, and the others. If there are others, the first are all leaves.
        faulty: the release, by switch, with which its first uplink stays down.
        dying: switches that lose power in their next reload.
        requests: how often each switch got each install request, by the version that it ran then.
        reloads: the time and the switch of each reload.
        violations: the reloads that a rule forbids.
    """

    def __init__(self, size: int, clock: Any, *, simulated: int, seed: int) -> None:
        super().__init__(size)
        self.faulty: dict[str, str] = {}
        self.dying: set[str] = set()
        self.requests: Counter[tuple[str, str, str]] = Counter()
        self.reloads: list[tuple[Any, str]] = []
        self.violations: list[str] = []
        self._clock = clock
        self.addresses = {name: f"192.0.2.{number}" for number, name in enumerate(self.cables, start=2)}

        serials = {name: f"FOC{number:08}" for number, name in enumerate(self.cables)}
        chosen = self.cables if simulated == size else random.Random(seed).sample(self.list_leaves(), simulated)
        self.switches = {name: self._build_switch(name, serials[name]) for name in chosen}
        self.scripted = {name: ScriptedSwitch(serials[name]) for name in self.cables if name not in chosen}

    def get_switch(self, name: str) -> Any:
        return self.switches.get(name) or self.scripted[name]

    def put_spare(self, name: str) -> None:
        """Put a new chassis with the old version in the place of a switch."""
        self.switches[name] = self._build_switch(name, "FOC0SPARE01")
        self.dying.discard(name)
        for request in [request for request in self.requests if request[0] == name]:
            del self.requests[request]

    def _build_switch(self, name: str, serial: str) -> SimulatedSwitch:
        management = ManagementPath(address=self.addresses[name])
        switch = SimulatedSwitch(name, serial=serial, management=management, clock=self._clock, release="17.15")
        switch.edit(_SCP)
        with switch.access() as datastores:
            datastores.startup = datastores.running
        with switch.change_software() as device:
            device["platform"] = self.get_model(name)
            device["gnoi"]["rebootS"] = RELOAD_S
        switch.network = _Ports(self, name)
        return switch

    def get_version(self, name: str) -> str:
        """Return the committed version of a switch, such as 17.15.04."""
        if name in self.scripted:
            return self.scripted[name].version
        with self.switches[name].change_software() as device:
            return device["committed"][:8]

    def _get_running(self, name: str) -> str:
        return self.scripted[name].version if name in self.scripted else self.switches[name].operational["running"][:8]

    def has_link(self, name: str, other: str) -> bool:
        return self.get_switch(other).is_up and not (self._is_dark(name, other) or self._is_dark(other, name))

    def _is_dark(self, name: str, other: str) -> bool:
        is_faulty = name in self.faulty and self._get_running(name) == self.faulty[name]
        return is_faulty and other == self.cables[name][0]

    def is_reachable(self, name: str) -> bool:
        if not (self.get_switch(name).is_up and (name in self.scripted or self.switches[name].is_reachable())):
            return False
        seen = {name}
        waiting = [name]
        for near in waiting:
            if near in CORES or any(far in CORES and self.has_link(near, far) for far in self.cables[near]):
                return True
            found = [far for far in self.cables[near] if far not in seen and self.has_link(near, far)]
            seen.update(found)
            waiting += found
        return False

    def note_request(self, name: str, request: str) -> None:
        """Count an install request that a switch is about to get, and judge it if it reloads the switch."""
        self.requests[name, request, self._get_running(name)] += 1
        if request not in _RELOADS:
            return

        self.reloads.append((self._clock.wall(), name))
        self.violations += self.list_violations(name, lambda other: self.get_switch(other).is_up)

    @contextlib.asynccontextmanager
    async def open_session(self, endpoint: Any) -> AsyncIterator[NetconfSession]:
        """Take the place of SSH."""
        switch = self.switches[endpoint.name]
        await asyncio.sleep(0)
        if not self.is_reachable(endpoint.name):
            raise Unavailable("no connection", code=ErrorCode.NETCONF_UNAVAILABLE, subject=endpoint.name)

        connection = _Connection(self, endpoint)
        session = NetconfSession(connection, connection, NetconfLimits())
        try:
            session.capabilities = connection.greet()
            session.receive_notification = connection.receive_notification
            yield session
        finally:
            switch.end_session(connection.id)

    def open_shell(self, endpoint: Any) -> DirectShell:
        return DirectShell(_Flash(self, endpoint.name))


class _Connection(DirectConnection):
    def __init__(self, campus: SimulatedCampus, endpoint: Any) -> None:
        super().__init__(campus.switches[endpoint.name], endpoint, lambda _point: None)
        self._campus = campus

    def call(self, operation: Any, **options: Any) -> Any:
        campus = self._campus
        name = self.endpoint.name
        if not campus.is_reachable(name):
            raise ReplyLost("no reply", code=ErrorCode.NETCONF_REPLY_LOST, subject=name)

        request = etree.QName(operation)
        if request.namespace.endswith("install-rpc"):
            campus.note_request(name, request.localname)
        reply = super().call(operation, **options)

        campus.switches[name].advance_software()
        if request.localname == "activate" and name in campus.dying:
            campus.switches[name].set_power(is_on=False)
        return reply


class _Flash:
    """What `DirectShell` needs of a switch."""

    def __init__(self, campus: SimulatedCampus, name: str) -> None:
        self._switch = campus.switches[name]
        self.change = self._switch.change_software

    def now(self) -> float:
        return self._switch.clock.wall().timestamp()

    def read(self) -> dict[str, Any]:
        with self.change() as device:
            return device

    def take_fault(self, *_what: str) -> None:
        """There are none."""


class _Ports:
    """Gives one switch the ports and CDP neighbors that follow from the campus."""

    def __init__(self, campus: SimulatedCampus, name: str) -> None:
        self._campus = campus
        self._name = name

    def configure(self, _running: Any) -> None:
        """The state is derived when it is read."""

    def observe(self) -> dict[str, Any]:
        interfaces = []
        neighbors = []
        for number, other in enumerate(self._campus.cables[self._name], start=1):
            port = f"TenGigabitEthernet1/0/{number}"
            has_link = self._campus.has_link(self._name, other)
            rates = {"speed": 10**10, "inKbps": 0, "outKbps": 0}
            interfaces.append({"name": port, "oper": "up" if has_link else "down", **rates})
            if has_link:
                neighbors.append({"id": f"{other}.example.net", "interface": port})
        return {"interfaces": interfaces, "cdp": neighbors}
