"""Reads and prints the running configuration of a simulated switch."""

import sys
from pathlib import Path

from lxml import etree

from gitops_ctl.api.object_names import build_object_name
from gitops_ctl.cli.connection import run_async
from gitops_ctl.cli.nac.device_access import read_device
from gitops_ctl.cli.output import echo
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import Refused
from gitops_ctl.devices.access.credentials import parse_ssh_endpoint
from gitops_ctl.devices.access.lab_clients import LAB_ADDRESS, LAB_USERNAME
from gitops_ctl.devices.config.explain.device_spec import read_device_spec
from gitops_ctl.devices.config.explain.raw_data import format_raw_data, import_resolvable
from gitops_ctl.devices.config.explain.text import RENDERING_NOTE, format_configuration
from gitops_ctl.devices.drivers.importing import load_importer
from gitops_ctl.devices.onboarding.communities import read_communities
from gitops_ctl.devices.yang.encoding.tree import build_xml
from gitops_ctl.devices.yang.profile import DeviceProfile
from gitops_ctl.devices.yang.tree import ConfigNode
from gitops_ctl.lab.devices.failures import send_request
from gitops_ctl.lab.devices.state import LabDirectory, LabPlan, LabSwitch
from gitops_ctl.server.lab_processes import LAB_KINDS


def build_login(directory: LabDirectory, plan: LabPlan) -> dict[str, bytes]:
    """Return the data of a credential Secret for a running lab. Its host key is pinned for any address."""
    key = directory.known_hosts.read_bytes().partition(b" ")[2]
    return {"username": LAB_USERNAME.encode(), "password": plan.password.encode(), "known_hosts": b"* " + key}


def print_configuration(name: str, *, form: str) -> None:
    """Print the running configuration of a simulated switch, without its secrets.

    `form` is `data` for Network as Code data, `cli` for IOS-XE commands, or `xml`.
    """
    directory, plan, switch = find_switch(name)
    if form == "cli" and switch.driver != "XE":
        raise Refused("only IOS-XE is rendered as commands", code=ErrorCode.USAGE, hint="use `-o data` or `-o xml`")
    importer = load_importer(switch.driver)
    profile = importer.build_profile(switch.release, switch.platform)
    tree = importer.parse(_read_running(directory, plan, switch.name), profile)
    echo(f"{switch.name} of the {directory.kind} lab:", err=True)
    if form == "xml":
        sys.stdout.write(etree.tostring(build_xml(tree), pretty_print=True, encoding="unicode"))
        return
    if form == "data":
        sys.stdout.write(format_raw_data(switch.name, import_resolvable(tree, profile), profile))
    else:
        echo(RENDERING_NOTE, err=True)
        echo(*format_as_commands(tree, profile))


def format_as_commands(tree: ConfigNode, profile: DeviceProfile) -> list[str]:
    """Return a running configuration as commands, without the values of its secrets. It modifies `tree`."""
    # The import leaves out an entry that a secret names, such as an SNMP community.
    communities = read_communities(tree, profile)
    configuration = communities.add_to(import_resolvable(tree, profile).configuration)
    return format_configuration(read_device_spec({"spec": {"source": {"inline": configuration}}}))


def _read_running(directory: LabDirectory, plan: LabPlan, name: str) -> etree._Element | None:
    """Return the running configuration of a switch, from its simulated console or else over NETCONF.

    A recorded device has no console.
    """
    if directory.requests.exists():
        return etree.fromstring(send_request(directory, "read", name=name))
    port = directory.read_ports()[name]
    endpoint = parse_ssh_endpoint(build_login(directory, plan), name=name, address=LAB_ADDRESS, port=port)
    return run_async(read_device(endpoint)).running


def find_switch(name: str) -> tuple[LabDirectory, LabPlan, LabSwitch]:
    """Return the running lab that has the switch `name`, with its plan and the switch, or raise Refused.

    Inside the checkout of a rehearsal, only that rehearsal is searched.
    """
    name = build_object_name(name)
    is_rehearsing = Path.cwd().is_relative_to(LabDirectory("rehearsal").checkout.resolve())
    names = []
    for directory in map(LabDirectory, LAB_KINDS[:1] if is_rehearsing else LAB_KINDS[::-1]):
        if directory.find_server() and directory.known_hosts.exists() and (plan := directory.read_plan()):
            for switch in plan.switches:
                if switch.name == name:
                    return directory, plan, switch
                names.append(switch.name)
    if not names:
        raise Refused("no lab is running", code=ErrorCode.USAGE, hint="start one with `gitops-ctl lab`")
    raise Refused(f"the lab has no switch {name}", code=ErrorCode.USAGE, hint=f"name one of {format_list(names)}")
