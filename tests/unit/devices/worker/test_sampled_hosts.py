"""What a worker's sample says of the ports of a simulated switch, as the model of consequences reads it."""

from gitops_ctl.core.errors import Unavailable
from gitops_ctl.devices.consequences.cabling import read_sample
from gitops_ctl.devices.drivers.iosxe.operational import queries
from gitops_ctl.devices.model.neighbors import Capability
from tests.support.devices.access.workers import in_planes

TABLE = [
    {"vlan": 30, "port": "GigabitEthernet1/0/41", "type": "dynamic"},
    {"vlan": 110, "port": "GigabitEthernet1/0/2", "type": "static"},
    {"vlan": 99, "port": "Vlan99", "type": "static"},
    {"vlan": 10, "port": "TenGigabitEthernet1/1/1", "type": "dynamic"},
]
HOSTS = {"Gi1/0/41": 1 << 30, "Gi1/0/2": 1 << 110}


async def start(planes, **state):
    switch = await planes.switch()
    with switch.change() as device:
        device.update(macTable=TABLE, **state)
    await planes.node()
    await planes.network()
    await planes.harness.ready()
    return switch


async def read_ports(planes):
    return read_sample(await planes.harness.seen("access-1"))


def test_hosts_outlast_their_addresses_and_a_restart_and_no_address_is_stored(tmp_path):
    async def scenario(planes):
        switch = await start(planes)
        first = await planes.sample()
        assert (await read_ports(planes)).learned == HOSTS
        assert "02:00" not in str(first).replace(first["observedAt"], "")

        with switch.change() as device:
            device["macTable"] = [{"vlan": 40, "port": "Port-channel2", "type": "dynamic"}]
        await planes.stop()
        await planes.network()

        async def has_new_host():
            return "Po2" in (await read_ports(planes)).learned

        await planes.harness.until(has_new_host, what="the next sample")
        assert (await read_ports(planes)).learned == HOSTS | {"Po2": 1 << 40}

    in_planes(tmp_path, scenario)


def test_the_sample_has_each_down_port_of_a_stack_and_what_its_neighbors_announce(tmp_path):
    names = [f"GigabitEthernet{member}/0/{port}" for member in (1, 2) for port in range(1, 49)]
    interfaces = [{"name": name, "oper": "down", "speed": 10**9, "inKbps": 0, "outKbps": 0} for name in names]
    announced = {"Router IGMP": Capability.ROUTER, "Switch IGMP": Capability.SWITCH, "IGMP": Capability.UNKNOWN}
    cdp = [{"id": f"n{n}", "interface": names[n], "capability": text} for n, text in enumerate(announced)]

    async def scenario(planes):
        await start(planes, interfaces=interfaces, cdp=cdp, lldp=[])
        ports = await read_ports(planes)
        assert ports.down == set(names)
        assert [item.capability for item in ports.neighbors] == list(announced.values())

    in_planes(tmp_path, scenario)


def test_a_table_that_cannot_be_read_leaves_the_sample_complete_and_is_not_asked_for_again_soon(tmp_path, monkeypatch):
    calls = []

    async def fail(session):
        calls.append(session)
        raise Unavailable("the reply is too long")

    async def scenario(planes):
        await start(planes)
        await planes.harness.clock.sleep(400)
        sample = await planes.sample()
        assert sample["sampleSequence"] > 1
        assert (sample["complete"], "learnedVlans" in sample, len(calls)) == (True, False, 1)

    monkeypatch.setattr(queries, "read_learned_vlans", fail)
    in_planes(tmp_path, scenario)
