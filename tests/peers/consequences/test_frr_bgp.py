"""FRR and the kernel judge changes of BGP. No outage may pass the hold.

    isp-1 -- edge-1 -- core -- branch       eBGP to the providers, which are not managed, and to the branch
      |                 |                   iBGP between loopbacks, with core as the route reflector
    isp-2 -- edge-2 ----+

FRR gets the same IOS lines as the model, with only their spelling changed. `SIMULATION_SEED` picks the pairs of edits.
"""

import errno
import re
import socket
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from ipaddress import IPv4Interface
from itertools import combinations
from pathlib import Path
from random import Random

import pytest

from tests.peers.consequences.test_frr import FIRST_SEED
from tests.support.devices.consequences.campus import GI, Campus
from tests.support.devices.consequences.routed_lab import Node

pytestmark = [pytest.mark.peers, pytest.mark.ci, pytest.mark.root, pytest.mark.timeout(3000)]

LABS = 4
QUIET_S = 4
"""BGP has no event for its convergence. No timer of the lab is longer than a second."""
INTERNET = "198.20.0.1"
HOSTS = {"core": "198.51.100.1", "branch": "203.0.113.1"}
CABLES = (
    ("edge-1", 1, "isp-1", 1),
    ("edge-2", 1, "isp-2", 1),
    ("edge-1", 2, "core", 1),
    ("edge-2", 2, "core", 2),
    ("core", 3, "branch", 1),
    ("isp-1", 2, "isp-2", 2),
)
OWN = "router bgp 64500"
FAMILY = f"{OWN}; address-family ipv4"
BRANCH = "router bgp 64510; address-family ipv4"
NO_BGP = "ip access-list extended NOBGP; deny tcp any any eq bgp; deny tcp any eq bgp any; permit ip any any; exit"


def address(interface, ip, mask="255.255.255.252"):
    return f"interface {interface}; ip address {ip} {mask}; exit"


def build_edge(n):
    provider = f"198.19.{n}.1"
    return (
        f"{address('gi1', f'198.19.{n}.2')}; {address('gi2', f'198.18.{n}.2')}; "
        f"{address('lo0', f'192.0.2.{n}', '255.255.255.255')}; ip route 192.0.2.0 255.255.255.0 198.18.{n}.1; "
        "ip prefix-list OWN seq 5 permit 198.51.100.0/24; ip prefix-list OWN seq 10 permit 203.0.113.0/24; "
        "route-map OUT permit 10; match ip address prefix-list OWN; exit; "
        f"{OWN}; neighbor {provider} remote-as 6450{n}; neighbor 192.0.2.3 remote-as 64500; "
        f"neighbor 192.0.2.3 update-source lo0; address-family ipv4; neighbor 192.0.2.3 next-hop-self; "
        f"neighbor {provider} route-map OUT out"
    )


def build_provider(n):
    return (
        f"{address('gi1', f'198.19.{n}.1')}; {address('gi2', f'198.19.3.{n}')}; "
        f"{address('lo0', INTERNET, '255.255.255.255')}; router bgp 6450{n}; neighbor 198.19.{n}.2 remote-as 64500; "
        f"neighbor 198.19.3.{3 - n} remote-as 6450{3 - n}; address-family ipv4; neighbor 198.19.{n}.2 default-originate"
    )


SITE = {
    "edge-1": build_edge(1),
    "edge-2": build_edge(2),
    "core": (
        f"{address('gi1', '198.18.1.1')}; {address('gi2', '198.18.2.1')}; {address('gi3', '198.18.3.1')}; "
        f"{address('gi9', HOSTS['core'], '255.255.255.0')}; {address('lo0', '192.0.2.3', '255.255.255.255')}; "
        "ip route 192.0.2.1 255.255.255.255 198.18.1.2; ip route 192.0.2.2 255.255.255.255 198.18.2.2; "
        f"{OWN}; neighbor EDGE peer-group; neighbor EDGE remote-as 64500; neighbor EDGE update-source lo0; "
        "neighbor 192.0.2.1 peer-group EDGE; neighbor 192.0.2.2 peer-group EDGE; neighbor 198.18.3.2 remote-as 64510; "
        "address-family ipv4; neighbor EDGE route-reflector-client; neighbor EDGE next-hop-self; "
        "network 198.51.100.0 mask 255.255.255.0"
    ),
    "branch": (
        f"{address('gi1', '198.18.3.2')}; {address('gi9', HOSTS['branch'], '255.255.255.0')}; router bgp 64510; "
        "neighbor 198.18.3.1 remote-as 64500; address-family ipv4; network 203.0.113.0 mask 255.255.255.0"
    ),
}
PROVIDERS = {f"isp-{n}": build_provider(n) for n in (1, 2)}

