"""A campus that 7cd7c37e5 ran with packed storage goes on under today's manager and worker (see README.md).

VLAN 60 was deleted from the data, and then `commit --enforce --deleted-values remove` ran while access-3 was off. Later
someone added that VLAN to dist-2 by hand. That is the moment `Removing`. By the moment `Packed`, access-3 is back, two
commits have renamed VLAN 20, and access-1 has an ACL entry that was made by hand.
"""

import pytest

from gitops_ctl.api.names import PACKED_KEY
from tests.compatibility.resumed_site import (
    CONFIGS,
    TWO_COMPARISONS_S,
    list_written,
    read_reasons,
    read_recorded,
    read_stored,
    resume_campus,
)
from tests.support.devices.campus.network import SWITCHES, UNUSED_VLAN
from tests.support.devices.campus.system import CampusSystem, PackedCampusSystem

pytestmark = [pytest.mark.simulation, pytest.mark.ci]


def list_with_vlan_60(system):
    return [name for name in SWITCHES if UNUSED_VLAN in system.network.read(name).vlans]


def test_packed_configurations_keep_their_bytes_and_no_switch_is_written(tmp_path):
    def describe(configs):
        return {
            name: (config["metadata"]["generation"], config["spec"], config["status"]["earlierHistory"])
            for name, config in configs.items()
        }

    with resume_campus("Packed", tmp_path, PackedCampusSystem) as system:
        system.wait(TWO_COMPARISONS_S)

        assert describe(read_stored(system, CONFIGS)) == describe(read_recorded(tmp_path, CONFIGS))
        assert read_reasons(system) == dict.fromkeys(SWITCHES, "InSync") | {"access-1": "ForeignEntry"}
        assert all("get-config" in switch.requests for switch in system.network.switches.values())
        assert list_written(system) == []


def test_turning_packed_storage_off_gives_the_data_and_the_whole_history(tmp_path):
    with resume_campus("Packed", tmp_path, CampusSystem) as system:
        system.wait(TWO_COMPARISONS_S)

        config = read_stored(system, CONFIGS)["core"]
        assert {"id": 20, "name": "voice"} in config["spec"]["source"]["inline"]["vlan"]["vlans"]
        assert [entry["result"] for entry in config["status"]["history"]] == ["Applied"] * 3
        assert list_written(system) == []


def test_the_next_commit_removes_what_the_release_owned_and_nothing_else(tmp_path):
    with resume_campus("Packed", tmp_path, PackedCampusSystem) as system:
        data = system.checkout / "data" / "global.nac.yaml"
        data.write_text(data.read_text().replace("203.0.113.1", "203.0.113.2"))
        assert system.run("commit", "--yes", "-m", "Use another time server").code == 0
        system.wait(TWO_COMPARISONS_S)

        assert [system.network.read(name).ntp_servers for name in SWITCHES] == [{"203.0.113.2"}] * len(SWITCHES)
        assert (list_with_vlan_60(system), sorted(system.network.read("access-1").rules)) == (["dist-2"], [10, 20, 30])
        assert all(PACKED_KEY in config["spec"]["source"]["inline"] for config in read_stored(system, CONFIGS).values())


def test_a_removal_that_waits_is_done_and_one_that_was_done_is_not_repeated(tmp_path):
    with resume_campus("Removing", tmp_path, PackedCampusSystem) as system:
        assert list_with_vlan_60(system) == ["dist-2", "access-3"]
        system.network.switches["access-3"].set_power(is_on=True)
        system.wait(TWO_COMPARISONS_S)

        assert (list_with_vlan_60(system), list_written(system)) == (["dist-2"], ["access-3"])
        assert read_reasons(system) == dict.fromkeys(SWITCHES, "InSync")
        assert system.run("follow").code == 0
