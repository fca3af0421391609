"""Which writes wait for a consent to an outage, and which consent counts."""

import pytest

from gitops_ctl.api.names import ANNOTATION_ALLOW_OUTAGE
from gitops_ctl.devices.config.model import OutageHold
from gitops_ctl.devices.config.outages.consent import WriteTerms, format_consent, read_terms, select_unconsented
from gitops_ctl.devices.config.plan.outages import plan_holds
from gitops_ctl.devices.consequences.model import Cause, Consequence, Effect, Fault, Level
from tests.support.devices.config.fleet import FIRST, Fleet, a_plan, key
from tests.support.devices.config.nac_checkout import build_config
from tests.support.devices.consequences.campus import build_star
from tests.support.devices.consequences.due_writes import build_due_writes

CUT = "dist-1: int te1/0/2; switchport trunk allowed vlan remove 10"
NTP = "ntp server 192.0.2.123"
LATER = "b" * 40
HOLD = OutageHold("an outage", (FIRST,))


def hold(*commits, **options):
    """Return the outages that each device waits for, when the devices have none of these commits."""
    holds = plan_holds(build_due_writes(build_star(), *commits, **options))
    return {name: [item.name for item in hold.outages] for hold in holds for name in hold.devices}


def test_a_commit_with_an_outage_is_held_on_all_its_devices():
    assert hold(f"{CUT} + access-1: {NTP}") == {"dist-1": ["access-2:vlan-10"], "access-1": ["access-2:vlan-10"]}


def test_a_later_commit_passes_on_the_other_devices_and_carries_nothing_along():
    assert list(hold(CUT, f"*: {NTP}")) == ["dist-1"]


def test_a_later_commit_that_repairs_the_outage_releases_it():
    assert hold(CUT, "access-2: int range gi1/0/1 - 3; switchport access vlan 20") == {}


def test_a_commit_that_needs_a_held_device_waits_with_it():
    gateway = (
        "dist-1: int vlan50; ip address 198.18.0.1 255.255.255.0 + access-1: int gi1/0/1; switchport access vlan 50"
    )
    assert hold(CUT, gateway) == {"dist-1": ["access-2:vlan-10"], "access-1": ["access-2:vlan-10"]}
    assert hold(CUT, gateway, consented=["access-2:vlan-10"]) == {}


def test_an_outage_that_only_a_held_device_would_prevent_is_held_too():
    gateway = "dist-1: vlan 60; int vlan50; ip address 198.18.0.1 255.255.255.0"
    move = "access-1: int gi1/0/1; switchport access vlan 50"
    assert set(hold(CUT, gateway, move)) == {"dist-1", "access-1"}


def test_a_write_that_relies_on_a_failed_one_waits_and_lets_that_be_retried():
    gateway = "dist-1: int vlan50; ip address 198.18.0.1 255.255.255.0"
    move = "access-1: int gi1/0/1; switchport access vlan 50"
    assert hold(gateway, move) == {}
    assert hold(gateway, move, stalled=["dist-1"]) == {"access-1": ["access-1:vlan-50"]}
    assert hold(f"{gateway} + {move}", stalled=["dist-1"]) == {"access-1": ["access-1:vlan-50"]}
    assert hold(gateway, move, stalled=["dist-1"], consented=["access-1:vlan-50"]) == {}


def test_a_consent_covers_only_the_outages_that_it_names():
    both = "dist-1: int te1/0/2; switchport trunk allowed vlan 99"
    assert hold(both, consented=["access-2:vlan-10"]) == {"dist-1": ["access-2:vlan-20"]}
    assert hold(both, consented=["access-2:vlan-10", "access-2:vlan-20"]) == {}


@pytest.mark.parametrize(
    ("accepted", "found", "is_held"),
    [
        (Level.UNKNOWN, Level.UNKNOWN, False),
        (Level.OUTAGE, Level.UNKNOWN, False),
        (Level.UNKNOWN, Level.OUTAGE, True),
    ],
)
def test_the_consent_to_a_doubt_does_not_cover_the_outage_that_it_turns_into(accepted, found, is_held):
    loss = Consequence(accepted, Effect.ROUTE_OUT_LOST, "access-1", 1 << 10, remedy="check it")
    consent = format_consent([loss], a_config(20), parent=FIRST)
    terms = {"core": read_terms(a_config(10), a_config(20, consent))}
    assert bool(select_unconsented([loss._replace(level=found)], terms)) == is_held


