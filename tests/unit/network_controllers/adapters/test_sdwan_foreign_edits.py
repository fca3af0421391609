"""A deploy does not send what somebody else has saved in SD-WAN Manager."""

import copy

import pytest

from gitops_ctl.lab.simulators.controllers.sdwan.state import Router
from tests.support.network_controllers.engine import start_on_double, summarize
from tests.support.network_controllers.sdwan import EXAMPLE, NORTH, SOUTH

IN_SYNC, DRIFTED = ("InSync", "InSync"), ("Drifted", "Drifted")


@pytest.fixture
async def manager(tmp_path):
    async with start_on_double(EXAMPLE, tmp_path) as engine:
        assert await apply(engine, EXAMPLE.sections) == IN_SYNC
        yield engine


async def apply(manager, sections):
    await manager.put_config(sections, mode="apply")
    return summarize(await manager.reconcile())


def save_by_hand(manager):
    manager.simulator.state.mark_out_of_date(*manager.simulator.state.groups.values())


def count_deploys(manager):
    return [manager.simulator.state.routers[name].deploys for name in (NORTH, SOUTH)]


def build_change():
    sections = copy.deepcopy(EXAMPLE.sections)
    sections["feature_profiles"]["system_profiles"][0]["omp"]["ecmp_limit"] = 2
    return sections


@pytest.mark.parametrize("sections", [EXAMPLE.sections, build_change()], ids=["alone", "with a commit"])
async def test_a_saved_edit_is_deployed_only_on_request(manager, sections):
    save_by_hand(manager)
    assert await apply(manager, sections) == DRIFTED
    await manager.restart()
    assert (summarize(await manager.reconcile()), count_deploys(manager)) == (DRIFTED, [1, 1])

    await manager.request_reconcile("reviewed")
    assert (summarize(await manager.reconcile()), count_deploys(manager)) == (IN_SYNC, [2, 2])


@pytest.mark.ci
async def test_a_deploy_by_hand_ends_the_wait(manager):
    save_by_hand(manager)
    await manager.reconcile()
    for router in manager.simulator.state.routers.values():
        router.is_up_to_date = True
    assert (await apply(manager, build_change()), count_deploys(manager)) == (IN_SYNC, [2, 2])


@pytest.mark.ci
async def test_a_new_router_is_no_edit_of_others(manager):
    added = manager.simulator.state.routers["R0"] = Router("R0")
    sections = copy.deepcopy(EXAMPLE.sections)
    sections["sites"][1]["routers"].append({**sections["sites"][1]["routers"][0], "chassis_id": "R0"})
    assert (await apply(manager, sections), added.deploys) == (IN_SYNC, 1)
