"""The lists that 05ffde19d owned stay owned, and a foreign entry stays foreign (see README.md).

At the moment `Lists`, each switch has an enforced management ACL. The core also has an extended ACL, a prefix list, a
route map and an ACL on its vty lines. `Foreign` is the campus of 7cd7c37e5 after its upgrade to that release, which
reports an entry of access-1. At `ForeignSigned`, the removal of that entry is signed and the worker is stopped.
"""

import pytest

from tests.compatibility.resumed_site import (
    CONFIGS,
    TWO_COMPARISONS_S,
    list_written,
    read_reasons,
    read_recorded,
    read_stored,
    resume_campus,
)
from tests.support.devices.campus.network import ACL, SWITCHES, build_acl_xml
from tests.support.devices.campus.system import PackedCampusSystem

pytestmark = [pytest.mark.simulation, pytest.mark.ci]

IN_SYNC = dict.fromkeys(SWITCHES, "InSync")
BY_HAND = build_acl_xml({5: ("permit", "203.0.113.0", "0.0.0.127")})


def test_no_list_is_written_and_the_ownership_keeps_its_bytes(tmp_path):
    def describe(configs):
        return {
            name: (item["status"]["ownership"], item["status"]["lastAppliedHash"]) for name, item in configs.items()
        }

    with resume_campus("Lists", tmp_path) as system:
        system.wait(TWO_COMPARISONS_S)

        assert all("get-config" in switch.requests for switch in system.network.switches.values())
        assert (read_reasons(system), list_written(system)) == (IN_SYNC, [])
        assert describe(read_stored(system, CONFIGS)) == describe(read_recorded(tmp_path, CONFIGS))


@pytest.mark.parametrize("name", [ACL, "VTY"])
def test_an_entry_that_was_added_by_hand_during_the_upgrade_is_removed_without_a_consent(name, tmp_path):
    with resume_campus("Lists", tmp_path) as system:
        core = system.network.switches["core"]
        before = core.peek_running()
        core.edit(BY_HAND.replace(ACL, name))
        system.wait(TWO_COMPARISONS_S)

        assert (read_reasons(system), list_written(system)) == (IN_SYNC, ["core"])
        assert core.peek_running() == before


def test_a_list_that_leaves_the_data_leaves_the_switch(tmp_path):
    with resume_campus("Lists", tmp_path) as system:
        core = system.network.switches["core"]
        assert "GUESTS" in str(core.peek_running())
        ticket = tmp_path / "ticket"
        ticket.write_text("no ip access-list extended GUESTS\n")
        assert system.run("ticket", "core", "-f", str(ticket)).code == 0
        assert system.run("commit", "--yes").code == 0
        system.wait(TWO_COMPARISONS_S)

        assert (read_reasons(system), list_written(system)) == (IN_SYNC, ["core"])
        assert "GUESTS" not in str(core.peek_running())


def test_a_foreign_entry_is_still_only_reported(tmp_path):
    with resume_campus("Foreign", tmp_path, PackedCampusSystem) as system:
        system.wait(TWO_COMPARISONS_S)

        assert (read_reasons(system), list_written(system)) == (IN_SYNC | {"access-1": "ForeignEntry"}, [])
        assert sorted(system.network.read("access-1").rules) == [10, 20, 30]


def test_the_signed_removal_of_a_foreign_entry_is_done(tmp_path):
    with resume_campus("ForeignSigned", tmp_path, PackedCampusSystem) as system:
        assert 30 in system.network.read("access-1").rules
        system.wait(TWO_COMPARISONS_S)

        assert (read_reasons(system), list_written(system)) == (IN_SYNC, ["access-1"])
        assert sorted(system.network.read("access-1").rules) == [10, 20]
