"""Parses the MAC address table of `Cisco-IOS-XE-matm-oper`. It keeps no address. No I/O.

Replies of real switches are in `releases/26.1.1/live-data/oper` of CiscoDevNet/cisco-ios-xe-openapi-swagger.
"""

from collections import defaultdict
from typing import Final

from gitops_ctl.devices.access.operational.leaves import XmlTrees, get_leaf, iter_entries
from gitops_ctl.devices.access.operational.model import DeviceReading
from gitops_ctl.devices.drivers.iosxe.operational.parser import LeafReader
from gitops_ctl.devices.model.port_lists import LearnedVlans, is_host_entry

MAC_TABLE_FILTER: Final = (
    "<matm-oper-data{ns}><matm-table><table-type/><vlan-id-number/>"
    "<matm-mac-entry><table-type/><vlan-id-number/><mac/><mat-addr-type/><port/></matm-mac-entry>"
    "</matm-table></matm-oper-data>"
)


def parse_learned_vlans(trees: XmlTrees) -> DeviceReading[LearnedVlans]:
    """Parse in which VLANs each port has an address. A router has no such table."""
    reader = LeafReader()
    learned: dict[str, set[int]] = defaultdict(set)
    for table in iter_entries(reader.find_container(trees, "matm-oper", "matm-oper-data"), "matm-table"):
        # The table for all VLANs has the number 1 too.
        if get_leaf(table, "table-type") != "mat-vlan":
            continue
        vlan = reader.read_int(table, "vlan-id-number", subject="a MAC address table") or 0
        for entry in iter_entries(table, "matm-mac-entry"):
            port = get_leaf(entry, "port")
            # An uplink has thousands of addresses, and the first one settles it.
            if vlan in learned.get(port, ()):
                continue
            if is_host_entry(vlan, get_leaf(entry, "mac"), get_leaf(entry, "mat-addr-type"), port):
                learned[port].add(vlan)
    return DeviceReading(dict(learned), tuple(reader.gaps))
