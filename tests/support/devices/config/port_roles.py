"""The everyday roles of a port."""

from itertools import permutations

from lxml import etree

from gitops_ctl.devices.drivers.iosxe.config.facts import NAMESPACE_PREFIX
from tests.support.devices.config.staged import MemoryDatastore

ACCESS = {"mode": "access", "access_vlan": 10, "voice_vlan": 20}
SECURED = ACCESS | {
    "port_security": True,
    "port_security_maximum": 3,
    "port_security_aging_time": 5,
    "port_security_violation_restrict": True,
}
STICKY = {"port_security_mac_address_sticky": True}
TRUNK = {"mode": "trunk", "trunk_native_vlan_id": 30, "trunk_allowed_vlans": {"vlans": {"ids": [10, 20]}}}
ROUTED = {
    "switchport": {"enable": False},
    "vrf_forwarding": "BLUE",
    "ipv4": {"address": "192.0.2.2", "address_mask": "255.255.255.0"},
}
HSRP = {"version": 2, "groups": [{"group_id": 10, "ip_primary_address": "192.0.2.1", "priority": 110}]}
ROLES = {
    "access": {"switchport": ACCESS, "spanning_tree": {"portfast": True}},
    "secured access": {"switchport": SECURED | STICKY, "spanning_tree": {"portfast": True}},
    "trunk": {"switchport": TRUNK},
    "bundle member": {"port_channel_id": 1, "port_channel_mode": "active"},
    "routed": ROUTED,
    "routed with HSRP": ROUTED | {"hsrp": HSRP},
}
PAIRS = list(permutations(ROLES, 2))


def build_data(role):
    """Return a switch with one port. Its port channel and its VRF exist only while the port needs them."""
    data = {"interfaces": {"ethernets": [{"type": "GigabitEthernet", "id": "1/0/1", **role}]}}
    if "port_channel_id" in role:
        data["interfaces"]["port_channels"] = [{"id": 1, "switchport": TRUNK}]
    if "vrf_forwarding" in role:
        data["vrfs"] = [{"name": "BLUE", "address_family_ipv4": {"enable": True}}]
    return data


LEARNED_ADDRESS = "0000.5e00.5301"


def build_learned(entries):
    """Return the edit with which the port has learned addresses."""
    security = (
        f"<port-security><mac-address-config><mac-address>{entries}</mac-address></mac-address-config></port-security>"
    )
    switchport = f'<switchport><port-security-config xmlns="{NAMESPACE_PREFIX}switch">{security}</port-security-config></switchport>'
    port = f"<GigabitEthernet><name>1/0/1</name><switchport-config>{switchport}</switchport-config></GigabitEthernet>"
    return etree.fromstring(f'<native xmlns="{NAMESPACE_PREFIX}native"><interface>{port}</interface></native>')


class LearningDatastore(MemoryDatastore):
    """The port learns an address while sticky learning is on. The simulator's schema lacks the leaf that marks it."""

    def learn(self):
        if self.read().find(".//{*}mac-address-sticky-on") is not None:
            self.edit(
                build_learned(f"<hw-address-access><hw-address>{LEARNED_ADDRESS}</hw-address></hw-address-access>")
            )

    def read(self):
        native = super().read()
        for entry in () if native is None else native.iter("{*}hw-address-access"):
            etree.SubElement(entry, f"{{{NAMESPACE_PREFIX}switch}}sticky").text = "sticky"
        return native
