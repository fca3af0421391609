"""Following only the needs that a change can concern must find what following all of them finds."""

from functools import cache
from random import Random

import pytest

from gitops_ctl.devices.consequences.analysis import find_consequences
from gitops_ctl.devices.consequences.routing import lists, losses
from gitops_ctl.devices.consequences.routing.scope import Scope
from tests.support.devices.consequences.office import PROVIDER, build_static
from tests.support.devices.consequences.random_routed import build_campus, make_change, render_campus
from tests.support.devices.consequences.routed import apply_list

pytestmark = pytest.mark.ci


@pytest.mark.parametrize("seed", [*range(8), *(pytest.param(seed, marks=pytest.mark.slow) for seed in range(8, 30))])
def test_a_narrow_scope_loses_no_consequence(monkeypatch, seed):
    random = Random(seed)
    campus = build_campus(random)
    before = render_campus(campus)
    states = [
        (before.switches, render_campus(make_change(campus, random)[0]).switches, before.cabling) for _ in range(6)
    ]

    narrow = [find_consequences(*state) for state in states]
    monkeypatch.setattr(losses, "edits_only_routes_and_lists", lambda *_: False)
    monkeypatch.setattr(Scope, "spares", lambda *_: False)
    assert narrow == [find_consequences(*state) for state in states]


@cache
def build_many_lists():
    gateways = (
        f"int vlan{100 + n}; ip address 10.1.{n}.1 255.255.255.0; exit; "
        + apply_list(
            f"permit tcp 10.1.{n}.0 0.0.0.255 host 10.9.0.{n}; deny ip any any", f"vlan{100 + n}", name=f"L{n}"
        )
        for n in range(20)
    )
    return build_static().edit(
        f"dist: vlan 100-120; ip access-list extended A; permit ip any any; exit; {'; '.join(gateways)}"
    )


@pytest.mark.parametrize(
    ("ticket", "names"),
    [
        ("no ip access-list extended A", set()),
        ("ip access-list extended L5; 5 permit udp any any eq domain", {"L5"}),
        ("int vlan120; ip address 10.2.0.1 255.255.255.0", set()),
        ("int vlan107; ip helper-address 198.51.100.67", {"L7"}),
        (f"ip route 172.16.0.0 255.240.0.0 {PROVIDER}", set()),
    ],
)
def test_only_the_lists_that_a_change_can_reach_are_evaluated(monkeypatch, ticket, names):
    evaluated = set()
    evaluate = lists._evaluate

    def record(access_list, packets):
        evaluated.add(access_list.name)
        return evaluate(access_list, packets)

    monkeypatch.setattr(lists, "_evaluate", record)
    build_many_lists().judge(f"dist: {ticket}")
    assert evaluated == names
