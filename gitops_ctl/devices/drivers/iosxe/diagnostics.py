"""The allow-list of read-only IOS-XE commands, and how to interpret their output. `diagnose --list` prints them."""

import re
from collections.abc import Mapping, Sequence
from ipaddress import ip_address
from typing import TYPE_CHECKING, Final

from lxml import etree

from gitops_ctl.api.cisco.device_operation import MAX_COMMAND_LENGTH
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.devices.access.operational.health import HealthEntry, PingTarget
from gitops_ctl.devices.access.operational.model import DeviceReading
from gitops_ctl.devices.drivers.diagnostics import DiagnosticCommand
from gitops_ctl.devices.drivers.iosxe.operational.parser import MODELS
from gitops_ctl.devices.drivers.iosxe.operational.ping import ping_targets

if TYPE_CHECKING:
    from gitops_ctl.devices.access.netconf.client import NetconfSession

SHOW_WITH_ARGUMENTS: Final = (
    "access-lists",
    "access-session",
    "arp",
    "authentication sessions",
    "bfd neighbors",
    "bgp",
    "cdp neighbors",
    "environment",
    "etherchannel",
    "interfaces",
    "ip arp",
    "ip bgp",
    "ip cef",
    "ip dhcp snooping binding",
    "ip eigrp neighbors",
    "ip igmp groups",
    "ip interface",
    "ip mroute",
    "ip ospf neighbor",
    "ip pim neighbor",
    "ip route",
    "ipv6 interface",
    "ipv6 neighbors",
    "ipv6 route",
    "isis neighbors",
    "lacp",
    "lldp neighbors",
    "mac address-table",
    "nve",
    "power inline",
    "processes cpu",
    "spanning-tree",
    "switch",
    "telemetry ietf subscription",
    "vlan",
    "vrf",
)
SHOW_WITHOUT_ARGUMENTS: Final = (
    "app-hosting list",
    "boot",
    "clock",
    "install summary",
    "inventory",
    "ip ospf interface brief",
    "license summary",
    "logging",
    "ntp associations",
    "ntp status",
    "platform",
    "platform resources",
    "processes memory sorted",
    "redundancy",
    "standby brief",
    "version",
    "vrrp brief",
    "vtp status",
)
"""Longer forms of some write a file, as `show logging process … to-file` does, or print a key."""
_OPTIONS: Final[Mapping[str, Mapping[str, range | str]]] = {
    "ping": {"source": "INTERFACE", "repeat": range(1, 51), "size": range(36, 18025), "df-bit": ""},
    "traceroute": {"source": "INTERFACE", "numeric": "", "timeout": range(1, 11), "probe": range(1, 11)},
}
"""What follows each option: a number, a word, or nothing."""
_FORBIDDEN: Final = re.compile(r"[^A-Za-z0-9 _./:-]|//")
_REJECTION: Final = re.compile(
    r"Line has invalid autocommand|(% ?)?(Command )?[Aa]uthorization failed|% ?(Invalid|Incomplete|Ambiguous|Unrecog)"
)
_LIVE_TOOLS_SINCE: Final = (17, 15)


def parse_command(text: str) -> DiagnosticCommand:
    """Return the command to send for what a user typed; raises Refused unless it only reads.

    The keywords are sent in full, so that the device cannot read an abbreviation as another command.
    """
    if found := _FORBIDDEN.search(text):
        hint = "use letters, digits and _ . / : - only; to filter the output, pipe it into grep on your machine"
        raise _refuse(f"the command has {found[0]!r}, which could start another command or a redirect", hint)
    first, *words = text.split() or [""]
    verb = next((verb for verb in ("show", *_OPTIONS) if len(first) > 1 and verb.startswith(first.lower())), "")
    if not verb:
        raise _refuse(f"{first!r} is no read-only command", "start with show, ping or traceroute")
    command = _parse_show(words) if verb == "show" else _parse_probe(verb, words)
    if len(command.text) > MAX_COMMAND_LENGTH:
        raise _refuse(f"the command is longer than {MAX_COMMAND_LENGTH} characters", "shorten it")
    return command


