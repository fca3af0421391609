"""The holds, consents, samples and verdicts of 05ffde19d under today's manager and worker (see README.md).

One commit takes the cameras' VLAN off a trunk of dist-1, which cuts access-2 off, and gives access-3 a time server. The
next one changes the login of access-1. At the moment `Held`, both lack their consents. At `Consented` the manager has
accepted these, and the worker is stopped. At `Used` all was written, a further commit has brought the VLAN back, and the
working tree takes it off again.
"""

import asyncio
import json
import subprocess

import pytest

from gitops_ctl.api.names import ANNOTATION_ALLOW_OUTAGE
from gitops_ctl.kube.resources import DEVICE, GIT_SOURCE, SYNC
from tests.compatibility.releases import read_json
from tests.compatibility.resumed_site import (
    CONFIGS,
    TWO_COMPARISONS_S,
    list_written,
    read_reasons,
    read_recorded,
    read_stored,
    resume_campus,
)
from tests.compatibility.surface import list_output
from tests.support.devices.campus.guarded_site import CAMERAS
from tests.support.devices.campus.network import SWITCHES
from tests.support.devices.campus.system import CampusSystem

pytestmark = [pytest.mark.simulation, pytest.mark.ci]

DEVICES = (DEVICE.gvk.group, "ciscodevices")
JUDGED = (CONFIGS, DEVICES, (GIT_SOURCE.gvk.group, "gitsources"), (SYNC.gvk.group, "syncs"))
SETTLING_S = 60


class SystemWithoutWorker(CampusSystem):
    """Its manager has only the samples that the release took."""

    async def _run_worker(self) -> None:
        await asyncio.Future()


def read_trunk(system):
    return system.network.read("dist-1").ports["1/0/3"].allowed


def list_held(system):
    configs = read_stored(system, CONFIGS)
    return sorted(name for name, config in configs.items() if config["status"]["grant"].get("outageCommits"))


def read_samples(devices):
    return {name: device["status"]["healthObservation"]["network"] for name, device in devices.items()}


def run_git(system, *arguments):
    subprocess.run(["git", *arguments], cwd=system.checkout, check=True, capture_output=True)


def assert_same_output(system, home, command):
    recorded = read_json(home / "stored.json")["commands"][command]
    result = system.run(command, "-o", "json")
    printed, _ = json.JSONDecoder().raw_decode(result.text[result.text.index("{") :])
    assert result.code == recorded["exitCode"]
    # Up to 0.6.0, each written device had a note about the save, and a note repeated the hold of an outage.
    # The lists are still there, and may be empty.
    expected = set(list_output(recorded["output"])) - {".devices[].notes[]", ".notes[]"}
    assert sorted(expected - set(list_output(printed))) == []


def test_signed_consents_let_their_writes_through(tmp_path):
    with resume_campus("Consented", tmp_path) as system:
        assert CAMERAS in read_trunk(system)
        system.wait(TWO_COMPARISONS_S)

        assert (read_trunk(system), list_written(system)) == ({10, 20, 99}, ["dist-1", "access-1", "access-3"])
        assert read_reasons(system) == dict.fromkeys(SWITCHES, "InSync")
        assert system.run("status").code == 0


def test_a_signed_consent_lets_no_other_outage_through(tmp_path):
    with resume_campus("Consented", tmp_path) as system:
        ticket = tmp_path / "ticket"
        ticket.write_text("interface gi1/0/3\nswitchport trunk allowed vlan remove 20\n")
        assert system.run("ticket", "dist-1", "-f", str(ticket)).code == 0
        assert system.run("commit", "--yes").code == 0
        system.wait(TWO_COMPARISONS_S)

        assert "dist-1" in list_held(system)
        assert 20 in read_trunk(system)


def test_a_consent_that_was_used_does_not_count_again(tmp_path):
    with resume_campus("Used", tmp_path) as system:
        run_git(system, "restore", ".")
        run_git(system, "revert", "-S", "--no-edit", "HEAD")
        system.wait(TWO_COMPARISONS_S)

        assert ANNOTATION_ALLOW_OUTAGE in read_stored(system, CONFIGS)["dist-1"]["metadata"]["annotations"]
        assert (list_held(system), list_written(system)) == (["dist-1"], [])


def test_a_held_commit_stays_held_until_its_consent(tmp_path):
    with resume_campus("Held", tmp_path) as system:
        system.wait(TWO_COMPARISONS_S)
        assert (list_held(system), list_written(system)) == (["access-3", "dist-1"], [])

        assert system.run("consent", "waiting", "--only", "outage").code == 2
        assert system.run("commit", "--yes").code == 0
        system.wait(TWO_COMPARISONS_S)
        assert (read_trunk(system), list_written(system)) == ({10, 20, 99}, ["dist-1", "access-3"])


def test_the_stored_samples_alone_keep_a_commit_held(tmp_path):
    with resume_campus("Held", tmp_path, SystemWithoutWorker) as system:
        system.wait(SETTLING_S)

        assert read_samples(read_stored(system, DEVICES)) == read_samples(read_recorded(tmp_path, DEVICES))
        assert list_held(system) == ["access-3", "dist-1"]
        (due,) = read_stored(system, CONFIGS)["dist-1"]["status"]["grant"]["dueConsents"]
        assert due["value"].partition(";")[0] == f"access-2:vlan-{CAMERAS}"


def test_the_stored_samples_alone_give_the_plan_that_the_release_gave(tmp_path):
    with resume_campus("Used", tmp_path, SystemWithoutWorker) as system:
        assert_same_output(system, tmp_path, "plan")


def test_the_worker_continues_the_sequence_of_samples(tmp_path):
    with resume_campus("Used", tmp_path) as system:
        system.wait(TWO_COMPARISONS_S)

        recorded = read_samples(read_recorded(tmp_path, DEVICES))
        for name, sample in read_samples(read_stored(system, DEVICES)).items():
            assert sample["complete"]
            assert sample["sampleSequence"] > recorded[name]["sampleSequence"]


@pytest.mark.parametrize(("moment", "command"), [("Held", "status"), ("Held", "follow"), ("Used", "status")])
def test_a_command_reads_the_objects_as_the_release_did(moment, command, tmp_path):
    with resume_campus(moment, tmp_path) as system:
        assert_same_output(system, tmp_path, command)


def test_a_stored_verdict_keeps_its_result_and_gains_the_consents_that_are_due(tmp_path):
    def describe(objects):
        verdicts = {name: obj["status"]["verdict"] for name, obj in objects.items()}
        return {name: (item["ready"], item["reason"], item["observedGeneration"]) for name, item in verdicts.items()}

    with resume_campus("Held", tmp_path) as system:
        system.wait(TWO_COMPARISONS_S)

        for collection in JUDGED:
            assert describe(read_stored(system, collection)) == describe(read_recorded(tmp_path, collection))
        (due,) = read_stored(system, CONFIGS)["dist-1"]["status"]["verdict"]["consents"]
        assert due["annotation"] == ANNOTATION_ALLOW_OUTAGE
