"""`gitops-ctl verify graph` on the graph of its how-to, and what `check` says about a graph."""

import json
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
import yaml

from gitops_ctl.api.names import ANNOTATION_SAMPLE_ROUTING
from gitops_ctl.cli.main import run
from gitops_ctl.devices.access.operational.model import Connectivity, DeviceReading, ObservedNeighbor
from gitops_ctl.devices.access.operational.network_sample import SampleCollector, SampleRun, build_sample
from gitops_ctl.devices.config.declared_cables import list_declared_cables
from gitops_ctl.devices.model.handoff import RECORD, RECORDED_BY
from gitops_ctl.devices.model.interfaces import is_same_interface
from tests.support.devices.upgrades.admission_harness import ACCOUNTS
from tests.support.devices.upgrades.cluster import rollout_server, talking_to
from tests.support.devices.upgrades.planning import NAMESPACE, device, policy_map
from tests.unit.devices.upgrades.validation.test_rules import said

PAGE = Path(__file__).parents[4] / "docs/howto/outages.md"
GRAPH = PAGE.read_text().split("```json\n")[1].split("```")[0]
TO_SECOND = ObservedNeighbor("cdp", "access-2.example.net", "GigabitEthernet1/0/1")
TO_CORE = ObservedNeighbor("cdp", "CORE-1", "TenGigabitEthernet1/1/1")
TO_FIRST = ObservedNeighbor("cdp", "access-1.example.net", "GigabitEthernet1/0/2")
FIRST, SECOND = f"{NAMESPACE}/access-1", f"{NAMESPACE}/access-2"


def a_switch(number, *neighbors, age_s=0, gaps=(), identity=None):
    obj, at = device(f"access-{number}"), datetime.now(UTC) - timedelta(seconds=age_s)
    reading = DeviceReading(Connectivity(neighbors=neighbors), gaps)
    sample = build_sample(reading, collector=SampleCollector("pod", "1", "hash"), run=SampleRun(at, at, 1))
    obj["spec"]["physicalIdentity"] = identity or f"FOC000{number}"
    obj["status"]["healthObservation"]["acceptedNetwork"] = sample
    return obj


def a_policy(graph):
    policy = policy_map()
    policy["metadata"]["annotations"] |= ACCOUNTS
    policy["data"] |= {} if graph is None else {"graph.json": graph}
    return policy


@pytest.fixture
def verify(monkeypatch, capsys):
    def call(*switches, graph=GRAPH, options=("-o", "json")):
        api = rollout_server([a_policy(graph), *switches])
        monkeypatch.setattr("gitops_ctl.cli.rollout.graph.connect", talking_to(api))
        writes = []
        api.store.listeners.append(writes.append)
        code = run(["verify", "graph", *options])
        assert writes == []
        return code, capsys.readouterr().out

    return call


def list_findings(result):
    code, printed = result
    return code, [(item["reason"], item.get("device", item.get("peer"))) for item in json.loads(printed)["findings"]]


def test_a_network_that_matches_has_no_finding(verify):
    code, printed = verify(a_switch(1, TO_SECOND, TO_CORE), a_switch(2, TO_FIRST))
    result = json.loads(printed)
    assert (code, result["findings"], result["declaredLinks"], result["observedLinks"]) == (0, [], 2, 2)


MOVED = ObservedNeighbor("cdp", TO_FIRST.id, "GigabitEthernet1/0/9")
CHANGES = {
    "unplugged": ((TO_SECOND,), (TO_FIRST,), 2, [("DeclaredLinkMissing", FIRST), ("UnusedPeerMapping", "core-1")]),
    "moved": (
        (TO_SECOND, TO_CORE),
        (MOVED,),
        2,
        [("RemoteInterfaceDiffers", FIRST), ("UnexpectedObservedLink", SECOND)],
    ),
    "one-sided": ((TO_SECOND, TO_CORE), (), 0, [("UnusedPeerMapping", TO_FIRST.id), ("AsymmetricLink", FIRST)]),
    "phone": (
        (TO_SECOND, TO_CORE),
        (TO_FIRST, ObservedNeighbor("lldp", "phone", "Gi1/0/7")),
        0,
        [("UnknownPeer", SECOND)],
    ),
}


@pytest.mark.parametrize(("first", "second", "code", "findings"), CHANGES.values(), ids=CHANGES)
def test_a_change_of_the_cabling_is_reported(verify, first, second, code, findings):
    assert list_findings(verify(a_switch(1, *first), a_switch(2, *second))) == (code, findings)


@pytest.mark.parametrize(
    ("flaw", "reason"),
    [
        ({"age_s": 4000}, "StaleObservation"),
        ({"age_s": -4000}, "StaleObservation"),
        ({"gaps": ("no CDP",)}, "IncompleteObservation"),
    ],
)
def test_a_sample_in_doubt_proves_neither_a_link_nor_its_absence(verify, flaw, reason):
    result = verify(a_switch(1, TO_SECOND, **flaw), a_switch(2, TO_FIRST))
    assert (list_findings(result), json.loads(result[1])["observedLinks"]) == ((1, [(reason, FIRST)]), 0)


