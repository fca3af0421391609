"""The second commit to a patch, and machines that join later, with the real reconciler and worker."""

import re

import pytest
import yaml

from gitops_ctl.clusters.operations.job import ClusterDescription
from gitops_ctl.clusters.operations.worker import cluster
from gitops_ctl.core.conditions import get_condition
from gitops_ctl.jobs.state import CommitStage
from gitops_ctl.kube.resources import TALOS_CLUSTER
from tests.support.clusters.operations.simulation.environment import API, CLUSTER
from tests.support.clusters.operations.simulation.maintenance import (
    TYPO,
    VOTERS,
    counts,
    ended,
    kill_after_every_write,
    patches,
    paused,
    scenario_of,
)
from tests.support.clusters.operations.simulation.patch_history import PatchHistory, judge_cluster, read_live
from tests.support.clusters.operations.simulation.real_worker import scripted_target
from tests.support.clusters.operations.simulation.scenarios import end_of
from tests.support.clusters.talos.read_once import read_once

__all__ = ["read_once"]
pytestmark = [pytest.mark.simulation, pytest.mark.ci, pytest.mark.timeout(600)]

AT_BOOT = "machine: {env: {https_proxy: 'http://proxy.example.net:3128'}}"


@pytest.fixture(autouse=True)
def _scripted_target(monkeypatch):
    monkeypatch.setattr(cluster, "TargetCluster", scripted_target)


def build_dns(*servers):
    return {"name": "dns", "roles": ["worker"], "patch": f"machine: {{network: {{nameservers: {list(servers)}}}}}"}


def read_machine(harness, name="node-1"):
    return next(yaml.safe_load_all(harness.live.machines[name].active))["machine"]


def read_servers(harness, name="node-1"):
    return read_machine(harness, name).get("network", {}).get("nameservers")


def edit_by_hand(harness, text):
    worker = harness.live.machines["node-1"]
    worker.active = worker.persistent = worker.active.replace(b"    install:\n", f"    {text}\n    install:\n".encode())


@pytest.mark.parametrize("is_killed", [pytest.param(False, marks=pytest.mark.quick), True])
def test_an_edited_patch_removes_what_its_earlier_version_added_and_the_preview_shows_it(is_killed):
    async def play(harness):
        history = PatchHistory(harness)
        if is_killed:
            kill_after_every_write(harness)
        assert history.commit([build_dns("192.0.2.53")]) == []
        await ended(harness, "Succeeded")
        lines = history.commit([build_dns("192.0.2.54")])
        assert lines == ["- machine.network.nameservers[192.0.2.53] is removed from node-1."]
        await ended(harness, "Succeeded", "Succeeded")
        assert read_servers(harness) == ["192.0.2.54"]

    end_of(scenario_of(play))


@pytest.mark.quick
def test_a_setting_that_was_there_before_the_patch_stays_until_the_previews_deletion_is_committed():
    async def play(harness):
        history = PatchHistory(harness)
        edit_by_hand(harness, "network: {nameservers: [192.0.2.1]}")
        history.commit([build_dns("192.0.2.1", "192.0.2.53")])
        await history.until_green()
        (line,) = history.commit([build_dns("192.0.2.53")])
        assert line.startswith("machine.network.nameservers[192.0.2.1] stays on node-1")
        await history.until_green()
        assert read_servers(harness) == ["192.0.2.1", "192.0.2.53"]

        (deletion,) = re.findall("`(.*patch: delete.*?)`", line)
        (line,) = history.commit(
            [{"name": "clean", "machines": ["node-1"], "patch": deletion}, build_dns("192.0.2.53")]
        )
        assert line.startswith("machine.network.nameservers is deleted on node-1")
        await history.until_green()
        assert read_servers(harness) == ["192.0.2.53"]

    end_of(scenario_of(play))


