"""The settings that a port channel shares with its members, by their keys in the data and their YANG paths.

IOS copies a change of these from a port channel to its members, and never the other way. It suspends a member that
differs (%EC-5-CANNOT_BUNDLE2). See the guidelines in Cisco's "Configuring EtherChannels" and "Configuring Dynamic ARP
Inspection".
"""

from dataclasses import dataclass
from typing import Final


@dataclass(frozen=True, slots=True)
class SharedSetting:
    """One command of an interface. `default` is the value that means the same as no command."""

    key: str
    path: str
    default: str = ""


@dataclass(frozen=True, slots=True)
class SharedBlock:
    """Settings that a member takes from its port channel together, unless it declares one of them itself."""

    key: str
    path: str
    settings: tuple[SharedSetting, ...]

    @classmethod
    def from_setting(cls, setting: SharedSetting) -> SharedBlock:
        return cls(setting.key, setting.path, (setting,))


_SWITCHPORT: Final = "switchport-config/switchport"
LAYER_2: Final = SharedSetting("switchport.enable", "switchport-conf/switchport", "true")
ALLOWED_VLANS: Final = SharedSetting("switchport.trunk_allowed_vlans", f"{_SWITCHPORT}/trunk/allowed", "1-4094")
SWITCHPORT: Final = SharedBlock(
    "switchport",
    _SWITCHPORT,
    (
        SharedSetting("switchport.mode", f"{_SWITCHPORT}/mode"),
        SharedSetting("switchport.nonegotiate", f"{_SWITCHPORT}/nonegotiate", "false"),
        SharedSetting("switchport.access_vlan", f"{_SWITCHPORT}/access/vlan/vlan", "1"),
        SharedSetting("switchport.trunk_native_vlan_id", f"{_SWITCHPORT}/trunk/native/vlan/vlan-id", "1"),
        ALLOWED_VLANS,
    ),
)
EQUAL_BLOCKS: Final = (
    SharedBlock.from_setting(LAYER_2),
    SWITCHPORT,
    SharedBlock.from_setting(SharedSetting("mtu", "mtu", "1500")),
    SharedBlock.from_setting(SharedSetting("ipv4.arp_inspection_trust", "ip/arp/inspection/trust", "false")),
)
EQUAL_SETTINGS: Final = tuple(setting for block in EQUAL_BLOCKS for setting in block.settings)
SHUTDOWN: Final = SharedBlock.from_setting(SharedSetting("shutdown", "shutdown", "false"))
"""It is copied too, but one member may be shut down alone."""
STORM_CONTROL: Final = SharedBlock.from_setting(SharedSetting("storm_control", "storm-control"))
"""It is copied too, but some switches have it only on the members."""
COPIED_BLOCKS: Final = (*EQUAL_BLOCKS, STORM_CONTROL, SHUTDOWN)
