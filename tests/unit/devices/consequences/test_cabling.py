import msgspec

from gitops_ctl.devices.consequences.cabling import (
    Cable,
    DeviceSample,
    PortNeighbor,
    build_network_cabling,
    read_sample,
)
from gitops_ctl.devices.model.neighbors import Announcement, Capability


def see(*neighbors):
    return DeviceSample(
        neighbors=tuple(PortNeighbor(port, Announcement(name), far) for port, name, far in neighbors), is_read=True
    )


def test_crossed_cables_are_paired_by_their_far_ports():
    samples = {
        "a": see(("Ethernet1", "b.example.net", "Eth2"), ("Ethernet2", "b.example.net", "Eth1")),
        "b": see(("Ethernet1", "a", "Eth2"), ("Ethernet2", "a", "Eth1")),
    }
    cables = build_network_cabling(samples).cables
    assert cables == [Cable("a", "Ethernet1", "b", "Ethernet2"), Cable("a", "Ethernet2", "b", "Ethernet1")]


def test_the_samples_of_an_earlier_release_are_paired_in_order():
    samples = {
        "a": see(("Ethernet1", "b", ""), ("Ethernet2", "b", "")),
        "b": see(("Ethernet7", "a", ""), ("Ethernet8", "a", "")),
    }
    cables = build_network_cabling(samples).cables
    assert cables == [Cable("a", "Ethernet1", "b", "Ethernet7"), Cable("a", "Ethernet2", "b", "Ethernet8")]


def test_a_declared_cable_fills_only_a_gap():
    samples = {"a": see(("Ethernet1", "b", "Ethernet1")), "b": see(), "c": see()}
    declared = [Cable("a", "Et1", "c", "Et1"), Cable("a", "Et2", "c", "Et2"), Cable("c", "Et2", "a", "Et2")]
    assert build_network_cabling(samples, declared).cables == [Cable("a", "Ethernet1", "b", "Ethernet1"), declared[1]]


def test_a_sample_has_no_phones_or_routing_neighbors():
    neighbors = [
        {"source": "cdp", "id": "dist-1", "interface": "TenGigabitEthernet1/1/1", "remoteInterface": "Te1/0/1"},
        {"source": "cdp", "id": "phone", "interface": "GigabitEthernet1/0/1", "role": "Phone"},
        {"source": "cdp", "id": "dist-2", "interface": "GigabitEthernet0/0"},
        {"source": "ospf", "id": "192.0.2.1", "interface": "Vlan99"},
    ]
    interfaces = [
        {"name": "TenGigabitEthernet1/1/1", "operUp": True},
        {"name": "TenGigabitEthernet1/1/2", "operUp": False},
    ]
    network = {"complete": True, "neighbors": neighbors, "interfaces": interfaces}
    sample = read_sample({"spec": {"address": "192.0.2.11"}, "status": {"healthObservation": {"network": network}}})
    assert sample.neighbors == (
        PortNeighbor("TenGigabitEthernet1/1/1", Announcement("dist-1"), "Te1/0/1"),
        PortNeighbor("GigabitEthernet0/0", Announcement("dist-2")),  # only the data tells whether it is out of band
    )
    assert (sample.address, sample.down, sample.is_read) == ("192.0.2.11", {"TenGigabitEthernet1/1/2"}, True)


def test_a_sample_reaches_the_process_that_checks_a_pull_request_whole():
    neighbor = PortNeighbor("Te1/1/1", Announcement("edge"), "Gi0/0/1", Capability.ROUTER)
    sample = DeviceSample(neighbors=(neighbor,), learned={"Gi1/0/1": 1 << 10 | 1 << 4094})
    assert msgspec.json.decode(msgspec.json.encode(sample), type=DeviceSample) == sample