def test_a_machine_on_hold_keeps_a_dropped_setting_until_the_hold_ends():
    async def play(harness):
        history = PatchHistory(harness)
        history.commit([build_dns("192.0.2.53")])
        await history.until_green()
        lines = history.commit([], {**history.machines, "node-1": True})
        assert lines == ["machine.network.nameservers[192.0.2.53] stays on node-1 until the hold ends."]
        await history.until_green()
        assert read_servers(harness) == ["192.0.2.53"]
        own = harness.get("talosclusters")[CLUSTER]
        assert "on hold: node-1" in ClusterDescription(TALOS_CLUSTER).assess_delivery(own, read_live(harness)).message

        lines = history.commit([], {**history.machines, "node-1": False})
        assert lines == ["- machine.network.nameservers[192.0.2.53] is removed from node-1."]
        await history.until_green()
        assert read_servers(harness) is None

    end_of(scenario_of(play))


def test_a_setting_that_a_person_adds_again_after_its_removal_is_theirs():
    async def play(harness):
        history = PatchHistory(harness)
        for committed in ([build_dns("192.0.2.53")], []):
            history.commit(committed)
            await history.until_green()
        assert "added" not in harness.get("talosclusters")[CLUSTER]["status"]

        edit_by_hand(harness, "network: {nameservers: [192.0.2.53]}")
        history.commit([build_dns("192.0.2.54")])
        await history.until_green()
        assert read_servers(harness) == ["192.0.2.53", "192.0.2.54"]

    end_of(scenario_of(play))


def test_a_node_without_a_machine_is_named_and_gets_the_patches_once_it_is_imported():
    async def play(harness):
        history = PatchHistory(harness)
        planes = dict.fromkeys(VOTERS, False)
        history.commit([build_dns("192.0.2.53")], planes)
        await ended(harness, "Succeeded")
        named = "no TalosMachine: node-1"
        assert named in get_condition(harness.operation["status"], "Succeeded")["message"]
        own = harness.get("talosclusters")[CLUSTER]
        progress = ClusterDescription(TALOS_CLUSTER).assess_delivery(own, read_live(harness))
        assert (progress.stage, named in progress.message) == (CommitStage.APPLIED, True)

        (line,) = history.commit([build_dns("192.0.2.53")], {**planes, "node-1": False})
        assert line.startswith("node-1 gets the patches dns")
        await ended(harness, "Succeeded", "Succeeded")
        assert read_servers(harness) == ["192.0.2.53"]
        assert counts(harness) == [(0, 0), (0, 0), (0, 0), (1, 0)]
        assert judge_cluster(harness).ready == "True"

    end_of(scenario_of(play))


def test_a_deleted_machine_is_forgotten_so_that_its_successor_keeps_what_it_was_installed_with():
    async def play(harness):
        history = PatchHistory(harness)
        everything = history.machines
        for machines in (everything, dict.fromkeys(VOTERS, False), everything):
            history.commit([build_dns("192.0.2.53")], machines)
            await history.until_green()
        (line,) = history.commit([])
        assert line.startswith("machine.network.nameservers[192.0.2.53] stays on node-1")
        await history.until_green()
        assert read_servers(harness) == ["192.0.2.53"]

    end_of(scenario_of(play))


def test_a_rollout_to_a_new_machine_that_is_cancelled_before_its_start_is_followed_by_another():
    async def play(harness):
        history = PatchHistory(harness)
        everything = history.machines
        targets = {"clusterRef": {"name": CLUSTER}}
        harness.git.patches = {"old": {"rollOut": True, "targets": targets, "patch": "machine: {sysctls: {a: b}}"}}
        history.commit([build_dns("192.0.2.53")], dict.fromkeys(VOTERS, False))
        await ended(harness, "Succeeded")

        harness.git.steering = {"breakLock": True}  # keeps a new operation Pending
        history.commit([build_dns("192.0.2.53")], everything)
        await ended(harness, "Succeeded", "Pending")
        harness.commit(patches={})
        await ended(harness, "Succeeded", "Cancelled", "Pending", deadline_s=60)
        harness.commit(steering={})
        await ended(harness, "Succeeded", "Cancelled", "Succeeded")
        assert read_servers(harness) == ["192.0.2.53"]

    end_of(scenario_of(play))


