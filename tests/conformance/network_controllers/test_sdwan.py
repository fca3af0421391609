"""Cisco's SD-WAN examples, unchanged, from their data files to a Manager that is in sync."""

from pathlib import Path
from typing import Any

import pytest
import yaml

from gitops_ctl.network_controllers.adapters.sdwan.adapter import SdwanAdapter
from tests.support.network_controllers.engine import StartEngine, start_engine, summarize
from tests.support.network_controllers.examples import list_examples
from tests.support.network_controllers.sdwan import build_empty, read_with_catalystwan, resolve_project

__all__ = ["start_engine"]
pytestmark = [pytest.mark.cluster, pytest.mark.timeout(300)]


async def test_the_example_resolves_reports_applies_and_is_then_in_sync(
    controller_examples: Path, start_engine: StartEngine
) -> None:
    engine = await start_engine(resolve_project(controller_examples / "sdwan" / "simple"))
    simulator = engine.simulator
    await engine.put_config()
    status = await engine.reconcile()
    assert ({item["state"] for item in status["sectionStatus"]}, simulator.mutations) == ({"Drifted"}, [])

    await engine.put_config(mode="apply")
    assert summarize(await engine.reconcile()) == ("InSync", "InSync")
    (router,) = simulator.state.routers.values()
    assert (router.deploys, router.variables["inet_interface_name"]) == (1, "GigabitEthernet1")
    assert sum(len(profile.parcels) for profile in simulator.state.profiles.values()) == 10

    simulator.requests.clear()
    await engine.restart()
    assert (summarize(await engine.reconcile()), simulator.mutations) == (("InSync", "InSync"), [])
    await engine.put_config()
    assert summarize(await engine.reconcile()) == ("InSync", "InSync")

    read = await read_with_catalystwan(simulator)
    assert read["groups"] == {"branches": {"system": "system", "transport": "transport"}}
    assert read["parcels"]["aaa"]["user"][0]["name"]["value"] == "admin"


@pytest.mark.usefixtures("controller_examples")
@pytest.mark.parametrize("example", list_examples("sdwan"), ids=lambda path: path.name)
async def test_each_example_is_applied_once_and_kept_in_sync_and_removed(
    example: Path, start_engine: StartEngine
) -> None:
    case = resolve_project(example)
    engine = await start_engine(case)
    simulator, classic = engine.simulator, engine.simulator.classic
    factory = set(classic.library.items)
    await engine.put_config(mode="apply")
    assert (summarize(await engine.reconcile()), classic.list_outdated()) == (("InSync", "InSync"), [])
    assert all(router.template_id or router.group_id for router in simulator.state.routers.values())

    simulator.requests.clear()
    await engine.restart()
    assert (summarize(await engine.reconcile()), simulator.mutations) == (("InSync", "InSync"), [])

    router = next(iter(simulator.state.routers.values()))
    if router.template_id:
        router.values["//system/site-id"] = "9"
    else:
        router.variables["site_id"] = 9
    await engine.put_config()
    assert [item["resource"].split()[1] for item in (await engine.reconcile())["drift"]] == [router.chassis_id]

    await engine.put_config(build_empty(case.sections), mode="apply", prunePolicy="Delete")
    assert (summarize(await engine.reconcile()), set(classic.library.items)) == (("InSync", "InSync"), factory)
    assert [parcel for profile in simulator.state.profiles.values() for parcel in profile.parcels] == []


def test_the_defaults_are_those_of_the_module(controller_examples: Path) -> None:
    def select(ours: Any, theirs: Any) -> Any:
        return {key: select(value, theirs[key]) for key, value in ours.items()} if isinstance(ours, dict) else theirs

    module = yaml.safe_load((controller_examples / "sdwan" / "module-defaults" / "defaults.yaml").read_text())
    assert select(SdwanAdapter.defaults, module["defaults"]["sdwan"]) == SdwanAdapter.defaults
