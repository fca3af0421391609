"""From the replies of devices to the waves of the manager and of the forecast: hosts, cut names, HSRP and VRRP."""

from datetime import UTC, datetime

import pytest
from lxml import etree

from gitops_ctl.api.base import parse
from gitops_ctl.api.cisco.device_status import NetworkSample
from gitops_ctl.devices.access.operational.discovery import classify_lldp
from gitops_ctl.devices.access.operational.model import Addressing, DeviceReading
from gitops_ctl.devices.access.operational.network_sample import (
    SampleCollector,
    SampleRun,
    build_sample,
    encode_addressing,
)
from gitops_ctl.devices.config.explain.waves import PacedFleet, PendingChange
from gitops_ctl.devices.config.grant_reasons import SLOT_REASONS
from gitops_ctl.devices.config.model import DeviceState, Pace
from gitops_ctl.devices.config.plan.cabling import INDEPENDENT_SITE, REDUNDANCY_DOMAIN
from gitops_ctl.devices.drivers.iosxe.operational import queries as xe
from gitops_ctl.devices.drivers.iosxr.operational import queries as xr
from gitops_ctl.lab.simulators.iosxe import models as xe_models
from gitops_ctl.lab.simulators.iosxe.state import new_device
from gitops_ctl.lab.simulators.iosxr import models as xr_models
from gitops_ctl.lab.simulators.iosxr.router import SimulatedRouter
from tests.support.devices.config.fleet import Fleet, a_plan, a_policy, key

NOW = datetime(2026, 11, 30, tzinfo=UTC)
MODELS = "http://cisco.com/ns/yang/Cisco-IOS-"
NO_ADDRESSES = DeviceReading(Addressing())
PHONE = "Host Phone Two-port Mac Relay "


def sample_device(*neighbors, addressing=NO_ADDRESSES, protocol="cdp", driver=xe, required=()):
    """Return the sample of a device with these neighbors, each a name or a record of the simulator."""
    records = [{"id": item} if isinstance(item, str) else item for item in neighbors]
    records = [{"interface": f"GigabitEthernet1/0/{port}", **item} for port, item in enumerate(records, 1)]
    tables = {"cdp": [], "lldp": [], protocol: records}
    if driver is xe:
        trees = xe_models.build_operational_data(new_device("FOC1") | tables)
    else:
        trees = xr_models.build_operational_data(SimulatedRouter("router").observe() | tables)

    run = SampleRun(NOW, NOW, 1, required_neighbors=frozenset(required))
    sample = build_sample(driver.parse_connectivity(tuple(trees)), collector=SampleCollector("pod", "1", ""), run=run)
    sample["addressing"] = encode_addressing(addressing)
    parse(NetworkSample, sample)
    return sample


def run_waves(samples, labels=None):
    """Return the waves of the manager, with which the forecast must agree. A device's serial number is `SN` + name."""
    fleet = Fleet(fleet_policy=a_policy(fleet=1, zone=1))
    fleet.pace = Pace(key("main"), 4)
    fleet.has_default_policy = True
    for name, sample in samples.items():
        fleet.add(name, plan=a_plan())
        state = DeviceState(labels={**fleet.devices[key(name)].labels, **(labels or {}).get(name, {})})
        live = {"spec": {"physicalIdentity": f"SN{name}"}, "status": {"healthObservation": {"network": sample}}}
        fleet.devices[key(name)] = state.with_neighbors(live)

    paced = PacedFleet(key("main"), 4, len(samples), 0, fleet.devices)
    waves = []
    for forecast in paced.forecast([PendingChange(device, is_harmless=False) for device in fleet.devices]):
        fleet.reconcile()
        granted = {
            name for name, item in fleet.configs.items() if item.grant.reason in SLOT_REASONS and not item.outcome
        }
        assert granted == {device.name for device in forecast}
        for name in granted:
            fleet.finish(name, "Applied")
        waves.append(" ".join(sorted(granted)))
    return waves


def build_star(first, second):
    """Return a core with an access switch and the devices `x` and `y` on it."""
    return {"core": sample_device("access", "x", "y"), "access": sample_device("core"), "x": first, "y": second}


TOGETHER = ["access", "x y", "core"]
APART = ["access", "x", "y", "core"]