def test_workload_isolation_gets_its_reboot():
    async def play(harness):
        isolation = "{apiVersion: v1alpha1, kind: SecurityProfileConfig, workloadIsolation: true}"
        (line,) = PatchHistory(harness).commit([{"name": "isolation", "roles": ["worker"], "patch": isolation}])
        assert line == "SecurityProfileConfig.workloadIsolation is read at boot, so a change of it reboots node-1."
        await ended(harness, "Succeeded")
        assert counts(harness)[-1] == (1, 1)

    end_of(scenario_of(play))


@pytest.mark.quick
def test_an_upgrade_does_not_start_until_the_patches_in_git_have_succeeded():
    async def play(harness):
        upgrade = {"kubernetes": {"version": "1.37.1"}}
        harness.commit(more=patches(f"machine: {{{TYPO.decode()}: {{a: b}}}}"))
        await paused(harness)
        harness.commit(more=harness.git.more | upgrade, steering={"cancel": True})
        await harness.until(lambda: len(harness.get("talosoperations")) == 2, quiet_s=60.0)
        harness.commit(steering={})
        await harness.until(lambda: True, quiet_s=60.0)
        assert harness.live.upgraded == []
        (waiting,) = (obj for obj in harness.get("talosoperations").values() if obj["spec"]["kind"] == "kubernetes")
        assert "waits until the patches" in get_condition(waiting["status"], "Succeeded")["message"]
        verdict = judge_cluster(harness)
        assert (verdict.ready, verdict.reason) == ("False", "MaintenanceIncomplete")

        harness.commit(more=patches("machine: {sysctls: {a: b}}") | upgrade)
        await harness.until(lambda: bool(harness.live.upgraded))
        assert all(b"a: b" in machine.active for machine in harness.live.machines.values())

    end_of(scenario_of(play))


@pytest.mark.slow
def test_a_drain_may_take_as_long_as_its_setting_says():
    async def play(harness):
        live = harness.live
        live.add_pod("database", node="node-1")
        live.protected = {"database"}
        harness.commit(more=patches(AT_BOOT, roles=("worker",), drainTimeoutSeconds=3600))
        await harness.until(lambda: live.list_cordoned() == ["node-1"])
        end_s = harness.clock.boot_s() + 45 * 60
        await harness.until(lambda: harness.phase == "Paused" or harness.clock.boot_s() > end_s)
        assert (harness.phase != "Paused", counts(harness)[-1][1]) == (True, 0)

        live.protected = set()
        await ended(harness, "Succeeded")
        assert (counts(harness)[-1], live.list_cordoned()) == ((1, 1), [])

    end_of(scenario_of(play))


def declare_dns(form):
    """Return the arguments of a commit that adds the cluster's first patch, and of its revert."""
    text = build_dns("192.0.2.66")["patch"]
    if form == "machineConfig":
        return {"more": patches(text)}, {"more": {}}
    spec = {"rollOut": True, "targets": {"clusterRef": {"name": CLUSTER}}, "patch": text}
    return {"patches": {"dns": spec}}, {"patches": {}}


@pytest.mark.parametrize("form", [pytest.param("machineConfig", marks=pytest.mark.quick), "TalosConfigPatch"])
def test_the_revert_of_the_first_patch_takes_its_settings_off_the_machines(form):
    async def play(harness):
        first, revert = declare_dns(form)
        harness.commit(**first)
        await ended(harness, "Succeeded")
        assert read_servers(harness) == ["192.0.2.66"]

        harness.commit(**revert)
        await ended(harness, "Succeeded", "Succeeded")
        await PatchHistory(harness).until_green()
        assert (read_servers(harness), judge_cluster(harness).message) == (None, "")
        assert len(harness.get("talosoperations")) == 2

    end_of(scenario_of(play))