@pytest.mark.parametrize(
    ("state", "vrf", "is_sampled", "reasons"),
    [
        ("full", "red", True, []),
        ("init", "red", True, ["DeclaredLinkMissing"]),
        ("full", "", True, ["DeclaredLinkMissing"]),
        ("full", "red", False, ["RoutingNotSampled"] * 2),
    ],
)
def test_a_declared_session_must_be_up_in_its_routing_domain(verify, state, vrf, is_sampled, reasons):
    link, peer = {"local": "FOC0001", "peer": "FOC0002"}, {"observedPeer": "10.255.0.2", "physicalID": "FOC0002"}
    graph = {
        "version": "v1",
        "peerMappings": [{"source": source, **peer} for source in ("ospf", "bgp")],
        "declaredLinks": [
            {**link, "source": "ospf", "interface": "Vl10", "routingDomain": "red"},
            {**link, "source": "bgp"},
        ],
    }
    first = a_switch(
        1,
        ObservedNeighbor("ospf", "10.255.0.2", "Vlan10", state, vrf),
        ObservedNeighbor("bgp", "10.255.0.2", "", "full"),
    )
    first["metadata"].setdefault("annotations", {})[ANNOTATION_SAMPLE_ROUTING] = str(is_sampled).lower()
    _, findings = list_findings(verify(first, a_switch(2), graph=json.dumps(graph)))
    assert findings == [(reason, FIRST) for reason in reasons]


def test_a_sample_that_the_manager_has_not_accepted_does_not_count(verify):
    first = a_switch(1, TO_SECOND, TO_CORE)
    health = first["status"]["healthObservation"]
    health["network"] = health.pop("acceptedNetwork")
    assert list_findings(verify(first, a_switch(2, TO_FIRST))) == (1, [("ObservationMissing", FIRST)])


def test_identities_that_do_not_fit_the_fleet_are_reported(verify):
    switches = (
        a_switch(1, TO_SECOND, TO_CORE),
        a_switch(3, identity="foc0001"),
        a_switch(4, identity="external:core-1"),
    )
    code, findings = list_findings(verify(*switches))
    reasons = ["MappedPeerUnavailable", "ExternalPeerInFleet", "DeclaredDeviceUnknown", "DuplicateDeviceIdentity"]
    assert (code, [reason for reason, _ in findings]) == (2, reasons)


def test_without_a_graph_the_neighbors_are_listed_as_text(verify):
    code, printed = verify(a_switch(1, ObservedNeighbor("lldp", "core\x1b[2J", "Gi1/0/1")), graph=None, options=())
    assert (code, "UnknownPeer" in printed, "Gi1/0/1" in printed, "\x1b" in printed) == (0, True, True, False)


def test_a_graph_is_tried_from_a_file(verify, tmp_path):
    file = tmp_path / "fleet.yaml"
    file.write_text(yaml.safe_dump(a_policy(GRAPH)))
    switches = a_switch(1, TO_SECOND, TO_CORE), a_switch(2, TO_FIRST)
    assert list_findings(verify(*switches, graph=None, options=("--policy", str(file), "-o", "json"))) == (0, [])


@pytest.mark.parametrize(
    ("other", "is_same"), [("gi 1/0/1", True), ("Gi1/0/10", False), ("Te1/0/1", False), ("1/0/1", False)]
)
def test_an_interface_may_be_abbreviated(other, is_same):
    assert is_same_interface("GigabitEthernet1/0/1", other) is is_same


@pytest.mark.parametrize(
    ("old", "new", "place"),
    [
        ('"v1"', '"v2"', "/version"),
        ('"declaredLinks"', '"links"', "/links"),
        ('"lldp"', '"eigrp"', "/peerMappings/2/source"),
        ("access-2.example", "ACCESS-1.example", "/peerMappings/1"),
        ('"peer": "FOC0002"', '"peer": "FOC 2"', "/declaredLinks/0/peer"),
        ('"Eth1/1"', '""', "/declaredLinks/1/remoteInterface"),
        ('"Eth1/1"', '"Eth1/1", "routingDomain": "red"', "/declaredLinks/1/routingDomain"),
    ],
)
def test_check_refuses_an_invalid_graph_with_its_place(old, new, place):
    assert said(a_policy(GRAPH)) == []
    ((reason, pointer, message),) = said(a_policy(GRAPH.replace(old, new)))
    assert (reason, pointer, message.partition(":")[0]) == (
        "FleetPolicyInvalid",
        "/data/graph.json",
        f"graph.json{place}",
    )


def test_a_released_device_is_not_in_the_fleet(verify):
    released = a_switch(3, age_s=4000)
    released["status"][RECORD] = {"recordedBy": RECORDED_BY, "phase": "Complete"}
    assert list_findings(verify(a_switch(1, TO_SECOND, TO_CORE), a_switch(2, TO_FIRST), released)) == (0, [])


@pytest.mark.parametrize(
    ("neighbors", "code", "reason"),
    [((), 0, "GatewayNotSeen"), ((ObservedNeighbor("cdp", "other", TO_CORE.interface),), 2, "DeclaredLinkMissing")],
)
def test_a_declared_gateway_need_not_announce_itself(verify, neighbors, code, reason):
    graph = GRAPH.replace('"Eth1/1"', '"Eth1/1", "gateway": true')
    result = list_findings(verify(a_switch(1, TO_SECOND, *neighbors), a_switch(2, TO_FIRST), graph=graph))
    assert (result[0], (reason, FIRST) in result[1]) == (code, True)
    cables = list_declared_cables(graph, {"foc0001": "access-1"})
    assert [cable.is_gateway for cable in cables] == [False, True]
