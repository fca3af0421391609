"""Following only the needs that a change can concern must find what following all of them finds."""

from random import Random

import pytest

from gitops_ctl.devices.consequences.analysis import find_consequences
from gitops_ctl.devices.consequences.routing import losses
from tests.support.devices.consequences.random_routed import build_campus, make_change, render_campus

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
    assert narrow == [find_consequences(*state) for state in states]
