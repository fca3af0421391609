"""What 5e906be87 held back stays held under today's manager and worker (see README.md).

At the moment `Unsaved`, access-1 has a colleague's trial and a write that is not saved. The last commit takes the cameras'
VLAN off a trunk of dist-1 and gives access-3 a time server. At `Halted`, access-3 has refused a new SNMP community.
"""

import pytest

from tests.compatibility.resumed_site import TWO_COMPARISONS_S, list_written, read_reasons, resume_campus
from tests.compatibility.test_stored_outages import list_held
from tests.compatibility.test_stored_workers import give_consent
from tests.support.devices.campus.network import SWITCHES
from tests.support.devices.campus.second_month import SecondMonthTeam

pytestmark = [pytest.mark.simulation, pytest.mark.ci]


def test_an_outage_waits_for_its_consent_and_a_trial_stays_unsaved(tmp_path):
    with resume_campus("Unsaved", tmp_path) as system:
        system.wait(TWO_COMPARISONS_S)
        assert (list_held(system), list_written(system)) == (["access-3", "dist-1"], [])

        give_consent(system)
        assert list_written(system) == ["dist-1", "access-3"]
        assert "UnsavedChangeByHand" in system.run("status", "-o", "json").text
        assert "TRIAL" not in set(system.network.switches["access-1"].read(source="startup").itertext())


def test_a_refused_secret_reaches_no_switch_and_another_value_reaches_all(tmp_path):
    with resume_campus("Halted", tmp_path) as system:
        system.wait(TWO_COMPARISONS_S)
        assert list_written(system) == []

        team = SecondMonthTeam(system, 1)
        team.store("SNMP_COMMUNITY_1", "Second-Example")
        team.run("follow")
        assert team.read_communities() == {name: {"Second-Example"} for name in SWITCHES}
        assert read_reasons(system) == dict.fromkeys(SWITCHES, "InSync")
