"""`device replace` and `device retire` release a switch that died in its upgrade."""

from contextlib import suppress
from dataclasses import replace

import pytest

from gitops_ctl.core.errors import GitopsError
from gitops_ctl.devices.model.node import decode_node
from gitops_ctl.devices.upgrades.explain.progress import rollout_summary
from gitops_ctl.devices.upgrades.explain.reader import RolloutReader
from gitops_ctl.devices.upgrades.explain.rollout import explain_rollout
from gitops_ctl.devices.upgrades.explain.standing import describe_next_step
from tests.support.devices.upgrades.admission_harness import DEVICES, NAMESPACE, NODES, ROLLOUTS, UPGRADES
from tests.support.devices.upgrades.pipeline_harness import PipelineHarness
from tests.support.kube.crash import Crash


class Site(PipelineHarness):
    """Two switches, of which `edge-1` is being upgraded. Git has given up the devices in `removed`."""

    def __init__(self):
        super().__init__(count=2)
        self.removed = set()
        ports = self.harness.ports
        self.harness.ports = lambda client: replace(
            ports(client), get_cached_node=self._get_node, find_removal_commit=self._find_commit
        )

    def _get_node(self, key):
        return decode_node(self.harness.api.store.get(NODES, ("", key.name)))

    async def _find_commit(self, key, _uid):
        return "c" * 40 if key.name in self.removed else ""

    async def reach(self, step):
        await self.passes()
        if step != "admitted":
            self.harness.acknowledge("edge-1")
            await self.once()
        if step not in ("admitted", "copying"):
            self.harness.claim("edge-1")
        if step in ("RebootTimeout", "Succeeded"):
            self.harness.finish("edge-1", step)

    def cut_power(self):
        down = [{"type": "Ready", "status": "False", "reason": "DeviceUnreachable"}]
        self.harness.change(NODES, "edge-1", "status", "conditions", to=down, namespace="")

    def read_next_step(self):
        upgrades = {name: obj for (_, name), obj in self.harness.api.store.all(UPGRADES)}
        return describe_next_step(rollout_summary(self.harness.get_object(ROLLOUTS, "spring"), upgrades))

    @property
    def is_released(self):
        return (self.harness.lock(), self.reserved, self.harness.admission()["state"]) == (None, [], "Settled")


@pytest.mark.ci
@pytest.mark.parametrize("step", ["admitted", "copying", "claimed", "RebootTimeout", "Succeeded"])
@pytest.mark.parametrize(("cancels", "phase"), [(False, "Failed"), (True, "Cancelled")])
async def test_a_switch_that_died_at_any_step_is_released_by_its_removal(step, cancels, phase):
    site = Site()
    await site.reach(step)
    site.cut_power()
    if cancels:
        site.ask(revision=1, cancel=True)
    site.removed.add("edge-1")
    await site.passes(3)

    assert site.is_released
    assert site.status["phase"] == phase
    assert (site.phases()["edge-1"], site.reason("edge-1")) == (phase, "DeviceRetired")
    assert "retired" not in site.harness.get_object(DEVICES, "edge-1")["status"]


async def test_the_next_step_offers_to_free_a_dead_switch_only_until_it_is_released():
    site = Site()
    await site.reach("RebootTimeout")
    site.cut_power()
    await site.passes(3)
    assert "gitops-ctl device retire edge-1" in site.read_next_step()

    site.removed.add("edge-1")
    await site.passes(3)
    assert "gitops-ctl upgrade IMAGE" in site.read_next_step()
    assert "gitops-ctl device retire" not in site.read_next_step()
    assert "inspect" not in site.status["message"]
    async with site.harness.client() as client:
        explanation = explain_rollout(await RolloutReader(client).read(NAMESPACE, "spring"))
    assert "inspect" not in explanation.first.remedy


async def test_a_dead_switch_that_git_still_has_stays_locked():
    site = Site()
    await site.reach("claimed")
    site.cut_power()
    await site.passes(2)
    assert (site.harness.lock()["state"], site.reserved) == ("Active", ["edge-1"])


async def test_a_removed_switch_that_answers_finishes_its_upgrade_first():
    site = Site()
    await site.reach("claimed")
    site.removed.add("edge-1")
    await site.passes(2)
    assert site.harness.admission()["state"] == "Granted"

    site.harness.finish("edge-1", "Failed")
    await site.once()
    assert site.is_released


@pytest.mark.ci
@pytest.mark.parametrize("write", range(1, 6))
async def test_a_release_that_breaks_off_is_finished(write):
    site = Site()
    await site.reach("claimed")
    site.cut_power()
    site.removed.add("edge-1")
    site.harness.faults.writes.clear()
    site.harness.faults.at = {write: "crash after"}
    with suppress(Crash, GitopsError):
        await site.once()

    site.harness.reborn()
    await site.passes(2)
    assert site.is_released


async def test_a_spare_that_answers_at_the_address_does_not_count_as_the_old_switch():
    site = Site()
    await site.reach("claimed")
    site.harness.change(NODES, "edge-1", "status", "nodeInfo", "machineID", to="SPARE0001", namespace="")
    site.removed.add("edge-1")
    await site.once()
    assert site.is_released
