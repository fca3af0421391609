"""A campus of 6777c695c under today's manager, whose workers last reported as that release (see README.md).

At the moment `Waiting`, one commit takes the cameras' VLAN off a trunk of dist-1 and gives access-3 a time server. Both
wait for the consent to that outage.
"""

import pytest

from gitops_ctl import __version__
from tests.compatibility.resumed_site import (
    CONFIGS,
    TWO_COMPARISONS_S,
    list_written,
    read_recorded,
    read_stored,
    resume_campus,
)
from tests.compatibility.test_stored_outages import DEVICES, SystemWithoutWorker, list_held

pytestmark = [pytest.mark.simulation, pytest.mark.ci]


def give_consent(system):
    assert system.run("consent", "waiting", "--only", "outage").code == 2
    assert system.run("commit", "--yes").code == 0
    system.wait(TWO_COMPARISONS_S)


def read_ownership(configs):
    return {name: (item["status"]["ownership"], item["status"]["lastAppliedHash"]) for name, item in configs.items()}


def test_nothing_is_written_until_the_consent_and_then_the_new_worker_gets_its_grants(tmp_path):
    with resume_campus("Waiting", tmp_path) as system:
        system.wait(TWO_COMPARISONS_S)
        assert (list_held(system), list_written(system)) == (["access-3", "dist-1"], [])
        assert read_ownership(read_stored(system, CONFIGS)) == read_ownership(read_recorded(tmp_path, CONFIGS))
        reports = [device["status"]["workerReport"] for device in read_stored(system, DEVICES).values()]
        assert {report["release"] for report in reports} == {__version__}

        give_consent(system)
        assert list_written(system) == ["dist-1", "access-3"]


def test_until_the_worker_is_replaced_it_gets_no_grant_and_status_says_why(tmp_path):
    with resume_campus("Waiting", tmp_path, SystemWithoutWorker) as system:
        system.wait(60)
        give_consent(system)

        grants = {name: config["status"]["grant"] for name, config in read_stored(system, CONFIGS).items()}
        assert {name: grant["reason"] for name, grant in grants.items() if grant["reason"] != "Completed"} == {
            "access-3": "WorkerReleaseDiffers",
            "dist-1": "WorkerReleaseDiffers",
        }
        assert "WorkerReleaseDiffers" in system.run("status", "-o", "json").text