EDGE_EDITS = {
    "port shut": "interface gi1; shutdown",
    "session shut": f"{OWN}; neighbor 198.19.N.1 shutdown",
    "wrong AS": f"{OWN}; neighbor 198.19.N.1 remote-as 64999",
    "not activated": f"{FAMILY}; no neighbor 198.19.N.1 activate",
    "list without BGP": f"{NO_BGP}; interface gi1; ip access-group NOBGP in",
    "loopback shut": "interface lo0; shutdown",
    "wrong source": f"{OWN}; neighbor 192.0.2.3 update-source gi2",
    "no next-hop-self": f"{FAMILY}; no neighbor 192.0.2.3 next-hop-self",
    "no route to the loopback": "no ip route 192.0.2.0 255.255.255.0 198.18.N.1",
    "default filtered": (
        "ip prefix-list IN seq 5 deny 0.0.0.0/0; ip prefix-list IN seq 10 permit 0.0.0.0/0 le 24; "
        f"{FAMILY}; neighbor 198.19.N.1 prefix-list IN in"
    ),
    "filter forgets the branch": "no ip prefix-list OWN seq 10 permit 203.0.113.0/24",
    "route map denies all": "route-map OUT deny 5",
}
"""Each is an outage on both edges, and none on one."""
MISTAKES = {
    **{
        name: f"edge-1: {text.replace('.N.', '.1.')} + edge-2: {text.replace('.N.', '.2.')}"
        for name, text in EDGE_EDITS.items()
    },
    "network deleted": f"core: {FAMILY}; no network 198.51.100.0 mask 255.255.255.0",
    "network with another mask": f"branch: {BRANCH}; no network 203.0.113.0 mask 255.255.255.0; network 203.0.113.0 mask 255.255.255.128",
    "branch in another AS": f"core: {OWN}; neighbor 198.18.3.2 remote-as 64511",
    "group without next-hop-self": f"core: {FAMILY}; no neighbor EDGE next-hop-self",
    "list on the links": f"core: {NO_BGP}; interface gi1; ip access-group NOBGP in; interface gi2; ip access-group NOBGP in",
    "aggregate hides the subnet": f"core: {FAMILY}; aggregate-address 198.51.0.0 255.255.0.0 summary-only",
    "filter to the branch": f"core: ip prefix-list DOWN seq 5 permit 198.51.100.0/24; {FAMILY}; neighbor 198.18.3.2 prefix-list DOWN out",
}
SOUND = {
    "one port shut": "edge-1: interface gi1; shutdown",
    "one session shut": f"edge-2: {OWN}; neighbor 198.19.2.1 shutdown",
    "one end without a source": f"edge-1: {OWN}; no neighbor 192.0.2.3 update-source",
    "redistribute for network": f"branch: {BRANCH}; redistribute connected; no network 203.0.113.0 mask 255.255.255.0",
    "only a default for the branch": (
        f"core: route-map NONE deny 10; exit; {FAMILY}; neighbor 198.18.3.2 default-originate; neighbor 198.18.3.2 route-map NONE out"
    ),
    "only the default comes in": f"edge-1: ip prefix-list IN seq 5 permit 0.0.0.0/0; {FAMILY}; neighbor 198.19.1.1 prefix-list IN in",
    "prepending": "edge-2: route-map OUT permit 10; set as-path prepend 64500",
    "no reflection": f"core: {FAMILY}; no neighbor EDGE route-reflector-client",
}
ON_ONE_EDGE = {
    f"{name} on edge-{n}": f"edge-{n}: {text.replace('.N.', f'.{n}.')}"
    for name, text in EDGE_EDITS.items()
    for n in (1, 2)
}


def is_held(ticket):
    campus = Campus({}).edit(" + ".join(f"{name}: {text}" for name, text in SITE.items()))
    for name, port, peer, far in CABLES:
        if name in SITE:
            campus = campus.cable(name, f"{GI}{port}", peer, f"{GI}{far}")
    return any(item.needs_consent for item in campus.judge(ticket))


def drop_input(node, *matches):
    chain = "add chain ip lists input { type filter hook input priority 0; }"
    rules = (f"add rule ip lists input {match} drop" for match in matches)
    node.feed(("nft", "-f", "-"), ["add table ip lists", chain, *rules])


def find_address(name, interface):
    return re.search(rf"interface {interface}; ip address (\S+)", SITE[name])[1]


