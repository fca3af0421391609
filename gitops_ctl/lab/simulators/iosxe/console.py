"""The configuration mode of a simulated switch's console. It knows a few common commands, each also with `no`."""

import re
from collections.abc import Sequence
from typing import Final, NamedTuple

from lxml import etree

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.lab.simulators.iosxe.datastore import load_schema
from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch
from gitops_ctl.lab.simulators.netconf.errors import RpcFailure
from gitops_ctl.lab.simulators.netconf.tree import NETCONF


class _Command(NamedTuple):
    """A configuration command that the simulated console knows, such as `hostname NAME`.

    `mode` is the command whose submode it belongs to, or "" for a global one. `path` leads from there to the YANG node
    that it sets. The argument is that node's value, or the key of its list.
    """

    words: str
    argument: str
    path: str
    mode: str = ""


_COMMANDS: Final = (
    _Command("hostname", "NAME", "hostname"),
    _Command("ip domain name", "NAME", "ip/domain/name"),
    _Command("ip default-gateway", "ADDRESS", "ip/default-gateway"),
    _Command("logging host", "ADDRESS", "logging/host/ipv4-host-list"),
    _Command("ntp server", "ADDRESS", "ntp/server/server-list"),
    _Command("snmp-server contact", "TEXT", "snmp-server/contact"),
    _Command("snmp-server location", "TEXT", "snmp-server/location"),
    _Command("vlan", "ID", "vlan/vlan-list"),
    _Command("name", "NAME", "name", mode="vlan"),
    _Command("interface", "NAME", "interface"),
    _Command("description", "TEXT", "description", mode="interface"),
    _Command("shutdown", "", "shutdown", mode="interface"),
    _Command("switchport access vlan", "ID", "switchport-config/switchport/access/vlan/vlan", mode="interface"),
    _Command("switchport voice vlan", "ID", "switchport-config/switchport/voice/vlan/vlan", mode="interface"),
)
_INTERFACE_TYPES: Final = ("GigabitEthernet", "TenGigabitEthernet", "Vlan", "Loopback", "Port-channel")
_INTERFACE: Final = re.compile(r"([A-Za-z-]+) ?([0-9][0-9/.]*)")
_USER: Final = re.compile(r"username (\S+)(?: privilege ([0-9]+))?(?: (secret|password)(?: ([0789]))? (.+))?")
_Steps = list[tuple[str, str]]
"""The names of nodes, each with its value or its key."""

SYNOPSIS: Final = (
    *(f"{'  ' if item.mode else ''}{item.words} {item.argument}".rstrip() for item in _COMMANDS),
    "username NAME [privilege LEVEL] [secret|password [TYPE] TEXT]",
)


def enter_commands(switch: SimulatedSwitch, lines: Sequence[str], *, user: str) -> None:
    """Apply IOS configuration commands to a simulated switch's running configuration, as one change by `user`.

    Raises:
        Refused: USAGE, a line is unknown or the switch rejects it. Nothing is changed.
    """
    native = etree.Element(load_schema().children["native"].tag)
    mode = ""
    entry = _Steps()
    for number, text in enumerate(lines, start=1):
        line = text.strip().removeprefix("no ").lstrip()
        is_removal = line != text.strip()
        if line in ("", "!", "exit", "end"):
            mode = mode if line in ("", "!") else ""
        elif match := _USER.fullmatch(line):
            mode = ""
            for steps in _list_user_steps(match, is_removal=is_removal):
                _append_steps(native, steps, is_removal=is_removal)
        elif (parsed := _parse_command(line, mode, is_removal=is_removal)) is not None:
            command, steps = parsed
            _append_steps(native, entry + steps if command.mode else steps, is_removal=is_removal)
            if not command.mode:
                mode = "" if is_removal else command.words
                entry = steps
        else:
            # The line is not repeated, since it may hold a password.
            message = f"the simulated console does not know command {number}"
            raise Refused(message, code=ErrorCode.USAGE, hint="`gitops-ctl lab configure --help` lists its commands")
    try:
        switch.edit(native, user=user, is_checked=True)
    except RpcFailure as failure:
        message = f"the switch rejected the commands: {failure}"
        raise Refused(message, code=ErrorCode.USAGE, subject=switch.name, hint="correct the value") from None


def _parse_command(line: str, mode: str, *, is_removal: bool) -> tuple[_Command, _Steps] | None:
    """Match a console line to a known command. Return it with the YANG nodes that it sets, or None if none matches.

    `mode` is the current submode. As on IOS, a global command is also understood within one.
    """
    for command in _COMMANDS:
        if command.mode not in ("", mode) or not f"{line} ".startswith(f"{command.words} ") or not line.isprintable():
            continue
        value = line.removeprefix(command.words).strip()
        *parents, last = command.path.split("/")
        if command.words == "interface" and not command.mode:
            match = _INTERFACE.fullmatch(value)
            kinds = [kind for kind in _INTERFACE_TYPES if match and kind.lower().startswith(match[1].lower())]
            return (command, [(last, ""), (kinds[0], match[2])]) if match and kinds else None
        if is_removal or bool(value) == bool(command.argument):
            return command, [*((name, "") for name in parents), (last, value)]
    return None


def _list_user_steps(match: re.Match[str], *, is_removal: bool) -> list[_Steps]:
    name, privilege, kind, encryption, text = match.groups()
    user = ("username", name)
    settings = [[user, ("privilege", privilege)]] if privilege else []
    if kind:
        settings += [[user, (kind, ""), leaf] for leaf in (("encryption", encryption or "0"), (kind, text))]
    return [[user]] if is_removal or not settings else settings


def _append_steps(native: etree._Element, steps: _Steps, *, is_removal: bool) -> None:
    element = native
    schema = load_schema().children["native"]
    for name, value in steps:
        schema = schema.children[name]
        element = etree.SubElement(element, schema.tag)
        if schema.kind == "list":
            etree.SubElement(element, schema.key_nodes[0].tag).text = value
        elif value:
            element.text = value
    if is_removal:
        element.set(f"{{{NETCONF}}}operation", "remove")
