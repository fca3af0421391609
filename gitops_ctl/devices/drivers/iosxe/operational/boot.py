"""Parses how each supervisor and stack member boots next. No I/O.

device-hardware-oper lists the ROMMON variables since its revision of March 2024, but not on a Catalyst 9400. Other
devices show them only on the command line.
"""

import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Final

from gitops_ctl.devices.access.operational.leaves import XmlTrees, get_leaf, iter_entries
from gitops_ctl.devices.drivers.iosxe.operational.parser import LeafReader

IGNORE_STARTUP: Final = "SWITCH_IGNORE_STARTUP_CFG"
VARIABLES: Final = ("BOOT", "MANUAL_BOOT", "BOOTMODE", IGNORE_STARTUP, "BAUD")
"""BAUD is always set. It tells a device without a BOOT variable from one that lists no variables."""

_SHOWN_NAMES: Final = {"BOOT path-list": "BOOT", "Manual Boot": "MANUAL_BOOT", "Boot Mode": "BOOTMODE"}
_SHOWN_MEMBER: Final = re.compile(r"Switch ([0-9]+)")
_SHOWN_VARIABLE: Final = re.compile(
    r"(BOOT|BOOT path-list|MANUAL_BOOT|BOOTMODE|Manual Boot|Boot Mode)(?: variable)? *(?:[=:] *(.*)|does not exist)"
)
_SHOWN_REGISTER: Final = re.compile(r"Configuration register is .*0x([0-9a-f]+)", re.IGNORECASE)
_ROMVAR: Final = re.compile(rf'^ *{IGNORE_STARTUP} *= *"?1', re.MULTILINE)
_HEX_PAIRS: Final = re.compile(r"[0-9a-fA-F]{2}(?::[0-9a-fA-F]{2})*")


@dataclass(frozen=True, slots=True)
class NextBoot:
    """The boot settings of one supervisor or stack member.

    Attributes:
        variables: its ROMMON variables; empty if it reports none. One that was never set is absent.
        register: the configuration register of the next boot. A Catalyst 9200 or 9300 reports none.
    """

    member: str
    variables: Mapping[str, str] = field(default_factory=dict)
    register: int | None = None


def parse_next_boot(trees: XmlTrees) -> list[NextBoot]:
    """Return the boot settings of each supervisor in device-hardware-oper."""
    hardware = LeafReader().find_container(trees, "device-hardware-oper", "device-hardware-data")
    boots = []
    for entity in iter_entries(hardware, "entity-information"):
        # Line cards have a register too, which is 0 on a healthy Catalyst 9800.
        if get_leaf(entity, "fru") != "device-hardware-fru-rp":
            continue

        chassis = get_leaf(entity, "chassisnum")
        member = f"switch {chassis}" if chassis.isdigit() else f"supervisor R{get_leaf(entity, 'slotnum')}"
        entries = iter_entries(entity, "rommon-entry")
        variables = {get_leaf(entry, "var-name"): get_leaf(entry, "var-value") for entry in entries}
        pairs = get_leaf(entity, "cr-info/cr-next-hex")
        register = int(pairs.replace(":", ""), 16) if _HEX_PAIRS.fullmatch(pairs) else None
        boots.append(NextBoot(member, variables, register))
    return boots


def parse_show_boot(output: str) -> list[NextBoot]:
    """Return the boot settings in the output of `show boot`, or none if the device rejected the command.

    The values for the next reload follow the current ones, so the last value counts.
    """
    variables: dict[str, dict[str, str]] = {}
    registers: dict[str, int] = {}
    section = "the switch"
    for line in map(str.strip, output.splitlines()):
        member = "the standby" if line.startswith("Standby ") else section
        setting = line.removeprefix("Standby ")
        if match := _SHOWN_MEMBER.fullmatch(setting):
            section = f"switch {match[1]}"
        elif match := _SHOWN_VARIABLE.fullmatch(setting):
            variables.setdefault(member, {})[_SHOWN_NAMES.get(match[1], match[1])] = match[2] or ""
        elif match := _SHOWN_REGISTER.match(setting):
            registers[member] = int(match[1], 16)
    return [NextBoot(member, found, registers.get(member)) for member, found in variables.items() if "BOOT" in found]


def shows_ignored_startup(output: str) -> bool:
    """Return True if the output of `show romvar` says that the startup configuration is ignored."""
    return _ROMVAR.search(output) is not None
