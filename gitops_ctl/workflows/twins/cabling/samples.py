"""Turns the cabling of twins into what a worker would read from them, without starting any. No I/O."""

from collections import defaultdict
from collections.abc import Sequence

from gitops_ctl.devices.consequences.cabling import DeviceSample, PortNeighbor
from gitops_ctl.devices.consequences.vlans import build_vlan_set
from gitops_ctl.devices.model.neighbors import Announcement, Capability, NeighborRole
from gitops_ctl.devices.model.routes import ObservedRouting
from gitops_ctl.workflows.twins.cabling.records import TwinCabling, TwinPorts


def build_samples(twins: Sequence[TwinPorts], cabling: TwinCabling) -> dict[str, DeviceSample]:
    """Return the sample of each twin. Unlike a worker's, it also has the cables that CDP and LLDP would not show."""
    shut = {twin.name: twin.shut_ports for twin in twins}
    down = {twin.name: {*twin.shut_ports, *cabling.unlinked.get(twin.name, ())} for twin in twins}
    neighbors: dict[str, list[PortNeighbor]] = defaultdict(list)
    for first, first_port, second, second_port in cabling.cables:
        neighbors[first].append(PortNeighbor(first_port, Announcement(second), second_port))
        neighbors[second].append(PortNeighbor(second_port, Announcement(first), first_port))
        if first_port in shut[first] or second_port in shut[second]:
            down[first].add(first_port)
            down[second].add(second_port)

    for name, others in cabling.outside.items():
        for other in others:
            if other.role != NeighborRole.PHONE and other.port not in shut[name]:
                announcement = Announcement(other.name, NeighborRole(other.role), addresses=tuple(other.addresses))
                neighbors[name].append(
                    PortNeighbor(other.port, announcement, other.far_port, Capability(other.capability))
                )

    return {
        name: DeviceSample(
            neighbors=tuple(neighbors[name]),
            down=frozenset(ports),
            is_read=bool(neighbors[name]),
            learned={port: build_vlan_set(vlans) for port, vlans in cabling.learned.get(name, {}).items()},
            routing=cabling.routings.get(name, ObservedRouting()),
        )
        for name, ports in down.items()
    }
