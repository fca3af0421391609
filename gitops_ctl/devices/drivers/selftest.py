"""The optional capability with which `gitops-ctl selftest` writes to a device. Without it, the command only reads."""

from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.drivers.registry import DriverCapability
from gitops_ctl.devices.yang.tree import ConfigNode

CLOSED_LIST: Final = "GITOPS-CTL-SELFTEST"
"""The access list with which `--cut` closes NETCONF."""


@dataclass(frozen=True, slots=True, kw_only=True)
class SelftestGuide:
    """What a selftest may write to the devices of one driver.

    Attributes:
        build_loopback: returns the data of one list entry with a number and a description, which affects no traffic.
        takes_follow_ups: the driver may send several commits under one timer.
        tables: the dotted keys below which `--tables` may create values. A rollback must restore them.
        left_out: prefixes of the keys below those that it must not create.
        routed: the top-level keys whose addresses the device routes.
        samples: further rows, each with one top-level key, for values that the generator does not make.
        prerequisites: a file with what generated rows need beside them; see docs/develop/conformance.md.
        build_cut: returns the data that closes NETCONF on a device with this configuration, but not its command line.
    """

    build_loopback: Callable[[int, str], JsonObject]
    takes_follow_ups: bool = True
    tables: tuple[str, ...] = ()
    left_out: tuple[str, ...] = ()
    routed: tuple[str, ...] = ("interfaces", "routing")
    samples: tuple[JsonObject, ...] = ()
    prerequisites: Path | None = None
    build_cut: Callable[[ConfigNode], JsonObject] | None = None


def build_shut_loopback(number: int, description: str) -> JsonObject:
    """Return Network as Code data for a loopback that is shut down and has no address, so that nothing routes it."""
    return {"interfaces": {"loopbacks": [{"id": number, "description": description, "shutdown": True}]}}


SELFTEST: Final[DriverCapability[SelftestGuide]] = DriverCapability("selftest")