def _parse_show(words: Sequence[str]) -> DiagnosticCommand:
    typed = " ".join(("show", *words))
    allowed = [entry.split() for entry in (*SHOW_WITH_ARGUMENTS, *SHOW_WITHOUT_ARGUMENTS)]
    matches = [
        entry
        for entry in allowed
        if len(entry) <= len(words) and all(map(str.startswith, entry, map(str.lower, words), strict=False))
    ]

    def rank(entry: list[str]) -> tuple[int, bool]:
        """Rank a matching entry: the longest wins, and `ip` is no abbreviation of `ipv6`."""
        return len(entry), entry[0] == words[0].lower()

    matches = [entry for entry in matches if rank(entry) == max(map(rank, matches))]
    if not matches:
        hint = "`gitops-ctl diagnose --list` has the commands; `gitops-ctl nac history` shows the configuration"
        raise _refuse(f"`{typed}` is not on the allow-list", hint)
    if len(matches) > 1:
        names = " or ".join(f"`show {' '.join(entry)}`" for entry in matches)
        raise _refuse(f"`{typed}` is ambiguous", f"write {names}")
    name = " ".join(matches[0])
    arguments = words[len(matches[0]) :]
    if arguments and name in SHOW_WITHOUT_ARGUMENTS:
        raise _refuse(f"`show {name}` is allowed only without arguments", f"remove `{' '.join(arguments)}`")
    return DiagnosticCommand(" ".join(("show", name, *arguments)))


def _parse_probe(verb: str, words: Sequence[str]) -> DiagnosticCommand:
    """Parse a ping or a traceroute, which must name an IP address.

    Without an address, IOS would ask for one; for a name, it would wait for DNS.
    """
    hint = f"write {_format_usage(verb)}"
    vrf = words[:2] if words and words[0] == "vrf" else []
    address, *options = words[len(vrf) :] or [""]
    try:
        address = str(ip_address(address))
    except ValueError:
        raise _refuse(f"{verb} needs an IPv4 or IPv6 address, not {address!r}", hint) from None

    # Only the listed options pass, and their numbers are limited: `repeat 50`, but not `repeat 100000`.
    rest = iter(options)
    for option in rest:
        if (takes := _OPTIONS[verb].get(option)) is None:
            raise _refuse(f"{verb} has no option {option!r}", hint)
        is_flag = not takes  # such as `df-bit`
        if is_flag:
            continue
        value = next(rest, "")
        if not _is_option_value(value, takes):
            raise _refuse(f"{value!r} is no value for {option}", hint)

    # A ping without options can be sent over NETCONF. Any other probe needs the command line.
    target = PingTarget("".join(vrf[1:]), address) if verb == "ping" and not options else None
    return DiagnosticCommand(" ".join((verb, *vrf, address, *options)), target)


def _is_option_value(value: str, takes: range | str) -> bool:
    if isinstance(takes, range):
        # The length is checked first, because `int` raises an error for thousands of digits.
        return value.isdecimal() and len(value) < 9 and int(value) in takes
    return bool(value)


def _format_usage(verb: str) -> str:
    values = {
        name: f"{takes[0]}-{takes[-1]}" if isinstance(takes, range) else takes for name, takes in _OPTIONS[verb].items()
    }
    return f"{verb} [vrf NAME] ADDRESS " + " ".join(f"[{f'{name} {value}'.strip()}]" for name, value in values.items())


def list_commands() -> list[str]:
    """Return the allow-list, for people."""
    shows = [*(f"show {name} ..." for name in SHOW_WITH_ARGUMENTS), *(f"show {n}" for n in SHOW_WITHOUT_ARGUMENTS)]
    return [*map(_format_usage, _OPTIONS), *sorted(shows)]


def _refuse(message: str, hint: str) -> Refused:
    return Refused(message, code=ErrorCode.USAGE, hint=hint)


def is_rejected(output: str) -> bool:
    """Return True if the output says that the device did not run the command.

    Only the last line counts: a banner can come before it, and a log can quote such a line.
    """
    return _REJECTION.match(output.rstrip().rpartition("\n")[2].strip()) is not None


def is_unanswered(output: str) -> bool:
    """Return True if the output ends with a ping's success rate of zero."""
    return output.rstrip().rpartition("\n")[2].startswith("Success rate is 0 percent")


async def ping(session: NetconfSession, target: PingTarget, clock: Clock) -> DeviceReading[list[HealthEntry]] | None:
    """Ping `target` from the device with the live tools RPC, or return None if its release is older than 17.15.

    The release is read first, because a refusal does not tell whether the job has started.
    """
    reply = await session.get_config("running", etree.fromstring(f'<native xmlns="{MODELS}native"><version/></native>'))
    version = "".join(root.findtext("{*}version", "") for root in reply.data)
    if tuple(map(int, re.findall("[0-9]{1,4}", version))) < _LIVE_TOOLS_SINCE:
        return None
    return await ping_targets(session, [target], clock)
