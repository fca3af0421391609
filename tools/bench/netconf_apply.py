"""One apply to one device, beside a bare ncclient transaction and Ansible's netconf_config with the same XML.

The device is netconfd with Cisco's YANG if GITOPS_CTL_YANG names the modules, and otherwise the simulator. Our side
is all that a worker does on the device: read, plan, edit, confirmed commit, second login, confirm, read back and save.
The references only lock, edit, commit and unlock, and check no host key.
"""

import asyncio
import json
import os
import subprocess
import time
from collections.abc import Awaitable, Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from lxml import etree
from ncclient import manager

from gitops_ctl.core.clock import SystemClock
from gitops_ctl.devices.access.netconf.client import NetconfClient, SshEndpoint
from gitops_ctl.devices.config.worker.change_steps import PlanSteps
from gitops_ctl.devices.config.worker.transaction.events import TransactionEvents
from gitops_ctl.devices.config.worker.transaction.model import (
    Attempt,
    PreparedChange,
    RunningConfig,
    TransactionResult,
)
from gitops_ctl.devices.config.worker.transaction.run import run_transaction
from gitops_ctl.devices.config.worker.transaction.state import TransactionContext
from gitops_ctl.devices.drivers.base import ConfigDriver
from gitops_ctl.devices.drivers.iosxe.config.driver import CONFIG_DRIVER
from gitops_ctl.devices.drivers.iosxe.config.native_xml import build_edit, parse_native
from gitops_ctl.devices.drivers.iosxe.config.profile import Profile
from gitops_ctl.devices.yang.plan.diff import compute_plan
from gitops_ctl.devices.yang.plan.ownership import decode_ownership
from gitops_ctl.devices.yang.tables.engine import render_configuration
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch
from tools.bench.figures import Figure, Report, Target
from tools.conformance.netconfd import BASE_NAMESPACE, LIMITS, NATIVE_NAMESPACE, Netconfd
from tools.conformance.plan_result import is_applied
from tools.conformance.yang_copies import copy_for_netconfd, find_modules
from tools.peers.environments import ANSIBLE, install_environment

_REMOVE_ALL = f'<native xmlns="{NATIVE_NAMESPACE}" xmlns:nc="{BASE_NAMESPACE}" nc:operation="remove"/>'


async def measure_apply(directory: Path, report: Report, *, sizes: list[tuple[int, int]], rounds: int) -> None:
    """Add two figures for each size, a pair of numbers of VLANs and of access ports."""
    ansible = await asyncio.to_thread(install_environment, ANSIBLE)
    with start_device() as (device, endpoint):
        write_private_key(directory, endpoint)
        for vlans, ports in sizes:
            configuration = build_configuration(vlans, ports)
            seconds = await run_rounds(
                device, endpoint, configuration, directory=directory, ansible=ansible, rounds=rounds
            )
            name = f"apply {vlans} VLANs and {ports} ports"
            ours = tuple(seconds["ours"])
            note = "netconfd" if isinstance(device, Netconfd) else "simulator"
            for other, bound in (("bare ncclient", 1.3), ("Ansible netconf_config", 1.0)):
                target = Target(bound, of_ratio=True)
                report.add(Figure(name, "s", ours, tuple(seconds[other]), other, target=target, note=note))


async def run_rounds(
    device: Netconfd | SimulatedSwitch,
    endpoint: SshEndpoint,
    configuration: dict[str, Any],
    *,
    directory: Path,
    ansible: Path,
    rounds: int,
) -> dict[str, list[float]]:
    """Time each contestant from an empty device, in alternating order, and check what it left there."""
    plan = compute_plan(render_configuration(configuration, Profile()), parse_native(None), decode_ownership(""))
    xml = f'<config xmlns="{BASE_NAMESPACE}">{etree.tostring(build_edit(plan), encoding="unicode")}</config>'
    contestants: dict[str, Callable[[], Awaitable[None]]] = {
        "ours": lambda: apply_with_transaction(endpoint, configuration),
        "bare ncclient": lambda: asyncio.to_thread(apply_with_ncclient, endpoint, xml, directory),
        "Ansible netconf_config": lambda: asyncio.to_thread(apply_with_ansible, endpoint, xml, directory, ansible),
    }
    seconds: dict[str, list[float]] = {name: [] for name in contestants}
    for number in range(rounds):
        for name in reversed(contestants) if number % 2 else contestants:
            device.edit(_REMOVE_ALL)
            began = time.perf_counter()
            await contestants[name]()
            seconds[name].append(time.perf_counter() - began)
            if not is_applied(plan, parse_native(device.read())):
                raise RuntimeError(f"{name} did not configure the device")
    return seconds


