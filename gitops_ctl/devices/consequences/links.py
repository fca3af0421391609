"""A cable with the settings at its ends, and what passes it. `link_builder.py` makes one from the rules."""

from collections.abc import Iterator
from dataclasses import dataclass
from enum import Enum
from typing import Final, NamedTuple

from gitops_ctl.devices.consequences.cabling import Cable
from gitops_ctl.devices.consequences.model import Cause
from gitops_ctl.devices.consequences.switch import Dhcp, Port, Switch
from gitops_ctl.devices.consequences.vlans import ALL_VLANS, VlanSet, unite

_UNKNOWN_PORT: Final = Port()
_NO_GUARDS: Final = Dhcp()


class Traffic(Enum):
    """What is sent over a link. ARP inspection and DHCP snooping stop some of it, in one direction."""

    FRAMES = "frames"
    FROM_GATEWAY = "from the gateway"
    FROM_DHCP_SERVER = "from the DHCP server"


class Block(NamedTuple):
    """VLANs that a setting stops."""

    vlans: VlanSet
    cause: Cause


class TrustBlock(NamedTuple):
    """A block of the traffic that goes towards the hosts, from the device `sender` to the device `receiver`."""

    sender: str
    receiver: str
    is_dhcp_only: bool
    block: Block


@dataclass(frozen=True, slots=True)
class End:
    """One end of a cable.

    Attributes:
        switch: None if the device is not managed, or not modelled.
        pointer: of the port; empty if its settings are not known, and are taken to fit the other end.
        forwarded: the VLANs that its switch forwards.
    """

    device: str
    port: str
    switch: Switch | None = None
    settings: Port = _UNKNOWN_PORT
    pointer: str = ""
    forwarded: VlanSet = ALL_VLANS

    @property
    def interface(self) -> str:
        """The interface that has its settings."""
        return self.settings.channel or self.port

    @property
    def node(self) -> str:
        """Its place in a graph. A routed port passes no frame to the other ports, so it is a node of its own."""
        return f"{self.device} {self.interface}" if self.settings.mode == "routed" else self.device

    @property
    def is_switched(self) -> bool:
        """True if its settings are known, and are those of a switch port."""
        return bool(self.pointer) and self.settings.mode != "routed"

    @property
    def guards(self) -> Dhcp:
        """The DHCP snooping and ARP inspection on it. A routed port has none."""
        return self.switch.dhcp if self.switch and self.settings.mode != "routed" else _NO_GUARDS

    def is_trunk(self, far: End) -> bool:
        """Return True if it is a trunk, by its mode or by DTP."""
        mode = self.settings.mode
        if not mode.startswith("dynamic"):
            return mode == "trunk"
        is_asked = far.settings.negotiates and far.settings.mode in ("trunk", "dynamic-desirable")
        return is_asked or (mode == "dynamic-desirable" and far.settings.mode == "dynamic-auto")

    def get_untagged_vlan(self, far: End) -> int:
        return self.settings.native_vlan if self.is_trunk(far) else self.settings.access_vlan

    def tags_native(self, far: End) -> bool:
        """Return True if it is a trunk that sends even its native VLAN with a tag."""
        return self.switch is not None and self.switch.vlans.tags_native and self.is_trunk(far)

    def blame(self, fault: str, far: End, detail: str = "") -> Cause:
        """Return a cause in the settings of this end, which are those of its port channel if it has one."""
        channels = self.switch.channels if self.switch else {}
        pointer = channels.get(self.settings.channel, self.pointer)
        return Cause(fault, self.device, self.interface, pointer, detail, far.device, far.interface)

    def blame_port(self, fault: str, far: End, detail: str = "") -> Cause:
        """Return a cause in a setting that a member of a port channel has for itself."""
        return Cause(fault, self.device, self.port, self.pointer, detail, far.device, far.port)


@dataclass(frozen=True, slots=True)
class Link:
    """A cable with the settings at both ends.

    Attributes:
        faults: why it is down; empty if it is up.
        blocks: the VLANs that do not pass although it is up.
        vlans: those that pass.
        untripped: the guards that should take it down, but have not.
        untrusted: what ARP inspection and DHCP snooping stop.
    """

    cable: Cable
    near: End
    far: End
    faults: tuple[Cause, ...] = ()
    blocks: tuple[Block, ...] = ()
    vlans: VlanSet = ALL_VLANS
    untripped: tuple[Cause, ...] = ()
    untrusted: tuple[TrustBlock, ...] = ()

    @property
    def is_certain(self) -> bool:
        """True if it is known to be up, and the data has both its ends."""
        return self.cable.is_up and not self.untripped and bool(self.near.pointer and self.far.pointer)

    @property
    def directions(self) -> tuple[tuple[End, End], tuple[End, End]]:
        """Each end with the other one."""
        return (self.near, self.far), (self.far, self.near)

    def add(self, faults: tuple[Cause, ...] = (), blocks: tuple[Block, ...] = ()) -> Link:
        """Return the link with further faults and blocks."""
        vlans = 0 if faults else self.vlans & ~unite(block.vlans for block in blocks)
        all_faults = (*self.faults, *faults)
        all_blocks = (*self.blocks, *blocks)
        return Link(self.cable, self.near, self.far, all_faults, all_blocks, vlans, self.untripped, self.untrusted)

    def select_passing(self, sender: End, receiver: End, traffic: Traffic) -> VlanSet:
        """Return the VLANs in which some traffic gets from one end to the other."""
        if not self.untrusted:
            return self.vlans
        return self.vlans & ~unite(block.vlans for block in self._list_untrusted(sender, receiver, traffic))

    def list_blocks(self, sender: End, receiver: End, traffic: Traffic) -> Iterator[Block]:
        """Yield all that stops some traffic from one end to the other."""
        yield from (Block(ALL_VLANS, fault) for fault in self.faults)
        yield from self.blocks
        yield from self._list_untrusted(sender, receiver, traffic)

    def _list_untrusted(self, sender: End, receiver: End, traffic: Traffic) -> Iterator[Block]:
        if traffic is Traffic.FRAMES:
            return
        for item in self.untrusted:
            is_concerned = traffic is Traffic.FROM_DHCP_SERVER or not item.is_dhcp_only
            if is_concerned and (item.sender, item.receiver) == (sender.device, receiver.device):
                yield item.block
