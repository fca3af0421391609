"""What leaves the data, is held or is refused, on the SD-WAN Manager simulator."""

import copy

import pytest

from gitops_ctl.kube.resources import NETWORK_CONTROLLER_CONFIG
from gitops_ctl.lab.simulators.controllers.server import Fault
from tests.support.network_controllers import sdwan
from tests.support.network_controllers.commits import DRIFTED, FAILED, OWN, check_refused_push, edit, land
from tests.support.network_controllers.engine import start_on_double, summarize


@pytest.mark.ci
async def test_a_plan_that_only_deletes_a_feature_names_the_routers_that_are_deployed(tmp_path):
    async with start_on_double(sdwan.EXAMPLE, tmp_path) as engine:
        await land(engine, **OWN)
        sections = copy.deepcopy(sdwan.EXAMPLE.sections)
        del sections["feature_profiles"]["system_profiles"][0]["ntp"]
        engine.simulator.state.tasks.clear()
        plan = await land(engine, sections, **OWN)

        deployed = [routers for _, routers in engine.simulator.state.list_pushes()]
        assert deployed == [[sdwan.NORTH], [sdwan.SOUTH]]
        assert [line for line in plan.effects if "routers:" in line] == [
            f"    routers: [{name}]" for (name,) in deployed
        ]


@pytest.mark.ci
async def test_a_variable_that_leaves_a_router_is_cleared(tmp_path):
    async with start_on_double(sdwan.EXAMPLE, tmp_path) as engine:
        variable = {"/sites/1/routers/0/device_variables/pseudo_commit_timer": 77}
        await land(engine, edit(copy.deepcopy(sdwan.EXAMPLE.sections), variable))
        plan = await land(engine)

        router = engine.simulator.state.routers[sdwan.SOUTH]
        assert (router.variables.get("pseudo_commit_timer") != 77, router.is_up_to_date) == (True, True)
        assert "    pseudo_commit_timer: 77 -> (none)" in plan.effects


@pytest.mark.ci
async def test_a_feature_of_another_tool_that_is_retained_keeps_its_variables(tmp_path):
    async with start_on_double(sdwan.EXAMPLE, tmp_path) as engine:
        without = copy.deepcopy(sdwan.EXAMPLE.sections)
        del without["feature_profiles"]["system_profiles"][0]["ntp"]
        sections = copy.deepcopy(sdwan.EXAMPLE.sections)
        sections["feature_profiles"]["system_profiles"][0]["ntp"]["servers"] = [{"hostname_ip_variable": "ntp_host"}]
        for site in sections["sites"]:
            site["routers"][0]["device_variables"]["ntp_host"] = "ntp.example.net"
        await land(engine, sections)
        await engine.admin.delete(NETWORK_CONTROLLER_CONFIG.path(engine.namespace, "main"))
        await engine.restart()
        await land(engine, sections)
        engine.simulator.requests.clear()

        plan = await land(engine, without)
        assert ({line[0] for line in plan.effects[:-1]}, engine.simulator.mutations) == ({"=", " "}, [])


@pytest.mark.ci
@pytest.mark.parametrize("case", [sdwan.EXAMPLE, sdwan.TEMPLATES], ids=["group", "template"])
@pytest.mark.parametrize("item", ["/sites/0", "/sites/0/routers/0"])
async def test_an_unsupported_key_of_a_site_or_router_holds_all_writes_to_the_router(tmp_path, case, item):
    sections = edit(copy.deepcopy(case.sections), {f"{item}/newer": 1, "/sites/0/routers/0/tags": ["east"]})
    chassis = sections["sites"][0]["routers"][0]["chassis_id"]
    async with start_on_double(case, tmp_path) as engine:
        await engine.commit(sections)
        assert summarize(await engine.reconcile()) == DRIFTED
        assert [request.path for request in engine.simulator.mutations if chassis.encode() in request.body] == []


@pytest.mark.ci
async def test_a_refused_activation_is_sent_on_request_once_its_edit_is_cancelled(tmp_path):
    async with start_on_double(sdwan.TEMPLATES, tmp_path) as engine:
        await engine.commit()
        await engine.converge()
        changes = {"/centralized_policies/feature_policies/0/description": "changed"}
        sections = edit(copy.deepcopy(sdwan.TEMPLATES.sections), changes)
        cancel_edit = engine.simulator.classic.expire_edits
        await check_refused_push(engine, sections, lambda request: "/vsmart/activate" in request.path, cancel_edit)


@pytest.mark.ci
async def test_an_edit_that_the_manager_shows_is_not_in_sync_while_its_activation_is_refused(tmp_path):
    async with start_on_double(sdwan.TEMPLATES, tmp_path) as engine:
        await engine.commit()
        await engine.converge()
        engine.simulator.inject(Fault.SERVER_ERROR, lambda request: "/vsmart/activate" in request.path)
        changes = {"/centralized_policies/feature_policies/0/description": "changed"}
        plan = await engine.commit(edit(copy.deepcopy(sdwan.TEMPLATES.sections), changes))
        assert any(line.startswith("~ activation") for line in plan.effects)
        assert summarize(await engine.reconcile()) == FAILED

        await engine.request_reconcile("again")
        assert summarize(await engine.reconcile()) == FAILED
