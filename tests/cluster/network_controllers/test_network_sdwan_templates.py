"""Classic templates and policies of SD-WAN on the engine: the order of pushes, failures, and edits that are left open."""

import copy
from typing import Any

import pytest

from gitops_ctl.lab.simulators.controllers.sdwan.state import Router
from gitops_ctl.lab.simulators.controllers.server import Fault
from tests.support.network_controllers.engine import EngineHarness, StartEngine, start_engine, summarize
from tests.support.network_controllers.sdwan import NORTH, SOUTH, TEMPLATES, WEST, build_empty

__all__ = ["start_engine"]
pytestmark = [pytest.mark.cluster, pytest.mark.slow, pytest.mark.timeout(300)]

IN_SYNC, FAILED = ("InSync", "InSync"), ("Failed", "ApplyFailed")
ALL = [("attach", [name]) for name in (NORTH, SOUTH, WEST)]
EDIT = [("attach", [NORTH]), *ALL]


@pytest.fixture
def sections() -> Any:
    return copy.deepcopy(TEMPLATES.sections)


@pytest.fixture
async def engine(start_engine: StartEngine) -> EngineHarness:
    engine = await start_engine(TEMPLATES)
    engine.simulator.group_routes.task_polls = 2
    assert summarize(await apply(engine, TEMPLATES.sections)) == IN_SYNC
    assert [push for push in take_pushes(engine) if push[0] == "attach"] == ALL
    return engine


async def apply(engine: EngineHarness, sections: Any, **spec: Any) -> Any:
    await engine.put_config(sections, mode="apply", **spec)
    return await engine.reconcile()


def take_pushes(engine: EngineHarness) -> list[tuple[str, list[str]]]:
    pushes = engine.simulator.state.list_pushes()
    engine.simulator.state.tasks.clear()
    engine.simulator.requests.clear()
    return pushes


def is_settled(engine: EngineHarness) -> bool:
    """No edit is open, and each device runs what the Manager holds, which no reply of the Manager shows."""
    return (engine.simulator.classic.edits, engine.simulator.classic.list_outdated()) == ([], [])


def get_banner(sections: Any) -> Any:
    return sections["edge_feature_templates"]["banner_templates"][0]


async def test_a_second_plan_is_empty_and_nothing_is_removed_without_consent(
    engine: EngineHarness, sections: Any
) -> None:
    assert (engine.simulator.classic.active_policy.name, is_settled(engine)) == ("overlay", True)
    assert engine.simulator.state.routers[SOUTH].values["//system/host-name"] == "south"
    await engine.restart()
    assert (summarize(await engine.reconcile()), engine.simulator.mutations) == (IN_SYNC, [])

    await engine.put_config(build_empty(sections), mode="apply")
    assert (summarize(await engine.reconcile()), engine.simulator.mutations) == (IN_SYNC, [])


async def test_prune_detaches_and_deactivates_before_it_deletes(engine: EngineHarness, sections: Any) -> None:
    classic = engine.simulator.classic
    assert summarize(await apply(engine, build_empty(sections), prunePolicy="Delete")) == IN_SYNC
    assert sorted(kind for kind, _ in take_pushes(engine)) == ["deactivate", "detach", "detach", "detach"]
    names = {item.name for item in classic.library.items.values()}
    assert (classic.active_policy, names & {"branch", "banner", "printers", "overlay", "firewall"}) == (None, set())


@pytest.mark.parametrize(
    "change",
    [
        lambda sections: get_banner(sections).update(login="Changed"),
        lambda sections: sections["policy_objects"]["zones"][0].update(vpn_ids=[11]),
        lambda sections: sections["security_policies"]["feature_policies"][0].update(description="Changed"),
        lambda sections: sections["edge_device_templates"][0].pop("banner_template"),
    ],
    ids=["feature template", "list", "security policy", "device template"],
)
async def test_an_edit_goes_to_one_router_first_and_then_reaches_all(
    engine: EngineHarness, sections: Any, change: Any
) -> None:
    change(sections)
    assert (summarize(await apply(engine, sections)), take_pushes(engine), is_settled(engine)) == (IN_SYNC, EDIT, True)


async def test_several_edits_go_in_turn_and_a_new_variable_gets_its_values(
    engine: EngineHarness, sections: Any
) -> None:
    get_banner(sections).update(motd_variable="notice")
    sections["localized_policies"]["definitions"]["ipv4_access_control_lists"][0]["default_action"] = "drop"
    for site in sections["sites"]:
        for router in site["routers"]:
            router["device_variables"]["notice"] = f"Site {site['id']}"
    assert (summarize(await apply(engine, sections)), is_settled(engine)) == (IN_SYNC, True)
    assert [item.path.split("/")[3] for item in engine.simulator.mutations if item.method == "PUT"] == [
        "policy",
        "feature",
    ]
    assert take_pushes(engine) == [("attach", [NORTH]), *EDIT]
    assert "Site 101" in engine.simulator.state.routers[WEST].values.values()


