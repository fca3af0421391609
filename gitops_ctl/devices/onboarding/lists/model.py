"""The devices that a list names, and the checks that hold for every kind of list."""

import ipaddress
import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Final

from gitops_ctl.api.object_names import build_object_name
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused

NETCONF_PORT: Final = 830
UNKNOWN_JUMP_HOST: Final = "USER@HOST"
_HOST_NAME: Final = re.compile(r"(?=.{1,253}$)([a-z0-9]([-a-z0-9]*[a-z0-9])?\.)*[a-z0-9]([-a-z0-9]*[a-z0-9])?")
_ADDRESS_HINT: Final = "write an IP address or a host name, such as 192.0.2.1, sw1.example.net:830 or [2001:db8::1]:830"
MAX_DEVICES: Final = 100_000
_IOS: Final = re.compile(r"(?<![a-z])(cisco)?(ios(x[er]v?|v|vl)?|x[er]v?|xrd)(?![a-z])")
_CISCO_MODEL: Final = re.compile(
    r"(cisco\W*)?(catalyst|cat[ -]?[0-9]|ws-c|c[0-9]{3,4}|(isr|asr|csr|ncs|ie|ir)[ -]?[0-9]|(isr|asr|csr|ncs)$)"
)
_NO_SYSTEM: Final = re.compile(
    r"cisco|switch|router|access|core|distribution|edge|stack|l[23]|autodetect|unknown|none|n|a|tbd|v?[0-9]+[a-z]{0,3}"
)
"""A text of such words says nothing against IOS: a role, a bare release or model number, or the maker alone."""
_OTHER_SYSTEM: Final = re.compile(r"nx.?os|nexus|meraki|aireos|apple|(?<![a-z])(asa|ftd|aci|ap)(?![a-z])")
"""These come with the words of IOS, as in `Catalyst 9120 AP`."""


@dataclass(frozen=True, slots=True)
class ListedDevice:
    """One device of a list.

    Attributes:
        port: of NETCONF; None if the list does not say.
        jump_host: what the list says of the way to it, as `[USER@]HOST[:PORT]` or UNKNOWN_JUMP_HOST.
        place: where it is listed, for messages.
        site: where it stands, if the list says. That is one of its `groups` too.
    """

    name: str
    host: str
    port: int | None = None
    username: str = ""
    groups: tuple[str, ...] = ()
    place: str = ""
    jump_host: str = ""
    site: str = ""

    @property
    def object_name(self) -> str:
        return build_object_name(self.name)


@dataclass(frozen=True, slots=True)
class DeviceList:
    """The devices of a list, and notes on what was left out."""

    devices: tuple[ListedDevice, ...]
    notes: tuple[str, ...] = ()


def build_refusal(message: str, place: str, hint: str) -> Refused:
    """Build the error for a list that cannot be used."""
    return Refused(message, code=ErrorCode.DEVICE_LIST_INVALID, subject=place, hint=hint)


def build_device(
    name: str, address: str, place: str, *, port: str = "", username: str = "", groups: Iterable[str] = ()
) -> ListedDevice:
    """Validate the fields of one entry of a list, and return the device. Without a name, it is named after its address.

    Errors quote no field, because a misplaced one can be a password.
    """
    host, attached_port = _parse_address(address, place)
    numbers = {_parse_port(text, place) for text in (attached_port, port) if text}
    if len(numbers) > 1:
        raise build_refusal("the device has two different ports", place, "give the NETCONF port once")
    if not name or is_ip_address(name):
        name = _derive_name(name or host)
    if not name.isprintable() or not build_object_name(name):
        hint = "use one line of at most 253 characters, with an ASCII letter or digit"
        raise build_refusal("this cannot be the name of a device", place, hint)
    return ListedDevice(name, host, next(iter(numbers), None), username, tuple(dict.fromkeys(groups)), place)


def is_ip_address(text: str) -> bool:
    """Return True for an IPv4 or IPv6 address, with or without a prefix length."""
    try:
        ipaddress.ip_interface(text)
    except ValueError:
        return False
    return True


