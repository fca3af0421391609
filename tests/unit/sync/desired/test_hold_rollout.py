"""Rollouts and devices through a Sync.

An emergency stop is preserved. A stale control, a wrong hash and a locked device each hold their object.
"""

from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

import pytest

from gitops_ctl.api.names import ANNOTATION_RECREATE, CISCO_GROUP, CONFIG_GROUP, OPS_GROUP
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.sync import reconciler, state
from gitops_ctl.sync.apply import ssa
from gitops_ctl.sync.pipeline import run_pipeline
from tests.doubles.apiserver import FakeApiServer
from tests.support.api.devices import a_lock
from tests.support.api.rollouts import OTHER_DIGEST, a_control, a_device, a_frozen_plan, an_approval
from tests.support.devices.config.configs import a_config
from tests.support.devices.upgrades.git import APPROVER, AUTHOR, introduced, live, path_of, rollout
from tests.support.sync.harness import SyncHarness, document, fake_harness
from tests.support.waiting import until

pytestmark = pytest.mark.simulation


@pytest.fixture
async def site(tmp_path: Path) -> AsyncIterator[SyncHarness]:
    async with FakeApiServer() as server, fake_harness(server, tmp_path, domains=(CISCO_GROUP, OPS_GROUP)) as made:
        await made.sync()
        introduced(made, "/spec/plan", AUTHOR, verb="plan")
        yield made


async def begun(site: SyncHarness, **spec: Any) -> None:
    """The campaign is there, with a published plan."""
    site.push({"spring.yaml": rollout(site, **spec)})
    await until(lambda: live(site), what="the rollout is there")
    status = {"phase": "Executing", "observedGeneration": 1, "frozenPlan": a_frozen_plan()}
    await site.admin.patch_merge(f"{path_of(site)}/status", {"status": status}, manager="gitops-ctl-rollout")


async def stop(site: SyncHarness, revision: int) -> None:
    """A person pauses the campaign with kubectl."""
    control = a_control(revision, pause=True, requestedBy="on-call", reason="smoke")
    await site.admin.patch_merge(path_of(site), {"spec": {"control": control}}, manager="kubectl")


async def control(site: SyncHarness) -> Any:
    return (await live(site))["spec"].get("control")


@pytest.mark.slow
async def test_an_emergency_stop_is_not_put_back_and_another_commit_does_not_undo_it(site: SyncHarness):
    await begun(site)
    await stop(site, 1)
    site.push({"note.yaml": site.config_map("note")})
    await until(lambda: site.get("configmaps", "note"), what="the next commit is applied")
    await site.request()
    result = await control(site)
    assert (result["revision"], result["pause"], result["requestedBy"]) == (1, True, "on-call")


@pytest.mark.slow
async def test_a_stop_is_brought_back_to_git_and_ended_there(site: SyncHarness):
    await begun(site)
    await stop(site, 1)
    introduced(site, "/spec/control", APPROVER, verb="control", commit="d" * 40)
    site.push({"spring.yaml": rollout(site, control={"revision": 1, "pause": True, "reason": "smoke"})})
    await site.until_ready()
    assert (await control(site))["requestedBy"] == "on-call"
    introduced(site, "/spec/control", APPROVER, verb="control", commit="e" * 40)
    site.push({"spring.yaml": rollout(site, control={"revision": 2, "pause": False})})
    await until(lambda: _has_revision(site, 2), what="the campaign is resumed")
    assert (await control(site))["requestedBy"] == APPROVER


async def _has_revision(site: SyncHarness, revision: int) -> bool:
    return bool((await control(site))["revision"] == revision)


@pytest.mark.ci
async def test_a_commit_that_does_not_know_of_the_stop_is_held_with_the_next_free_revision(site: SyncHarness):
    introduced(site, "/spec/control", APPROVER, verb="control", commit="d" * 40)
    await begun(site, control={"revision": 1, "pause": False})
    await stop(site, 3)
    introduced(site, "/spec/control", APPROVER, verb="control", commit="e" * 40)
    site.push({"spring.yaml": rollout(site, control={"revision": 2, "pause": False})})
    (held,) = await site.until_held("ControlRevisionStale")
    assert "revision 3, requested by on-call: the next free revision is 4" in held["message"]
    assert (await control(site))["revision"] == 3


async def test_an_approval_of_another_plan_is_held_and_the_right_one_is_stored_with_its_name(site: SyncHarness):
    await begun(site)
    introduced(site, "/spec/approval", APPROVER, verb="approve", commit="d" * 40)
    approval = {"planHash": OTHER_DIGEST}
    site.push({"spring.yaml": rollout(site, approval=approval), "note.yaml": site.config_map("note")})
    (held,) = await site.until_held("ApprovalHashMismatch")
    assert OTHER_DIGEST in held["message"]
    assert await site.get("configmaps", "note") is not None
    site.push({"spring.yaml": rollout(site, approval={"planHash": an_approval()["planHash"]})})
    await site.until_ready()
    assert (await live(site))["spec"]["approval"]["approvedBy"] == APPROVER