async def test_a_changed_variable_or_secret_reaches_only_the_routers_that_it_concerns(
    engine: EngineHarness, sections: Any
) -> None:
    sections["sites"][1]["routers"][1]["device_variables"]["host_name"] = "far-west"
    assert (summarize(await apply(engine, sections)), take_pushes(engine)) == (IN_SYNC, [("attach", [WEST])])
    engine.mount_secrets(dict.fromkeys(TEMPLATES.secrets, "rotated"))
    status = await engine.reconcile()
    assert (summarize(status), take_pushes(engine), "rotated" in str(status)) == (IN_SYNC, EDIT, False)


async def test_the_active_policy_and_its_parts_are_pushed_to_the_controllers(
    engine: EngineHarness, sections: Any
) -> None:
    engine.simulator.classic.add_vsmart()
    vsmarts = sorted(engine.simulator.state.vsmarts)
    sections["policy_objects"]["vpn_lists"][0]["vpn_ids"] = [10, 11]
    sections["centralized_policies"]["feature_policies"][0]["description"] = "Changed"
    assert (summarize(await apply(engine, sections)), is_settled(engine)) == (IN_SYNC, True)
    assert [(kind, sorted(devices)) for kind, devices in take_pushes(engine)] == [
        ("attach", vsmarts),
        ("activate", vsmarts),
    ]


async def test_changes_by_hand_are_reported_by_their_keys_and_undone_on_every_router(engine: EngineHarness) -> None:
    library = engine.simulator.classic.library
    uplink = library.find("uplink").body["templateDefinition"]
    uplink["tunnel-interface"]["color"]["value"]["vipValue"] = "lte"
    uplink["added-later"] = {"vipObjectType": "object", "vipType": "constant", "vipValue": 1}
    library.find("no-printing").body["sequences"][0]["baseAction"] = "accept"
    engine.simulator.state.routers[WEST].values["//system/site-id"] = "7"
    await engine.put_config()
    assert {(item["resource"], item["path"]) for item in (await engine.reconcile())["drift"]} == {
        ("cisco_vpn_interface_feature_template uplink", "/tunnel_interface/color"),
        ("ipv4_acl_policy_definition no-printing", "/sequences/0/base_action"),
        (f"attachment {WEST}", "/device_variables/site_id"),
    }
    assert (summarize(await apply(engine, TEMPLATES.sections)), is_settled(engine)) == (IN_SYNC, True)
    assert take_pushes(engine)[-3:] == ALL


async def test_a_first_router_that_rejects_an_edit_stops_everything_else(engine: EngineHarness, sections: Any) -> None:
    north = engine.simulator.state.routers[NORTH]
    north.rejects_deploys = True
    get_banner(sections).update(login="Changed")
    sections["edge_feature_templates"]["vpn_templates"][0]["description"] = "Changed"
    await apply(engine, sections)
    engine.clock.now_s += 86400
    await engine.request_reconcile("1")
    assert (summarize(await engine.reconcile()), take_pushes(engine)) == (FAILED, [("attach", [NORTH])])
    north.rejects_deploys = False
    get_banner(sections).update(login="Corrected")
    assert (summarize(await apply(engine, sections)), is_settled(engine)) == (IN_SYNC, True)


async def test_a_first_router_that_rejects_its_template_keeps_it_from_the_others(start_engine: StartEngine) -> None:
    engine = await start_engine(TEMPLATES)
    engine.simulator.state.routers[NORTH].rejects_deploys = True
    await apply(engine, TEMPLATES.sections)
    engine.clock.now_s += 86400
    assert summarize(await engine.reconcile()) == FAILED
    assert [push for push in take_pushes(engine) if push[0] == "attach"] == [("attach", [NORTH])]


async def test_a_change_of_a_late_wave_goes_to_one_router_and_waits_until_that_runs_it(
    engine: EngineHarness, sections: Any
) -> None:
    south = engine.simulator.state.routers[SOUTH]

    def rename_second_wave(suffix: str) -> Any:
        for router in sections["sites"][1]["routers"]:
            router["device_variables"]["host_name"] += suffix
        return sections

    south.rejects_deploys = True
    await apply(engine, rename_second_wave("-wrong"))
    await engine.restart()
    engine.clock.now_s += 86400
    await engine.request_reconcile("1")
    status = await engine.reconcile()
    assert (summarize(status), take_pushes(engine)) == (FAILED, [("attach", [SOUTH])])
    assert f"attachment {WEST}" in {item["resource"] for item in status["drift"]}

    south.rejects_deploys, south.is_online = False, False
    await apply(engine, rename_second_wave("-right"))
    await engine.restart()
    assert ((await engine.reconcile())["phase"], take_pushes(engine)) == ("Drifted", [("attach", [SOUTH])])

    south.is_online, south.status = True, "In Sync"
    assert (summarize(await engine.reconcile()), take_pushes(engine)) == (IN_SYNC, [("attach", [WEST])])


