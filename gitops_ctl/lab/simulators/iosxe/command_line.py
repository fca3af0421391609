"""The output of a simulated switch for `ping`, `traceroute` and a few `show` commands."""

from collections.abc import Iterator
from typing import Any

from gitops_ctl.devices.drivers.iosxe.config.listing.builder import build_listing
from gitops_ctl.devices.yang.listing import format_paths
from gitops_ctl.lab.simulators.iosxe.models import list_rommon
from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch
from gitops_ctl.lab.simulators.netconf.tree import Tree, get_node


def answer_command(switch: SimulatedSwitch, command: str) -> str:
    """Return a simulated switch's output for a command sent as an SSH `exec` request, and log the command.

    An unknown command gets IOS's error "Line has invalid autocommand".
    """
    switch.commands.append(command)
    with switch.access() as datastores:
        native = datastores.running.get("native", {})
    state = switch.observe()
    verb, *words = command.split() or [""]
    if verb in ("ping", "traceroute") and words:
        vrf, (address, *options) = (words[1], words[2:]) if words[0] == "vrf" else ("default", words)
        is_answered = is_reachable(switch, native, vrf, address)
        lines = _format_ping(address, options, is_answered) if verb == "ping" else _format_trace(address, is_answered)
    elif command == "show running-config":
        lines = _show_running(switch)
    else:
        lines = _show(command, native, state)
    return "".join(f"\r\n{line}" for line in lines) or f'\r\nLine has invalid autocommand "{command}"'


def is_reachable(switch: SimulatedSwitch, native: Tree, vrf: str, address: str) -> bool:
    """Return True if the simulated switch's ping to `address` in `vrf` is answered.

    That is so for the address of one of its own interfaces in the VRF that is not shut down, and for an address in
    `reachable` of its operational state. `native` is its running configuration.
    """
    own = [found for _, found, entry in _list_interfaces(native) if "shutdown" not in entry and _get_vrf(entry) == vrf]
    return address in (*own, *switch.observe().get("reachable", {}).get(vrf, ()))


def _get_vrf(interface: Tree) -> str:
    return str(get_node(interface, "vrf", "forwarding") or "default")


def _list_interfaces(native: Tree) -> Iterator[tuple[str, str, Tree]]:
    for kind, entries in native.get("interface", {}).items():
        if kind == "Port-channel-subinterface":
            continue
        for (name,), entry in entries.items():
            yield f"{kind}{name}", get_node(entry, "ip", "address", "primary", "address") or "unassigned", entry


def _show_running(switch: SimulatedSwitch) -> Iterator[str]:
    native = switch.read()
    listing = [] if native is None else build_listing(native, switch.profile)
    paths = [line.path for line in listing if line.is_command and not line.path[0].startswith("version ")]
    yield from ("Building configuration...", "", "!", f"version {switch.profile.release}")
    yield from format_paths((*paths, *switch.text_only))
    yield "end"


def _show(command: str, native: Tree, state: dict[str, Any]) -> Iterator[str]:
    if command == "show version":
        yield f"Cisco IOS XE Software, Version {'.'.join(state['running'].split('.')[:3])}"
        yield f"Model Number                       : {state['platform']}"
        yield f"System Serial Number               : {state['serial']}"
    elif command in ("show boot", "show romvar"):
        yield from show_boot_settings(state, command)
    elif command == "show logging":
        yield from ("Log Buffer (102400 bytes):", "", *state.get("log", ()))
    elif _is_form_of(command, "show vlan brief", "show vlan"):
        yield from (f"VLAN {'Name':32} Status", f"---- {'-' * 32} ---------", f"1    {'default':32} active")
        for (number,), vlan in sorted(
            (get_node(native, "vlan", "vlan-list") or {}).items(), key=lambda v: int(v[0][0])
        ):
            if number != "1":
                yield f"{number:4} {vlan.get('name', f'VLAN{number:0>4}'):32} active"
    elif _is_form_of(command, "show ip interface brief", "show ip interface b"):
        yield f"{'Interface':26} {'IP-Address':15} Status"
        for name, address, entry in _list_interfaces(native):
            yield f"{name:26} {address:15} {'administratively down' if 'shutdown' in entry else 'up'}"
    elif command == "show cdp neighbors":
        yield f"{'Device ID':24} Local Intrfce"
        yield from (f"{neighbor['id']:24} {neighbor['interface']}" for neighbor in state["cdp"])


def show_boot_settings(state: dict[str, Any], command: str) -> Iterator[str]:
    """Yield the lines of `show romvar`, or else of `show boot`, as a Catalyst 9300 prints them."""
    members = list_rommon(state)
    if command == "show romvar":
        yield from (f'{name}="{value}"' for name, value in members[1].items())
        return
    if state.get("showsPathList"):  # https://github.com/networktocode/pyntc/issues/286
        for number, variables in members.items():
            if number > 1:
                yield from ("-" * 19, f"Switch {number}", "-" * 19)
            yield f"BOOT path-list      : {variables['BOOT']}"
            yield "Config file         : flash:/config.text"
            yield f"Manual Boot         : {variables.get('MANUAL_BOOT', 'no')}"
        return
    for number, variables in members.items():
        yield from ("-" * 27, f"Switch {number}", "-" * 27, "Boot Variables on next reload:")
        yield f"BOOT variable = {variables['BOOT']}" if variables["BOOT"] else "BOOT variable does not exist"
        yield f"Manual Boot = {variables.get('MANUAL_BOOT', 'no')}"


def _is_form_of(command: str, longest: str, shortest: str) -> bool:
    return longest.startswith(command) and command.startswith(shortest)


def _format_ping(address: str, options: list[str], is_answered: bool) -> Iterator[str]:
    count = int(options[options.index("repeat") + 1]) if "repeat" in options else 5
    yield "Type escape sequence to abort."
    yield f"Sending {count}, 100-byte ICMP Echos to {address}, timeout is 2 seconds:"
    yield ("!" if is_answered else ".") * count
    times = ", round-trip min/avg/max = 1/1/1 ms" if is_answered else ""
    yield f"Success rate is {100 * is_answered} percent ({count * is_answered}/{count}){times}"


def _format_trace(address: str, is_answered: bool) -> Iterator[str]:
    yield from ("Type escape sequence to abort.", f"Tracing the route to {address}")
    yield from [f"  1 {address} 1 msec 1 msec 1 msec"] if is_answered else (f"{n:3}  *  *  *" for n in range(1, 31))
