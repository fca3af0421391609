"""Today's manager and worker go on from the Talos patches that 05ffde19d rolled out (see README.md).

The cluster's own patch has a file, a mount, a route and some plain values, and a TalosConfigPatch has the time servers.
At the moment `Rolling`, cp-1 has rebooted with them and cp-2 has them staged. At `Patched`, all machines have them. At
`Removed`, the TalosConfigPatch has left Git, which started nothing in that release. At `Duplicate`, another patch has
added a file that node-1 already had in Talos's spelling.
"""

import asyncio

import pytest
import yaml

from gitops_ctl.clusters.operations.worker import cluster
from gitops_ctl.trust.provenance import PatchRemoval
from tests.compatibility.releases import FIXTURES, extract_archive, read_json, restore_objects
from tests.support.clusters.operations.simulation.environment import CLUSTER, Git
from tests.support.clusters.operations.simulation.maintenance import counts, ended, scenario_of
from tests.support.clusters.operations.simulation.patch_history import PatchHistory, judge_cluster
from tests.support.clusters.operations.simulation.real_worker import scripted_target
from tests.support.clusters.operations.simulation.scenarios import end_of
from tests.support.clusters.talos.read_once import read_once

__all__ = ["read_once"]
pytestmark = [pytest.mark.simulation, pytest.mark.ci]

STATE = FIXTURES / "05ffde19d" / "state" / "talos"
UNTOUCHED = [(0, 0)] * 4
QUIET_S = 120.0


@pytest.fixture
def resume(tmp_path, monkeypatch):
    """Return a function that plays a story after the upgrade of gitops-ctl at a recorded moment."""
    monkeypatch.setattr(cluster, "TargetCluster", scripted_target)

    def run(moment, story):
        stored = read_json(extract_archive(STATE / f"{moment}.tar.xz", tmp_path) / "stored.json")

        async def play(harness):
            await harness.stop()
            unpatched = read_configs(harness)
            await asyncio.sleep(stored["elapsedSeconds"] - harness.clock.boot_s() + QUIET_S)
            restore_cluster(harness, stored)
            if moment == "Removed":  # what today's verifier finds in that history
                harness.git.removal = PatchRemoval(harness.git.commit, "network-author")
            harness._store_accepted()
            await harness.start()
            await story(harness, unpatched)

        end_of(scenario_of(play))

    return run


def restore_cluster(harness, stored):
    restore_objects(harness.api, stored)
    harness.rules.store = harness.api.store
    harness.rules.last_write_s = harness.clock.boot_s()
    harness.git = Git(**stored["git"])
    for name, machine in harness.live.machines.items():
        recorded = stored["machines"][name]
        machine.active = recorded["active"].encode()
        machine.persistent = recorded["persistent"].encode()
        machine.boots = recorded["boots"]
    harness.live.tick()


def read_configs(harness):
    return {name: list(yaml.safe_load_all(machine.active)) for name, machine in harness.live.machines.items()}


def read_section(harness, name):
    """Return a section of `machine` from each configuration."""
    return [documents[0]["machine"].get(name) for documents in read_configs(harness).values()]


def rerun(harness):
    harness.commit(more={"machineConfig": {**harness.git.more["machineConfig"], "rerun": 1}})


def test_patches_that_were_applied_are_not_applied_again(resume):
    async def story(harness, _unpatched):
        added = harness.get("talosclusters")[CLUSTER]["status"]["added"]
        await harness.until(lambda: True, quiet_s=QUIET_S)
        assert (len(harness.get("talosoperations")), judge_cluster(harness).ready) == (1, "True")
        assert harness.get("talosclusters")[CLUSTER]["status"]["added"] == added

        rerun(harness)
        await ended(harness, "Succeeded", "Succeeded")
        assert counts(harness) == UNTOUCHED

    resume("Patched", story)


@pytest.mark.parametrize("is_rerun", [False, True], ids=["first rollout", "after a rerun"])
def test_a_revert_takes_back_all_that_the_release_added(resume, is_rerun):
    async def story(harness, unpatched):
        await harness.until(lambda: True, quiet_s=QUIET_S)
        if is_rerun:
            rerun(harness)
            await ended(harness, "Succeeded", "Succeeded")

        harness.commit(more={}, patches={})
        await ended(harness, *["Succeeded"] * (3 if is_rerun else 2))
        assert read_configs(harness) == unpatched
        assert "added" not in harness.get("talosclusters")[CLUSTER]["status"]

    resume("Patched", story)


def test_an_edit_replaces_what_the_release_added(resume):
    async def story(harness, _unpatched):
        (patch,) = harness.git.more["machineConfig"]["patches"]
        text = patch["patch"].replace("192.0.2.53", "192.0.2.54").replace("north", "south")
        preview = PatchHistory(harness).commit([{**patch, "patch": text}])
        assert any("machine.network.nameservers[192.0.2.53]" in line for line in preview)
        await ended(harness, "Succeeded", "Succeeded")

        assert [network["nameservers"] for network in read_section(harness, "network")] == [["192.0.2.54"]] * 4
        assert [[file["content"] for file in files] for files in read_section(harness, "files")] == [["south"]] * 4

    resume("Patched", story)


def test_a_rollout_goes_on_where_it_was_and_can_be_taken_back(resume):
    async def story(harness, unpatched):
        await ended(harness, "Succeeded")
        assert counts(harness) == [(0, 0), (0, 1), (1, 1), (1, 1)]
        assert read_section(harness, "sysctls") == [{"vm.nr_hugepages": 1024}] * 4

        harness.commit(more={}, patches={})
        await ended(harness, "Succeeded", "Succeeded")
        assert read_configs(harness) == unpatched

    resume("Rolling", story)


def test_a_patch_that_left_git_before_the_upgrade_stays_until_the_next_rollout(resume):
    async def story(harness, _unpatched):
        await harness.until(lambda: True, quiet_s=QUIET_S)
        assert (len(harness.get("talosoperations")), counts(harness)) == (1, UNTOUCHED)
        assert "machine.time." in judge_cluster(harness).message

        rerun(harness)
        await ended(harness, "Succeeded", "Succeeded")
        assert read_section(harness, "time") == [None] * 4

    resume("Removed", story)


def test_a_rerun_removes_the_copy_of_a_file_that_the_release_added(resume):
    async def story(harness, _unpatched):
        await harness.until(lambda: True, quiet_s=QUIET_S)
        (original, _copy) = read_section(harness, "files")[-1]
        assert counts(harness) == UNTOUCHED

        rerun(harness)
        await ended(harness, "Succeeded", "Succeeded")
        assert read_section(harness, "files")[-1] == [original]

    resume("Duplicate", story)
