"""The background process of a lab. It runs as a module with the kind of the lab as its argument, until SIGTERM."""

import json
import os
import resource
import signal
import sys
import threading
from contextlib import suppress
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError
from gitops_ctl.core.system.private_file import write_private
from gitops_ctl.devices.access.lab_clients import LAB_USERNAME
from gitops_ctl.devices.drivers.model import TransactionMode
from gitops_ctl.devices.recording.file import read_recording
from gitops_ctl.lab.devices.failures import LabFailures, listen_for_requests
from gitops_ctl.lab.devices.state import LabDirectory, LabPlan, LabSwitch
from gitops_ctl.lab.simulators.cables import connect_devices, connect_outside, learn_hosts
from gitops_ctl.lab.simulators.iosxe.management import ManagementPath
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.lab.simulators.iosxe.switch import (
    CANDIDATE_WITHOUT_TIMER,
    CONFIRMED_COMMIT,
    SESSION_BOUND_COMMIT,
    WRITABLE_RUNNING,
    SimulatedSwitch,
)
from gitops_ctl.lab.simulators.iosxr.configuration import ManagementPort
from gitops_ctl.lab.simulators.iosxr.router import SimulatedRouter
from gitops_ctl.lab.simulators.logins import DeviceLogins
from gitops_ctl.lab.simulators.recorded import build_recorded_device
from gitops_ctl.server.lab_processes import LAB_KINDS
from gitops_ctl.server.state import hold_lock
from gitops_ctl.workflows.twins.cabling.records import OutsideNeighbor

_CAPABILITIES: Final = {
    TransactionMode.CONFIRMED_COMMIT: CONFIRMED_COMMIT,
    TransactionMode.SESSION_BOUND_COMMIT: SESSION_BOUND_COMMIT,
    TransactionMode.CANDIDATE_WITHOUT_TIMER: CANDIDATE_WITHOUT_TIMER,
    TransactionMode.WRITABLE_RUNNING: WRITABLE_RUNNING,
    TransactionMode.READ_ONLY: (),
}


def build_switch(planned: LabSwitch) -> SimulatedSwitch:
    """Return a simulated switch with the planned configuration as both its running and its startup configuration."""
    switch = SimulatedSwitch(
        planned.name,
        serial=planned.serial,
        capabilities=_CAPABILITIES[TransactionMode(planned.mode)],
        management=ManagementPath("Vlan", *planned.management) if planned.management else None,
        release=planned.release,
        platform=planned.platform,
    )
    switch.edit(planned.native)
    if planned.text_only is not None:
        switch.text_only = list(map(tuple, planned.text_only))
        # The simulator's usual uplinks would be made up.
        switch.operational |= {"interfaces": [], "cdp": []}
    if planned.ports is not None:
        switch.set_ports(planned.ports)
    for port in switch.operational["interfaces"]:
        if port["name"] in planned.unlinked:
            port["oper"] = "down"
    for name, vlans in planned.learned.items():
        learn_hosts(switch, name, vlans)
    for fields in planned.outside:
        connect_outside(switch, OutsideNeighbor(*fields))
    with switch.access() as datastores:
        datastores.startup = datastores.running
    return switch


def build_router(planned: LabSwitch) -> SimulatedRouter:
    """Return a simulated IOS-XR router with the planned configuration committed."""
    management = ManagementPort(*planned.management) if planned.management else None
    router = SimulatedRouter(planned.name, serial=planned.serial, management=management, release=planned.release)
    router.edit(planned.native)
    return router


def build_devices(plan: LabPlan) -> list[SimulatedSwitch | SimulatedRouter]:
    """Return the devices of a plan, with their cables."""
    devices = {item.name: build_router(item) if item.driver == "XR" else build_switch(item) for item in plan.switches}
    for name, port, other, other_port in plan.cables:
        connect_devices(devices[name], port, devices[other], other_port, has_cdp=True)
    return list(devices.values())


def serve(lab: LabDirectory) -> None:
    """Serve a lab's simulated devices over SSH until SIGTERM or SIGINT, on the ports of the last start if free.

    Once they listen, their ports and host keys are written to the lab's directory.
    """
    signals = {signal.SIGTERM, signal.SIGINT}
    # Each switch has a socket.
    with suppress(ValueError, OSError):
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    with hold_lock(lab.lock, busy=BlockedError("the lab is already running", code=ErrorCode.LOCAL_BUSY)):
        plan = lab.read_plan()
        earlier = lab.read_ports()
        ports = {}
        assert plan is not None
        is_recorded = lab.kind == "recording"
        switches = [build_recorded_device(read_recording(lab.recording))] if is_recorded else build_devices(plan)
        signal.pthread_sigmask(signal.SIG_BLOCK, signals)
        seed = bytes.fromhex(plan.host_key_seed)
        with SwitchServer(username=LAB_USERNAME, password=plan.password, host_key_seed=seed) as server:
            for switch in switches:
                try:
                    ports[switch.name] = server.add(switch, port=earlier.get(switch.name, 0)).port
                except OSError:
                    ports[switch.name] = server.add(switch).port
            if lab.kind == "example":
                server.logins = {switch.name: DeviceLogins(switch) for switch in switches}
            if not is_recorded:
                by_name = {switch.name: switch for switch in switches if isinstance(switch, SimulatedSwitch)}
                requests = listen_for_requests(lab, LabFailures(lab, server, by_name))
                threading.Thread(target=requests.serve_forever, args=(None,), daemon=True).start()
            write_private(lab.ports_file, json.dumps(ports).encode())
            write_private(lab.known_hosts, server.build_credentials()["known_hosts"])
            signal.sigwait(signals)


if __name__ == "__main__":
    if os.getpgrp() != os.getpid():
        os.setsid()
    serve(LabDirectory(next(kind for kind in LAB_KINDS if kind == sys.argv[1])))