@pytest.mark.ci
@pytest.mark.parametrize(
    ("driver", "protocol", "host"),
    [
        (xe, "cdp", {"capability": PHONE}),
        (xe, "cdp", {"capability": "Router Trans-Bridge "}),
        (xe, "cdp", {"capability": "Switch ", "platform": "VMware ESXi"}),
        (xe, "lldp", {"roles": ("bridge", "telephone")}),
        pytest.param(xr, "cdp", {"roles": "H P M"}, marks=pytest.mark.slow),
        pytest.param(xr, "lldp", {"roles": "B,W"}, marks=pytest.mark.slow),
    ],
)
def test_stacks_with_400_hosts_go_before_their_core(driver, protocol, host):
    samples = {"core": sample_device("stack-0", "stack-1", "stack-2")}
    for stack in range(3):
        hosts = ({"id": f"A{stack}-{number}", **host} for number in range(400))
        samples[f"stack-{stack}"] = sample_device(*hosts, "core", protocol=protocol, driver=driver)

    assert run_waves(samples) == ["stack-0", "stack-1 stack-2", "core"]


@pytest.mark.parametrize(
    ("capabilities", "description", "has_mac_port", "role"),
    [
        ({"bridge"}, "Cisco AP Software, ap1g6a-k9w8", False, "Host"),
        ({"bridge", "router"}, "Ubuntu 24.04 Linux 6.8.0", True, "Host"),
        ({"bridge", "router"}, "Cumulus Linux version 5.9", False, "Network"),
        ({"bridge"}, "", True, "Network"),
        (set(), "", False, "Network"),
        (set(), "", True, "Host"),
    ],
)
def test_a_host_that_announces_a_bridge_is_told_from_a_switch(capabilities, description, has_mac_port, role):
    assert classify_lldp(capabilities, description, has_mac_port=has_mac_port) == role


def test_a_host_that_a_rollout_requires_stays_in_the_sample():
    phones = ({"id": f"SEP{number:03}", "capability": PHONE} for number in range(100))
    sample = sample_device(*phones, required=["SEP099"])

    assert sample["complete"]
    assert sample["neighbors"][0]["id"] == "SEP099"


def test_a_server_with_two_uplinks_keeps_its_switches_apart_among_any_number_of_hosts():
    def sample_rack(rack):
        names = [*(f"{rack}-{number}" for number in range(100)), "storage"]
        return sample_device("core", *({"id": name, "capability": "Host "} for name in names))

    assert run_waves(build_star(sample_rack("a"), sample_rack("b"))) == APART


@pytest.mark.parametrize(
    ("driver", "protocol", "seen", "waves"),
    [
        (xe, "cdp", {"id": "other"}, TOGETHER),
        (xe, "cdp", {"id": "other", "serial": "SNY"}, APART),
        (xe, "cdp", {"id": "other", "addresses": ["192.0.2.7"]}, APART),
        (xe, "lldp", {"id": "other", "addresses": ["192.0.2.7"]}, APART),
        (xe, "lldp", {"id": "Building-7-Distribut"}, APART),
        (xr, "lldp", {"id": "other", "address": "192.0.2.7"}, APART),
        (xr, "cdp", {"id": "other(SNY)"}, APART),
    ],
)
def test_a_cable_counts_under_any_name_of_its_far_end(driver, protocol, seen, waves):
    far = sample_device("core", addressing=DeviceReading(Addressing("building-7-distribution", ("192.0.2.7",))))
    assert run_waves(build_star(sample_device("core", seen, protocol=protocol, driver=driver), far)) == waves


def test_devices_that_a_cut_name_does_not_tell_apart_are_kept_apart():
    names = (DeviceReading(Addressing(f"building-7-distribution-{end}")) for end in "ab")
    samples = build_star(*(sample_device("core", addressing=name) for name in names))
    samples["access"] = sample_device("core", "building-7-distribut")

    assert run_waves(samples) == APART


def nest(path, content=""):
    for name in reversed(path.split()):
        content = f"<{name}>{content}</{name}>"
    return content


def read_switch(group, path, value="", port="Vlan"):
    own = nest("ip address primary", "<address>192.0.2.2</address><mask>255.255.255.0</mask>")
    number = nest("group-number" if group == HSRP else "group-id", "10")
    interface = nest(f"interface {port}", nest("name", "9") + own + nest(group, number + nest(path, value)))
    return xe.parse_addressing((etree.fromstring(f'<native xmlns="{MODELS}XE-native">{interface}</native>'),))