def test_a_risk_and_an_unguarded_device_hold_nothing():
    assert hold("access-2: spanning-tree vlan 10 priority 0") == {}
    assert hold(CUT, unguarded=["dist-1"]) == {}


def a_config(vlan, consent="", **checks):
    config = build_config({"vlan": {"vlans": [{"id": vlan}]}}, driftPolicy="revert", checks={"mode": "undo", **checks})
    config["metadata"]["annotations"] = {ANNOTATION_ALLOW_OUTAGE: consent} if consent else {}
    return config


def lose_gateway(number):
    return Consequence(
        Level.OUTAGE, Effect.GATEWAY_LOST, f"sw{number}", 1 << 10, causes=(Cause(Fault.SHUT_DOWN, "sw1"),)
    )


def test_a_consent_counts_once_and_for_one_spec():
    consent = format_consent([lose_gateway(2)], a_config(20), parent=FIRST)
    assert read_terms(a_config(10), a_config(20, consent)) == WriteTerms(True, {"sw2:vlan-10"})
    assert not read_terms(a_config(10), a_config(20, consent), is_signed=False).consented
    assert not read_terms(a_config(10), a_config(30, consent)).consented
    assert not read_terms(a_config(10, consent), a_config(20, consent)).consented

    again = format_consent([lose_gateway(2)], a_config(20), parent=LATER)
    assert read_terms(a_config(10, consent), a_config(20, again)).consented


def test_a_consent_counts_for_the_outages_that_are_left():
    outages = [lose_gateway(number) for number in range(2000)]
    terms = {"sw1": read_terms(a_config(10), a_config(20, format_consent(outages, a_config(20), parent=FIRST)))}
    assert select_unconsented(outages[1:], terms) == []


def test_the_consent_to_very_many_outages_fits_into_an_annotation():
    outages = [lose_gateway(number) for number in range(20_000)]
    consent = format_consent(outages, a_config(20), parent=FIRST)
    terms = {"sw1": read_terms(a_config(10), a_config(20, consent))}
    assert len(consent) < 200
    assert select_unconsented(outages, terms) == []
    assert select_unconsented([*outages, lose_gateway(20_000)], terms)


@pytest.mark.parametrize(
    ("checks", "is_guarded"),
    [({}, True), ({"mode": "undo-fleet"}, True), ({"mode": "report"}, False), ({"outages": "report"}, False)],
)
def test_only_the_undo_modes_guard(checks, is_guarded):
    assert read_terms(a_config(10), a_config(20, **checks)).is_guarded is is_guarded


def test_a_held_configuration_gets_no_slot_until_it_is_released():
    fleet = Fleet("ab")
    fleet.outages = {key("a"): HOLD, key("b"): HOLD}
    assert fleet.reconcile() == ["ConsentRequired", "ConsentRequired"]
    assert (fleet.grant("a").state, fleet.grant("a").outage_commits) == ("Waiting", (FIRST,))

    fleet.outages = {}
    assert fleet.reconcile() == ["Canary", "CanaryPending"]
    assert fleet.grant("a").outage_commits is None


def test_a_retry_is_no_way_around_a_hold():
    fleet = Fleet("a")
    fleet.report("a", "Failed")
    fleet.set("a", wants_slot=True)
    fleet.outages = {key("a"): HOLD}
    assert fleet.reconcile() == ["ConsentRequired"]


def test_a_device_that_is_only_compared_keeps_the_last_commit_that_it_matched():
    fleet = Fleet()
    fleet.add("a", drift_policy="report", plan=a_plan(changes=0))
    fleet.reconcile()
    fleet.apply_commit("a", LATER)
    fleet.reconcile()
    assert fleet.configs["a"].base_commit == FIRST

    fleet.set("a", plan=a_plan(2, changes=0))
    fleet.reconcile()
    assert fleet.configs["a"].base_commit == LATER