def configure(name, node, text):
    """Give FRR some IOS lines. nftables gets their list, and drops what only Linux and FRR 8.4 would take."""
    lines = []
    interface = ""
    for line in text.replace(f"{NO_BGP}; ", "").split("; "):
        interface = line.split()[1] if line.startswith("interface ") else interface
        if line.startswith("ip access-group "):
            drop_input(node, *(f"iifname {interface} tcp {port} 179" for port in ("sport", "dport")))
        elif line == "shutdown" and interface == "lo0":
            # Linux still answers at the address of an interface that is down.
            drop_input(node, f"ip daddr {find_address(name, interface)}")
            lines.append(line)
        elif found := re.fullmatch(r"neighbor (\S+) update-source (gi\d)", line):
            # FRR takes a session to any of its addresses, and IOS only one to that of the update source.
            drop_input(node, f"ip saddr {found[1]} ip daddr != {find_address(name, found[2])} tcp dport 179")
            lines.append(line)
        elif found := re.fullmatch(r"ip address (\S+) (\S+)", line):
            lines.append(f"ip address {IPv4Interface(f'{found[1]}/{found[2]}')}")
        elif line.startswith("router bgp "):
            lines += (line, "no bgp ebgp-requires-policy", "bgp route-map delay-timer 1", "coalesce-time 0")
        elif found := re.fullmatch(r"neighbor (\S+) remote-as \d+", line):
            lines += (line, f"neighbor {found[1]} timers connect 1")
        else:
            lines.append(line)
    node.send("configure", *lines, "end")


def count_lost_needs(ticket):
    """Start the network with a change in it, so that no old session stays. Return how many of its needs fail."""
    with ExitStack() as stack:
        nodes = {name: stack.enter_context(Node(("zebra", "staticd", "bgpd"))) for name in (*SITE, *PROVIDERS)}
        for node in nodes.values():
            links = (
                f"link add {name} up type veth peer name {name}-far\nlink set {name}-far up" for name in ("lo0", "gi9")
            )
            node.feed(("ip", "-batch", "-"), links)
            node.feed(
                ("nft", "-f", "-"),
                ["add table ip start", "add chain ip start input { type filter hook input priority 0; policy drop; }"],
            )
            node.configure("zebra", ["no zebra nexthop kernel enable"])
        for name, port, peer, far in CABLES:
            nodes[name].connect(f"gi{port}", nodes[peer], f"gi{far}")

        edits = [part.split(": ") for part in ticket.split(" + ") if part]
        for name, text in (*SITE.items(), *PROVIDERS.items(), *edits):
            configure(name, nodes[name], text)
        for node in nodes.values():
            node.run("nft", "delete", "table", "ip", "start")
            node.ask("bgpd", "clear bgp *")

        # On a busy machine, a pause can look like convergence.
        for quiet_s in (QUIET_S, 2 * QUIET_S):
            wait_for_routes(nodes.values(), quiet_s)
            needs = [(name, target) for name in HOSTS for target in (INTERNET, *HOSTS.values())]
            if not (lost := sum(not is_answered(nodes[name], HOSTS[name], target) for name, target in needs)):
                break
        return lost


def wait_for_routes(nodes, quiet_s):
    last = None
    changed = time.monotonic()
    while time.monotonic() < changed + quiet_s:
        routes = [Path(f"/proc/{node.pid}/net/route").read_text() for node in nodes]
        if routes != last:
            changed = time.monotonic()
        last = routes
        time.sleep(0.25)


def is_answered(node, source, target):
    """Nothing listens, so the reset that comes back shows that both directions work."""
    with node.enter_namespace(), socket.socket() as probe:
        probe.settimeout(1.5)
        probe.bind((source, 0))
        return probe.connect_ex((target, 443)) == errno.ECONNREFUSED


def judge(tickets):
    with ThreadPoolExecutor(LABS) as pool:
        lost = dict(zip(tickets, pool.map(count_lost_needs, tickets.values()), strict=True))
    verdicts = {
        name: ("outage" if lost[name] else "harmless", "held" if is_held(tickets[name]) else "free") for name in tickets
    }
    print(*verdicts.items(), Counter(verdicts.values()), sep="\n")
    return verdicts


QUICK = ("list without BGP", "no next-hop-self", "filter forgets the branch", "one session shut")


@pytest.mark.parametrize(
    "names", [QUICK, pytest.param((*MISTAKES, *SOUND), marks=pytest.mark.slow)], ids=("some", "all")
)
def test_each_mistake_is_held_and_no_sound_change(names):
    verdicts = judge({name: (MISTAKES | SOUND)[name] for name in names})
    assert verdicts == {name: ("outage", "held") if name in MISTAKES else ("harmless", "free") for name in names}


@pytest.mark.slow
@pytest.mark.parametrize("count", [16, pytest.param(120, marks=pytest.mark.soak)])
def test_no_outage_of_two_edits_passes_the_hold(count):
    edits = ON_ONE_EDGE | SOUND
    pairs = Random(FIRST_SEED).sample(list(combinations(edits, 2)), count)
    verdicts = judge({" and ".join(pair): " + ".join(map(edits.get, pair)) for pair in pairs})
    assert not [name for name, verdict in verdicts.items() if verdict == ("outage", "free")]
    assert {result for result, _ in verdicts.values()} == {"outage", "harmless"}