@pytest.mark.quick
def test_a_removal_without_the_verb_install_changes_no_machine_until_a_signer_with_it_reruns():
    async def play(harness):
        first, revert = declare_dns("TalosConfigPatch")
        harness.commit(**first)
        await ended(harness, "Succeeded")
        harness.commit(**revert, removal_refusal="the signer may not install")
        await harness.until(lambda: True, quiet_s=60.0)
        verdict = judge_cluster(harness)
        assert (verdict.ready, verdict.reason) == ("False", "MaintenanceNotAuthorized")
        assert read_servers(harness) == ["192.0.2.66"]

        harness.commit(more={"machineConfig": {"patches": [], "rerun": 1}})
        await ended(harness, "Succeeded", "Succeeded")
        assert read_servers(harness) is None

    end_of(scenario_of(play))


@pytest.mark.quick
def test_what_left_git_before_the_upgrade_stays_and_is_named():
    async def play(harness):
        first, revert = declare_dns("machineConfig")
        harness.commit(**first)
        await ended(harness, "Succeeded")
        await PatchHistory(harness).until_green()

        await harness.stop()
        (entry,) = harness.get("talosclusters")[CLUSTER]["status"]["maintenance"]
        stored = {
            "status": {"maintenance": [{key: value for key, value in entry.items() if key != "inheritedRemoval"}]}
        }
        harness.ask("PATCH", f"{API}/talosclusters/{CLUSTER}/status", stored, media="application/merge-patch+json")
        harness.commit(**revert)
        await harness.start()
        await harness.until(lambda: "nameservers[192.0.2.66]" in judge_cluster(harness).message, quiet_s=60.0)
        assert (judge_cluster(harness).ready, read_servers(harness)) == ("True", ["192.0.2.66"])
        assert len(harness.get("talosoperations")) == 1

        harness.commit(more={"machineConfig": {"patches": [], "rerun": 1}})
        await ended(harness, "Succeeded", "Succeeded")
        assert read_servers(harness) is None

    end_of(scenario_of(play))


@pytest.mark.parametrize("copies", [pytest.param(1, marks=pytest.mark.quick), 2])
def test_a_file_that_talosctl_has_stored_reboots_nothing_and_its_duplicate_is_reported(copies):
    async def play(harness):
        path = "/etc/cri/conf.d/20-customization.part"
        stored = f"{{content: a, permissions: 0o0, path: {path}, op: create}}"
        edit_by_hand(harness, f"files: [{', '.join([stored] * copies)}]")
        harness.commit(
            more=patches(f"machine: {{files: [{{path: {path}, op: create, content: a}}]}}", roles=("worker",))
        )
        await ended(harness, "Succeeded")
        await PatchHistory(harness).until_green()
        assert counts(harness)[-1] == (0, 0)

        own = harness.get("talosclusters")[CLUSTER]
        followed = ClusterDescription(TALOS_CLUSTER).assess_delivery(own, read_live(harness)).message
        result = get_condition(harness.operation["status"], "Succeeded")["message"]
        assert [f"{path} on node-1" in text for text in (result, followed)] == [copies == 2] * 2

    end_of(scenario_of(play))


@pytest.mark.parametrize("is_killed", [pytest.param(False, marks=pytest.mark.quick), True])
def test_the_revert_of_a_patch_restores_the_value_that_it_overwrote(is_killed):
    async def play(harness):
        history = PatchHistory(harness)
        edit_by_hand(harness, "sysctls: {vm.swappiness: '60'}")
        if is_killed:
            kill_after_every_write(harness)
        history.commit([{"name": "swap", "roles": ["worker"], "patch": "machine: {sysctls: {vm.swappiness: '10'}}"}])
        await history.until_green()
        assert read_machine(harness)["sysctls"] == {"vm.swappiness": "10"}

        (line,) = history.commit([])
        assert line.startswith("~ machine.sysctls.vm.swappiness gets its earlier value back on node-1")
        await ended(harness, "Succeeded", "Succeeded")
        await history.until_green()
        assert read_machine(harness)["sysctls"] == {"vm.swappiness": "60"}

    end_of(scenario_of(play))