async def test_an_edit_goes_first_to_a_router_that_is_online(engine: EngineHarness, sections: Any) -> None:
    engine.simulator.state.routers[NORTH].is_online = False
    get_banner(sections).update(login="Changed")
    status = await apply(engine, sections)
    assert take_pushes(engine) == [("attach", [SOUTH]), ("attach", [NORTH])]
    waiting = {f"attachment_status {NORTH}", f"attachment {SOUTH}", f"attachment {WEST}"}
    assert {item["resource"] for item in status["drift"]} == waiting


async def test_an_edit_that_one_of_two_first_routers_rejects_goes_no_further(
    engine: EngineHarness, sections: Any
) -> None:
    """The Manager keeps an edit that some device has accepted."""
    sections["edge_device_templates"].append({**sections["edge_device_templates"][0], "name": "other"})
    sections["sites"][1]["routers"][1]["device_template"] = "other"
    assert (summarize(await apply(engine, sections)), take_pushes(engine)) == (IN_SYNC, [("attach", [WEST])])
    engine.simulator.state.routers[NORTH].rejects_deploys = True
    get_banner(sections).update(login="Changed")
    await apply(engine, sections)
    assert (summarize(await engine.reconcile()), take_pushes(engine)) == (FAILED, [("attach", [NORTH, WEST])])


@pytest.mark.parametrize("trouble", ["rejects", "offline", "lost reply"])
async def test_an_edit_that_a_controller_may_lack_is_never_in_sync(
    engine: EngineHarness, sections: Any, trouble: str
) -> None:
    vsmart = engine.simulator.classic.add_vsmart()
    vsmart.rejects_deploys, vsmart.is_online = trouble == "rejects", trouble != "offline"
    engine.simulator.inject(Fault.LOST_REPLY, lambda item: trouble == "lost reply" and item.method == "PUT")
    sections["policy_objects"]["vpn_lists"][0]["vpn_ids"] = [10, 11]
    phases = [(await apply(engine, sections))["phase"]]
    for _ in range(2):
        engine.clock.now_s += 3600
        phases.append((await engine.reconcile())["phase"])
    assert ("InSync" in phases, phases[-1]) == (False, "Drifted" if trouble == "offline" else "Failed")


@pytest.mark.parametrize("cause", ["undeclared router", "missing variable"])
async def test_an_edit_that_cannot_reach_every_router_is_discarded(
    engine: EngineHarness, sections: Any, cause: str
) -> None:
    if cause == "undeclared router":
        template = engine.simulator.classic.library.find("branch")
        engine.simulator.state.routers["by-hand"] = Router("by-hand", template_id=template.id)
    get_banner(sections).update({"login": "Changed"} if cause == "undeclared router" else {"motd_variable": "notice"})
    status = await apply(engine, sections)
    assert (summarize(status), take_pushes(engine), engine.simulator.classic.edits) == (FAILED, [], [])
    assert ("by-hand" if cause == "undeclared router" else "notice") in str(status["tasks"])


@pytest.mark.parametrize("section", ["edge_feature_templates", "policy_objects"])
async def test_a_worker_that_dies_between_an_edit_and_its_push_leaves_no_router_behind(
    engine: EngineHarness, sections: Any, section: str
) -> None:
    """The Manager shows an open edit of a list as done, and one of a feature template as not done."""
    (get_banner(sections) if section.startswith("edge") else sections[section]["zones"][0]).update(
        {"login": "Changed"} if section.startswith("edge") else {"vpn_ids": [11]}
    )
    engine.simulator.inject(Fault.LOST_REPLY, lambda item: item.method == "PUT")
    await apply(engine, sections)
    await engine.restart()
    engine.simulator.classic.expire_edits()
    engine.clock.now_s += 3600
    await engine.reconcile()
    await engine.request_reconcile("1")
    assert (summarize(await engine.reconcile()), is_settled(engine)) == (IN_SYNC, True)
    assert all("Changed" in item.running or '"11"' in item.running for item in engine.simulator.state.routers.values())


async def test_routers_that_match_already_are_adopted_without_a_push(engine: EngineHarness, sections: Any) -> None:
    await engine.put_config({"sites": sections["sites"]}, name="routers", mode="apply", scope="routers")
    assert (summarize(await engine.reconcile("routers")), engine.simulator.mutations) == (IN_SYNC, [])
