"""The references of the fleet benchmark: Nornir with ncclient, and Ansible. Each is one process, as a user starts it.

They lock, edit, commit, unlock and save with XML that is ready, and check no host key. The careful script adds what an
engineer would: a backup, a confirmed commit, a second login and a read-back.
"""

import json
import subprocess
from pathlib import Path

from gitops_ctl.devices.drivers.iosxe.session import CISCO_IA
from tools.bench.fleet_change_switches import Change, SwitchFleet
from tools.bench.netconf_apply import run_playbook
from tools.peers.environments import NORNIR, install_environment

THREADS = 20
"""Nornir's default."""
FORKS = THREADS
"""Ansible's own default is five."""

_RUN = """
import sys
runner = dict(plugin="threaded", options=dict(num_workers=int(sys.argv[1])))
InitNornir(runner=runner, logging=dict(enabled=False)).run(configure).raise_on_error()
"""

PLAIN_SCRIPT = f"""
from ncclient import manager
from ncclient.xml_ import to_ele
from nornir import InitNornir
def configure(task):
    host, checks = task.host, dict(hostkey_verify=False, allow_agent=False, look_for_keys=False)
    with manager.connect(host=host.hostname, port=host.port, username=host.username, password=host.password, **checks) as session:
        with session.locked("candidate"):
            session.edit_config(target="candidate", config=host["config"])
            session.commit()
        session.dispatch(to_ele('<save-config xmlns="{CISCO_IA}"/>'))
{_RUN}
"""

CAREFUL_SCRIPT = f"""
from pathlib import Path
from lxml import etree
from ncclient import manager
from ncclient.xml_ import to_ele
from nornir import InitNornir
def connect(host):
    checks = dict(hostkey_verify=False, allow_agent=False, look_for_keys=False)
    return manager.connect(host=host.hostname, port=host.port, username=host.username, password=host.password, **checks)
def list_values(root):
    return {{(node.tag, node.text) for node in root.iter() if len(node) == 0}}
def configure(task):
    host = task.host
    wanted = to_ele(host["config"])[0]
    selection = etree.Element(wanted.tag)
    selection.extend(etree.Element(section.tag) for section in wanted)
    with connect(host) as session:
        Path(host.name + ".backup.xml").write_text(session.get_config("running").data_xml)
        with session.locked("candidate"):
            session.edit_config(target="candidate", config=host["config"])
            session.commit(confirmed=True, timeout="120")
            with connect(host) as second:
                running = second.get_config("running", filter=("subtree", selection)).data_ele
            if not list_values(wanted) <= list_values(running):
                raise RuntimeError("the read-back lacks the change, so it is not confirmed")
            session.commit()
        session.dispatch(to_ele('<save-config xmlns="{CISCO_IA}"/>'))
{_RUN}
"""


def install_nornir() -> Path:
    """Return its environment, with the bytecode that the first run would otherwise have to write."""
    environment = install_environment(NORNIR)
    subprocess.run([environment / "bin" / "python", "-m", "compileall", "-q", environment / "lib"], check=True)
    return environment


def apply_with_nornir(
    directory: Path, environment: Path, script: str, fleet: SwitchFleet, change: Change, *, threads: int = THREADS
) -> None:
    username, password = fleet.get_login()
    login = {"hostname": "127.0.0.1", "username": username, "password": password}
    hosts = {
        name: {**login, "port": port, "data": {"config": change.build_config(name)}}
        for name, port in fleet.get_ports().items()
    }
    (directory / "hosts.yaml").write_text(json.dumps(hosts))
    subprocess.run([environment / "bin" / "python", "-c", script, str(threads)], cwd=directory, env={}, check=True)


def apply_with_ansible(directory: Path, environment: Path, fleet: SwitchFleet, change: Change) -> None:
    """The play runs in batches, because Ansible keeps a process for each connection until its batch ends."""
    username, password = fleet.get_login()
    hosts = {
        name: {"ansible_port": port, "config": change.build_config(name)} for name, port in fleet.get_ports().items()
    }
    play = {
        "serial": FORKS,
        "vars": {"ansible_host": "127.0.0.1", "ansible_user": username, "ansible_password": password},
        "tasks": [
            {"ansible.netcommon.netconf_config": {"content": "{{ config }}", "target": "candidate", "commit": True}},
            {"ansible.netcommon.netconf_rpc": {"rpc": "save-config", "xmlns": CISCO_IA}},
        ],
    }
    run_playbook(directory, environment, play, hosts, forks=FORKS)