@pytest.mark.quick
def test_a_value_that_a_revert_cannot_restore_fails_the_verdict_until_a_patch_sets_it():
    async def play(harness):
        history = PatchHistory(harness)
        edit_by_hand(harness, "env: {https_proxy: hunter2}")
        history.commit([{"name": "proxy", "roles": ["worker"], "patch": AT_BOOT}])
        await history.until_green()
        assert "hunter2" not in str(read_live(harness))

        history.commit([])
        await ended(harness, "Succeeded", "Succeeded")
        await harness.until(lambda: True, quiet_s=60.0)
        verdict = judge_cluster(harness)
        assert (verdict.ready, verdict.reason) == ("False", "SettingNotRestored")
        assert "machine.env.https_proxy on node-1" in verdict.message

        history.commit([{"name": "proxy", "roles": ["worker"], "patch": "machine: {env: {https_proxy: other}}"}])
        await ended(harness, "Succeeded", "Succeeded", "Succeeded")
        await history.until_green()
        assert read_machine(harness)["env"] == {"https_proxy": "other"}

    end_of(scenario_of(play))


def build_patch(text):
    return [{"name": "tuning", "roles": ["worker"], "patch": f"machine: {text}"}]


async def require_not_restored(harness, name):
    await harness.until(lambda: True, quiet_s=60.0)
    verdict = judge_cluster(harness)
    assert (verdict.ready, verdict.reason) == ("False", "SettingNotRestored")
    assert f"{name} on node-1" in verdict.message


@pytest.mark.parametrize("remedy", [pytest.param("patch", marks=pytest.mark.quick), "deletion", "by hand"])
def test_a_value_that_a_reverted_patch_deleted_fails_the_verdict_until_it_is_settled(remedy):
    async def play(harness):
        history = PatchHistory(harness)
        edit_by_hand(harness, "sysctls: {vm.swappiness: '60'}")
        deletion = build_patch("{sysctls: {$patch: delete}}")
        history.commit(deletion)
        await ended(harness, "Succeeded")
        await history.until_green()

        (line,) = history.commit([])
        assert line.startswith("machine.sysctls.vm.swappiness stays as the patch left it on node-1")
        await ended(harness, "Succeeded", "Succeeded")
        await require_not_restored(harness, "machine.sysctls.vm.swappiness")

        if remedy == "by hand":
            edit_by_hand(harness, "sysctls: {vm.swappiness: '60'}")
        else:
            history.commit(deletion if remedy == "deletion" else build_patch("{sysctls: {vm.swappiness: '60'}}"))
            await ended(harness, "Succeeded", "Succeeded", "Succeeded")
        await history.until_green()

    end_of(scenario_of(play))


@pytest.mark.parametrize("reverts_during_upgrade", [pytest.param(False, marks=pytest.mark.quick), True])
def test_a_value_that_0_6_0_overwrote_fails_the_verdict_only_after_the_revert(reverts_during_upgrade):
    async def play(harness):
        history = PatchHistory(harness)
        edit_by_hand(harness, "sysctls: {vm.swappiness: '60'}")
        history.commit(build_patch("{sysctls: {vm.swappiness: '10', vm.overcommit_memory: '1'}}"))
        await ended(harness, "Succeeded")
        await history.until_green()

        await harness.stop()
        stored = harness.get("talosclusters")[CLUSTER]["status"]
        old = {
            name: [{key: value for key, value in item.items() if key != field} for item in stored[name]]
            for name, field in (("maintenance", "hasOverwritten"), ("added", "overwritten"))
        }
        path = f"{API}/talosclusters/{CLUSTER}/status"
        harness.ask("PATCH", path, {"status": old}, media="application/merge-patch+json")
        if not reverts_during_upgrade:
            await harness.start()
            await harness.until(lambda: True, quiet_s=60.0)
            assert (judge_cluster(harness).ready, len(harness.get("talosoperations"))) == ("True", 1)

        history.commit([])
        if reverts_during_upgrade:
            await harness.start()
        await ended(harness, "Succeeded", "Succeeded")
        await require_not_restored(harness, "machine.sysctls.vm.swappiness")
        assert read_machine(harness)["sysctls"] == {"vm.swappiness": "10"}

        history.commit(build_patch("{sysctls: {vm.swappiness: '60'}}"))
        await ended(harness, "Succeeded", "Succeeded", "Succeeded")
        await history.until_green()

    end_of(scenario_of(play))