def read_router(protocol, family, path, value=""):
    groups, number = {
        "hsrp": ("hsrp group-number-version-2s group-number-version-2", "group-number-version-2-id"),
        "vrrp": ("vrrps vrrp", "vrrp-id"),
    }[protocol]
    group = nest(f"address-family {family} {groups}", nest(number, "10") + nest(path, value))
    text = nest(f"{protocol} interfaces interface", nest("interface-name", "BVI9") + group)
    root = etree.fromstring(f'<router xmlns="{MODELS}XR-um-router-{protocol}-cfg">{text}</router>')
    return xr.parse_addressing((root,))


HSRP = "standby standby-list"
VRRP = "vrrp vrrp-group"
GATEWAY = read_switch(HSRP, "ip address", "192.0.2.1")
GATEWAY_V6 = read_switch(HSRP, "ipv6-config ipv6_prefix prefix", "2001:DB8:0::1/64")


@pytest.mark.ci
@pytest.mark.parametrize(
    ("first", "second"),
    [
        (GATEWAY, GATEWAY),
        (GATEWAY, read_switch(HSRP, "ip")),
        (GATEWAY, read_switch(HSRP, "ip-config address", "192.0.2.1", "Port-channel-subinterface Port-channel")),
        (GATEWAY, read_switch(HSRP, "ip-config secondary-address address", "192.0.2.1", "BDI")),
        (GATEWAY, read_switch("vrrp vrrp-group-v2", "ip primary address", "192.0.2.1", "GigabitEthernet")),
        (GATEWAY, read_switch(VRRP, "address-family ipv4 address primary address", "192.0.2.1")),
        (GATEWAY, read_router("hsrp", "ipv4", "address ipv4-address", "192.0.2.1")),
        (GATEWAY, read_router("vrrp", "ipv4", "address", "192.0.2.1")),
        (GATEWAY, read_router("vrrp", "ipv4", "secondary-addresses secondary-address address", "192.0.2.1")),
        (GATEWAY_V6, read_router("hsrp", "ipv6", "address globals global address", "2001:db8::1")),
        (read_switch(HSRP, "ipv6", "autoconfig"), read_router("hsrp", "ipv6", "address link-local autoconfig")),
        (
            read_switch(VRRP, "address-family ipv6 address primary ipv6-link-local", "FE80::200:5EFF:FE00:20A"),
            read_router("vrrp", "ipv6", "address linklocal autoconfig"),
        ),
    ],
)
def test_devices_that_share_a_virtual_address_are_kept_apart(first, second):
    assert run_waves(build_star(*(sample_device("core", addressing=item) for item in (first, second)))) == APART


@pytest.mark.parametrize(
    ("other", "labels", "waves"),
    [
        (read_switch(HSRP, "ip address", "198.51.100.1"), {}, TOGETHER),
        (GATEWAY, {"x": {INDEPENDENT_SITE: "a"}}, TOGETHER),
        (GATEWAY, {"x": {INDEPENDENT_SITE: "a"}, "y": {INDEPENDENT_SITE: "a"}}, APART),
        (GATEWAY, {"x": {REDUNDANCY_DOMAIN: "a"}, "y": {REDUNDANCY_DOMAIN: "b"}}, APART),
        (xe.parse_addressing(()), {}, ["access", "x", "core", "y"]),
        (xr.parse_addressing(()), {"y": {INDEPENDENT_SITE: "a"}}, TOGETHER),
    ],
)
def test_only_an_independent_site_ends_a_doubt(other, labels, waves):
    samples = build_star(*(sample_device("core", addressing=item) for item in (GATEWAY, other)))
    assert run_waves(samples, labels) == waves


def test_branches_without_neighbors_go_together_once_they_are_independent_sites():
    samples = dict.fromkeys(("a1", "b1", "b2", "c1"), sample_device())

    assert run_waves(samples) == ["a1", "b1", "b2", "c1"]
    assert run_waves(samples, {name: {INDEPENDENT_SITE: name[0]} for name in samples}) == ["a1", "b1 c1", "b2"]
