"""Which changes need a consent on a router, and what a change can reach."""

import pytest

from gitops_ctl.devices.drivers.iosxr.config.impact import assess_impact
from gitops_ctl.devices.drivers.iosxr.config.management import find_management_path
from tests.support.devices.config.router import (
    PEER,
    PORT,
    SECOND_PORT,
    a_bgp_process,
    a_change,
    a_config,
    a_family,
    a_policy,
    an_interface,
    nest,
)

MANAGEMENT = "MgmtEth0/RP0/CPU0/0"
BGP = "/router/bgp/as[as-number=65001]"
NEIGHBOR = f"/neighbors/neighbor[address={PEER}]"
OSPF = "/router/ospf/processes/process[process-name=1]"
LINK = f"/interfaces/interface[interface-name={PORT}]"
POLICY = "/routing-policy/route-policies/route-policy[route-policy-name={}]/rpl-route-policy"
ACL = "/ipv4/access-lists/access-list[access-list-name={}]/sequences/sequence[sequence-number=10]/remark"


def a_user(name, group):
    return nest("aaa:aaa/usernames/username", nest("name", name) + nest(f"group/{group}"))


RUNNING = a_config(
    an_interface(MANAGEMENT, "192.0.2.10", nest("vrf", "oob")),
    an_interface("Loopback0", "10.255.0.1"),
    an_interface("Bundle-Ether1.10", "10.0.0.1"),
    an_interface(PORT, more=nest("bundle/id/bundle-id", 1)),
    an_interface(SECOND_PORT, "10.9.0.1", nest("vrf", "guests")),
    nest("ssh:ssh/server/netconf/vrfs/vrf", nest("vrf-name", "oob") + nest("ipv4/access-list", "NOC")),
    a_bgp_process(a_family(nest("route-policy/in", "OUTER(OWN)"))),
    a_policy("OUTER", "apply INNER"),
    a_policy("INNER", "if destination in (LOOPBACKS) then pass endif"),
    a_user("admin", "root-lr"),
    a_user("worker", "operator"),
    a_user("viewer", "operator"),
)


@pytest.mark.parametrize(
    ("text", "out_of_band", "in_band"),
    [
        (f"+/interfaces/interface[interface-name={MANAGEMENT}]/shutdown", True, False),
        (f"+{LINK}/shutdown", False, True),
        ("+/interfaces/interface[interface-name=Bundle-Ether1]/mtu=9000", False, True),
        (f"+/interfaces/interface[interface-name={SECOND_PORT}]/shutdown", False, False),
        (f"+/interfaces/interface[interface-name={SECOND_PORT}]/bundle/id/bundle-id=1", False, True),
        ("-/router/static/vrfs/vrf[vrf-name=oob]/address-family", True, False),
        (
            "-/router/static/address-family/ipv4/unicast/prefixes/prefix[a=0.0.0.0]/vrfs/vrf[vrf-name=guests]",
            False,
            True,
        ),
        (f"+{BGP}{NEIGHBOR}/shutdown", False, True),
        (f"+{BGP}/vrfs/vrf[vrf-name=guests]{NEIGHBOR}/shutdown", False, False),
        (f"-/router/vrrp/interfaces/interface[interface-name={MANAGEMENT}]", True, True),
        ("-/vrfs/vrf[vrf-name=oob]", True, False),
        ("+" + POLICY.format("INNER"), False, True),
        ("+" + POLICY.format("UNUSED"), False, False),
        ("+/routing-policy/sets/prefix-sets/prefix-set[set-name=LOOPBACKS]/rpl-prefix-set", False, True),
        ("+/routing-policy/sets/prefix-sets/prefix-set[set-name=OWN]/rpl-prefix-set", False, True),
        ("+" + ACL.format("NOC"), True, True),
        ("+" + ACL.format("UNUSED"), False, False),
        ("-/ssh/server/v2", True, True),
        ("-/mpls/ldp", False, True),
        ("+/ntp/master", False, False),
    ],
)
def test_a_change_cuts_only_the_path_that_the_worker_takes(text, out_of_band, in_band):
    paths = [
        find_management_path(RUNNING, address, "worker") for address in ("192.0.2.10", "10.255.0.1", "r1.example.net")
    ]
    assert [path.is_cut_by(a_change(text)) for path in paths[:2]] == [out_of_band, in_band]
    assert paths[2].is_cut_by(a_change(text)) >= (out_of_band or in_band)


def test_the_logins_of_the_worker_and_of_administrators_are_protected():
    path = find_management_path(RUNNING, "192.0.2.10", "worker")
    changes = {
        name: a_change(f"+/aaa/usernames/username[ordering-index=1][name={name}]/secret/ten")
        for name in ("admin", "worker", "viewer")
    }
    assert [name for name, change in changes.items() if path.has_login(change)] == ["admin", "worker"]


def test_descriptions_need_no_check_and_new_timers_are_waited_for():
    assert assess_impact(map(a_change, (f"+{LINK}/description=to core", "-/ntp/master"))).is_harmless
    assert not assess_impact([a_change(f"+{POLICY.format('A')}=# see /description")]).is_harmless
    impact = assess_impact(map(a_change, (f"+{OSPF}/hello-interval=30", f"+{LINK}/mtu=9000")))
    assert (impact.hold_s, impact.interfaces) == (120, {PORT})