def is_other_system(platform: str) -> bool:
    """Return True if a platform text names something that is not known to be IOS-XE or IOS-XR.

    A listed device is offered the password of the switches, so an unknown name counts as another system. An empty text,
    or one of only generic words such as `cisco` or `switch`, gives False.
    """
    text = platform.lower().replace("_", " ")
    is_ours = names_ios(text) or _CISCO_MODEL.match(text) or all(map(_NO_SYSTEM.fullmatch, re.findall(r"\w+", text)))
    return not is_ours or _OTHER_SYSTEM.search(text) is not None


def names_ios(platform: str) -> bool:
    """Return True if a platform text mentions IOS, IOS-XE or IOS-XR, as `cisco_xe` and `IOS XR 7` do."""
    return _IOS.search(platform.lower()) is not None


def require_within_limit(count: int, place: str) -> None:
    """Refuse a list with more than MAX_DEVICES entries."""
    if count > MAX_DEVICES:
        hint = "check its ranges and filters, or onboard it in parts"
        raise build_refusal(f"the list has more than {MAX_DEVICES:,} entries", place, hint)


def _parse_address(text: str, place: str) -> tuple[str, str]:
    """Split `HOST[:PORT]` into the normalized IP address or host name, and the port's text, which may be empty.

    An invalid host is refused.
    """
    host = text
    port = ""
    if match := re.fullmatch(r"\[([^\]]*)\](?::(.*))?", text) or re.fullmatch(r"([^:]*):([^:]+)", text):
        host = match[1]
        port = match[2] or ""
    if is_ip_address(host):
        return str(ipaddress.ip_interface(host).ip), port
    # A resolver would read 10.1 as 10.0.0.1, and 010 as 8.
    if re.fullmatch(r"[0-9.,/]+", host):
        hint = "write four numbers up to 255, without leading zeros; in a spreadsheet, format the column as text"
        raise build_refusal("the address is not a valid IPv4 address", place, hint)
    host = host.lower().removesuffix(".")
    if not _HOST_NAME.fullmatch(host) or re.search(r"^([0-9]+\.){3}[^.]*$|\.[0-9]+$", host):
        raise build_refusal("the address is neither an IP address nor a host name", place, _ADDRESS_HINT)
    return host, port


def _parse_port(text: str, place: str) -> int:
    match = re.fullmatch(r"([0-9]{1,5})([.,]0{1,2})?", text)
    if match is None or not 0 < int(match[1]) < 2**16:
        raise build_refusal("the port is not a number from 1 to 65535", place, "give the NETCONF port, or none for 830")
    return int(match[1])


def _derive_name(host: str) -> str:
    return re.sub(r"[.:]+", "-", host).strip("-") if is_ip_address(host) else host.partition(".")[0]


def describe_skipped(names_by_reason: Mapping[str, Sequence[str]]) -> tuple[str, ...]:
    """Return a note for each reason for which devices were skipped, with their names."""
    return tuple(f"Skipped, {reason}: {', '.join(names)}" for reason, names in names_by_reason.items())


def combine_lists(lists: Iterable[DeviceList], *, default_port: int = NETCONF_PORT) -> DeviceList:
    """Join device lists and their notes, and give `default_port` to each device that has no port.

    Raises:
        Refused: two devices have the same name, or the same address and port, or there is no device.
    """
    by_name: dict[str, ListedDevice] = {}
    by_address: dict[tuple[str, int | None], ListedDevice] = {}
    notes: list[str] = []
    for listed in lists:
        notes += listed.notes
        for entry in listed.devices:
            device = replace(entry, port=entry.port or default_port)
            if (first := by_name.setdefault(device.object_name, device)) is not device:
                message = f"{device.name} is also listed at {first.place}"
                if first.name != device.name:
                    message = f"{device.name} and {first.name} ({first.place}) both get the name {device.object_name}"
                raise build_refusal(message, device.place, "list each device once, under a name of its own")
            if (first := by_address.setdefault((device.host, device.port), device)) is not device:
                message = (
                    f"{device.name} has the same address as {first.name} ({first.place}): "
                    f"{device.host}, port {device.port}"
                )
                raise build_refusal(message, device.place, "correct the address or the NETCONF port of one of them")
    if not by_name:
        message = ". ".join(("the list has no IOS-XE or IOS-XR device", *notes))
        raise build_refusal(message, "", "name at least one device with its address, such as sw1=192.0.2.1")
    return DeviceList(tuple(by_name.values()), tuple(notes))
