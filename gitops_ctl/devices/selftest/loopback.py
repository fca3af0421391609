"""The loopback that a selftest writes: how it is chosen, recognized and removed. No I/O."""

import re
from collections.abc import Iterator
from contextlib import suppress
from ipaddress import ip_interface
from typing import Final

from gitops_ctl.devices.drivers.model import Payload
from gitops_ctl.devices.drivers.selftest import SelftestGuide
from gitops_ctl.devices.selftest.device import DeviceUnderTest
from gitops_ctl.devices.yang.plan.model import EditNode
from gitops_ctl.devices.yang.tree import ConfigNode, DesiredConfig

MARKER: Final = "Selftest of gitops-ctl - safe to remove"
CHANGED_MARKER: Final = f"{MARKER} - changed"
NUMBERS: Final = range(59001, 59033)
"""Valid on every release, and unlike any VLAN, port of a line card or private AS number."""


class ScratchLoopback:
    """The loopback interface that a selftest writes, with a number from `NUMBERS`. It need not exist on the device.

    Attributes:
        created, changed: the two configurations that a selftest gives it.
        filter: selects it.
    """

    def __init__(self, device: DeviceUnderTest, guide: SelftestGuide, number: int) -> None:
        self._device = device
        self._number = _compile_number(number)
        self.name = f"Loopback{number}"
        self.created = device.render(guide.build_loopback(number, MARKER))
        self.changed = device.render(guide.build_loopback(number, CHANGED_MARKER))
        self.filter = device.build_filter(self.created)
        self._trail = _find_entry(self.created)
        line = self.list_mentions(device.driver.build_redacted(self.created))[0]
        self._line_start = line[: next(self._number.finditer(line)).end()]

    def list_mentions(self, config: Payload | None) -> list[str]:
        """Return the configuration's lines that contain the loopback's number, in any role. They may hold secrets."""
        return list(filter(self._number.search, list_lines(self._device, config)))

    def owns_line(self, line: str) -> bool:
        return f"{line} ".startswith(f"{self._line_start} ")

    def is_in(self, config: Payload | None) -> bool:
        return any(map(self.owns_line, self.list_mentions(config)))

    def shows(self, desired: DesiredConfig, config: Payload | None) -> bool:
        """Return True if `config` has everything in `desired`, which is `created` or `changed`."""
        return not self._device.plan(desired, config).changes

    def is_marked(self, config: Payload | None) -> bool:
        """Return True if the loopback's description in `config` is one of the selftest's two markers."""
        endings = (f" {MARKER}", f" {CHANGED_MARKER}")
        return any(self.owns_line(line) and line.endswith(endings) for line in self.list_mentions(config))

    def find_use(self, config: Payload | None, *, is_of_this_run: bool) -> str:
        """Return why this selftest loopback may be in use by someone else, or "".

        It may have been changed, or have an address. Unless this run created it, another line with its number counts
        too. The defaults that a device adds to it do not count.
        """
        lines = self.list_mentions(config)
        if not self.shows(self.created, config) and not self.shows(self.changed, config):
            return "it was enabled or changed"
        if any(_is_address(line.rpartition(" ")[2]) for line in lines if self.owns_line(line)):
            return "it has an address"
        if not is_of_this_run and not all(map(self.owns_line, lines)):
            return "the configuration refers to its number"
        return ""

    def build_removal(self) -> Payload:
        """Return an edit that removes this loopback. It depends on no read, so it cannot remove anything else."""
        edit = EditNode("remove", None, self._trail[-1])
        for parent in reversed(self._trail[:-1]):
            edit = EditNode("merge", parent, parent, [edit])
        return self._device.driver.build_edit(edit)


def list_lines(device: DeviceUnderTest, config: Payload | None) -> list[str]:
    """Return one line for each value of a configuration, secrets included.

    Masking could hide a script that names an interface.
    """
    return [] if config is None else device.driver.list_lines(config, device.profile)


def choose_loopback(device: DeviceUnderTest, guide: SelftestGuide, config: Payload) -> ScratchLoopback | None:
    """Return the first test loopback whose number is in neither the configuration nor an interface name, or None."""
    text = "\n".join((*list_lines(device, config), *device.interface_names))
    number = next((number for number in NUMBERS if not _compile_number(number).search(text)), None)
    return None if number is None else ScratchLoopback(device, guide, number)


def find_marked(device: DeviceUnderTest, guide: SelftestGuide, config: Payload | None) -> Iterator[ScratchLoopback]:
    """Yield the loopbacks that a selftest has left in a configuration."""
    text = "\n".join(line for line in list_lines(device, config) if MARKER in line)
    for number in NUMBERS:
        if str(number) in text and (loopback := ScratchLoopback(device, guide, number)).is_marked(config):
            yield loopback


def _compile_number(number: int) -> re.Pattern[str]:
    return re.compile(rf"(?<!\d){number}(?!\d)")


def _find_entry(root: ConfigNode) -> list[ConfigNode]:
    """Return the nodes from the root to the one list entry of a tree."""
    trail = [root]
    while not trail[-1].keys:
        (child,) = trail[-1].children.values()
        trail.append(child)
    return trail


def _is_address(word: str) -> bool:
    with suppress(ValueError):
        return bool(ip_interface(word))
    return False
