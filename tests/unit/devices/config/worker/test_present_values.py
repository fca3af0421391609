"""A preview does not list as a change what the switch already has. On virtual time."""

import pytest

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.explain.commit_specs import ChangedSpecs
from gitops_ctl.devices.config.explain.left_values import mark_left_values
from gitops_ctl.devices.config.explain.live_config import LiveConfig
from gitops_ctl.workflows.changes.cluster_view import ClusterView
from gitops_ctl.workflows.changes.forecast import add_released_writes
from tests.support.devices.config.worker import DEVICE, NAMESPACE, run_with_worker
from tests.unit.devices.config.worker.test_removal_preview import list_lines, run_site

pytestmark = pytest.mark.ci

VLANS = "vlan: {vlans: [{id: 10, name: users}%s]}"
WITHOUT = VLANS % ""


def build_data(name):
    return VLANS % f", {{id: 20, name: {name}}}"


async def list_signs(site, text):
    diff = mark_left_values(await site.preview(text), site.build_spec(text, {}), LiveConfig(await site.read()))
    return [line[0] for line in list_lines(diff)], len(diff.changes)


def test_a_value_that_was_restored_is_not_added_again_until_it_has_left_the_switch(tmp_path):
    async def scenario(site):
        await site.onboard(build_data("voice"))
        await site.commit(build_data("phones"))
        await site.commit(WITHOUT)
        assert site.rig.read_vlans()[20] == "voice"
        assert await list_signs(site, build_data("voice")) == (["="], 0)
        assert await list_signs(site, build_data("other")) == (["+"], 1)

        await site.commit(build_data("voice"))
        await site.commit(WITHOUT)
        assert 20 not in site.rig.read_vlans()
        assert await list_signs(site, build_data("voice")) == (["+"], 1)

    run_site(tmp_path, scenario)


def test_a_write_is_listed_while_it_waits_and_not_while_it_is_being_checked(tmp_path):
    async def list_pending(rig):
        key = NamespacedName(NAMESPACE, DEVICE)
        view = ClusterView(configs={key: await rig.admin.get(f"{rig.configs}/{DEVICE}")})
        (diff,) = add_released_writes([], ChangedSpecs((), (), (), frozenset()), [], view, [key])
        return [change.key for change in diff.data_changes]

    async def scenario(rig):
        await rig.declare({"system": {"ip_routing": True}}, grant=False, checks={"mode": "undo"})
        await rig.wait_for(lambda status: "plan" in status)
        assert await list_pending(rig) == ["system.ip_routing"]

        await rig.grant()
        await rig.wait_for_reason("Checking")
        assert await list_pending(rig) == []

    run_with_worker(tmp_path, scenario)