def build_configuration(vlans: int, ports: int) -> dict[str, Any]:
    ethernets = [
        {
            "type": "GigabitEthernet",
            "id": f"1/0/{number}",
            "description": f"desk {number}",
            "switchport": {"mode": "access", "access_vlan": 2 + number % vlans},
        }
        for number in range(1, ports + 1)
    ]
    return {
        "vlan": {"vlans": [{"id": number, "name": f"vlan-{number}"} for number in range(2, vlans + 2)]},
        "interfaces": {"ethernets": ethernets},
    }


def write_private_key(directory: Path, endpoint: SshEndpoint) -> None:
    """The references take a key only from a file."""
    directory.mkdir(parents=True, exist_ok=True)
    (directory / "key").touch(mode=0o600)
    (directory / "key").write_text(endpoint.login.private_key)


@contextmanager
def start_device() -> Iterator[tuple[Netconfd | SimulatedSwitch, SshEndpoint]]:
    if yang := os.environ.get("GITOPS_CTL_YANG"):
        with Netconfd(copy_for_netconfd(find_modules(Path(yang)))) as netconfd:
            yield netconfd, netconfd.endpoint
    else:
        with SwitchServer() as server:
            switch = SimulatedSwitch("access-1", management=None)
            yield switch, server.add(switch)


async def apply_with_transaction(
    endpoint: SshEndpoint, configuration: dict[str, Any], driver: ConfigDriver = CONFIG_DRIVER
) -> None:
    profile = driver.profile_type()
    desired = render_configuration(configuration, profile)
    ownership = decode_ownership("")

    async def prepare(observation: RunningConfig) -> PreparedChange:
        plan = compute_plan(desired, driver.parse(observation.payload, desired.mask, profile), ownership)
        return PlanSteps(driver, plan, profile).prepare()

    class Unrecorded(TransactionEvents):
        async def store_step(self, attempt: Attempt) -> None:
            """The API server is not part of this comparison."""

    context = TransactionContext(
        driver=driver,
        client=NetconfClient(limits=LIMITS),
        endpoint=endpoint,
        filter=driver.build_filter(desired, ownership, profile),
        events=Unrecorded(),
        clock=SystemClock(),
        digest_key=b"bench",
    )
    outcome = await run_transaction(context, prepare)
    if outcome.result is not TransactionResult.APPLIED:
        raise RuntimeError(f"{outcome.reason}: {outcome.message}")


def apply_with_ncclient(endpoint: SshEndpoint, xml: str, directory: Path) -> None:
    login = endpoint.login
    credential = {"password": login.password} if login.password else {"key_filename": str(directory / "key")}
    options = {"hostkey_verify": False, "allow_agent": False, "look_for_keys": False, "timeout": LIMITS.rpc_s}
    connection = manager.connect(
        host=endpoint.address, port=endpoint.port, username=login.username, **credential, **options
    )
    with connection as session, session.locked("candidate"):
        session.timeout = LIMITS.rpc_s
        session.edit_config(target="candidate", config=xml)
        session.commit()


def apply_with_ansible(endpoint: SshEndpoint, xml: str, directory: Path, environment: Path) -> None:
    login = endpoint.login
    variables = {
        "ansible_host": endpoint.address,
        "ansible_port": endpoint.port,
        "ansible_user": login.username,
        **(
            {"ansible_password": login.password} if login.password else {"ansible_private_key_file": f"{directory}/key"}
        ),
    }
    task = {"ansible.netcommon.netconf_config": {"content": xml, "target": "candidate", "commit": True}}
    run_playbook(directory, environment, {"tasks": [task]}, {"device": variables})


def run_playbook(
    directory: Path, environment: Path, play: dict[str, Any], hosts: dict[str, Any], *, forks: int = 5
) -> None:
    """One run of ansible-playbook over NETCONF, as a user starts it. `hosts` has the variables of each."""
    variables = {
        "ansible_connection": "ansible.netcommon.netconf",
        "ansible_network_os": "default",
        "ansible_command_timeout": int(LIMITS.rpc_s),
        "ansible_python_interpreter": str(environment / "bin" / "python"),
    }
    playbook = directory / "playbook.json"
    inventory = directory / "inventory.json"
    playbook.write_text(json.dumps([{"hosts": "all", "gather_facts": False, **play}]))
    inventory.write_text(json.dumps({"all": {"hosts": hosts, "vars": variables}}))
    settings = {
        "PATH": f"{environment}/bin:{os.defpath}",
        "HOME": str(directory),
        "LC_ALL": "C.UTF-8",
        "ANSIBLE_HOST_KEY_CHECKING": "false",
        "ANSIBLE_PARAMIKO_LOOK_FOR_KEYS": "false",
    }
    command = [environment / "bin" / "ansible-playbook", f"--forks={forks}", "--inventory", inventory, playbook]
    run = subprocess.run(command, env=settings, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    if run.returncode:
        raise RuntimeError(f"ansible-playbook failed: {(run.stdout + run.stderr)[-2000:]}")