async def test_a_change_of_a_locked_device_waits_for_the_rollout_without_another_commit(site: SyncHarness):
    device = a_device(namespace=site.namespace)
    site.push({"switch.yaml": document(device)})
    await site.until_ready()
    path = f"{site.path('ciscodevices', 'switch-1', group='cisco.vk/v1alpha1')}/status"
    await site.admin.patch_merge(path, {"status": {"topologyLock": a_lock()}}, manager="gitops-ctl-rollout")
    site.push({"switch.yaml": document(a_device(namespace=site.namespace, port=443))})
    (held,) = await site.until_held("DeviceLocked")
    assert held["message"].startswith("rollout team-a/to-17-18 has locked the device (Active)")
    for lock in (a_lock("Releasing"), None):
        await site.admin.patch_merge(path, {"status": {"topologyLock": lock}}, manager="gitops-ctl-rollout")
    await site.until_ready()
    result = await site.get("ciscodevices", "switch-1", group="cisco.vk/v1alpha1")
    assert result["spec"]["port"] == 443


@pytest.mark.ci
async def test_the_configuration_of_a_spare_waits_until_its_locked_device_is_replaced(tmp_path):
    domains = (CISCO_GROUP, CONFIG_GROUP, OPS_GROUP)
    async with FakeApiServer() as server, fake_harness(server, tmp_path, domains=domains) as site:
        await site.sync()
        site.push({"switch.yaml": document(a_device(namespace=site.namespace, physicalIdentity="FOC0001"))})
        await site.until_ready()
        path = site.path("ciscodevices", "switch-1", group="cisco.vk/v1alpha1")
        old = await site.admin.patch_merge(f"{path}/status", {"status": {"topologyLock": a_lock()}}, manager="rollout")

        spare = a_device(namespace=site.namespace, physicalIdentity="FOC0002")
        spare["metadata"]["annotations"] = {ANNOTATION_RECREATE: old["metadata"]["uid"]}
        site.consent(ObjectId(CISCO_GROUP, "CiscoDevice", site.namespace, "switch-1"), ANNOTATION_RECREATE)
        config = a_config("switch-1", metadata={"namespace": site.namespace})
        site.push({"switch.yaml": document(spare), "config.yaml": document(config)})
        await site.until_held("DependencyNotReady", count=2)
        assert await site.get("iosxeconfigs", "switch-1", group="config.cisco.vk/v1alpha1") is None

        for lock in (a_lock("Releasing"), None):
            await site.admin.patch_merge(f"{path}/status", {"status": {"topologyLock": lock}}, manager="rollout")
        await site.request()
        assert await site.get("iosxeconfigs", "switch-1", group="config.cisco.vk/v1alpha1")
        assert "deletionTimestamp" in (await site.admin.get(path))["metadata"]


@pytest.mark.library("cel-expr-python")
async def test_a_sync_does_not_retry_at_once_while_a_replaced_device_is_being_deleted(site, monkeypatch):
    monkeypatch.setattr(ssa, "RECREATE_TIMEOUT_S", 0)
    monkeypatch.setattr(state, "RETRY_S", 0)
    old = a_device(namespace=site.namespace, physicalIdentity="FOC0001")
    site.push({"switch.yaml": document(old)})
    await site.until_ready()
    path = site.path("ciscodevices", "switch-1", group="cisco.vk/v1alpha1")
    stored = await site.admin.patch_merge(path, {"metadata": {"finalizers": ["example.net/slow"]}}, manager="other")

    spare = a_device(namespace=site.namespace, physicalIdentity="FOC0002")
    spare["metadata"]["annotations"] = {ANNOTATION_RECREATE: stored["metadata"]["uid"]}
    site.consent(ObjectId(CISCO_GROUP, "CiscoDevice", site.namespace, "switch-1"), ANNOTATION_RECREATE)
    site.push({"switch.yaml": document(spare)})
    await site.until_held("DependencyNotReady")

    delays_s = []

    async def record_delay(*arguments):
        outcome, delay_s = await run_pipeline(*arguments)
        delays_s.append(delay_s)
        return outcome, delay_s

    monkeypatch.setattr(reconciler, "run_pipeline", record_delay)
    await site.request()

    assert "deletionTimestamp" in (await site.admin.get(path))["metadata"]
    assert min(delays_s) > 0
