"""Cisco's simple SD-WAN example, unchanged, from its data files to a Manager that is in sync."""

from pathlib import Path
from typing import Any

import pytest
import yaml

from gitops_ctl.controllers.adapters.sdwan.adapter import SdwanAdapter
from tests.support.controllers.engine import StartEngine, start_engine, summarize
from tests.support.controllers.sdwan import read_with_catalystwan, resolve_project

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


def test_the_defaults_are_those_of_the_module(controller_examples: Path) -> None:
    def select(ours: Any, theirs: Any) -> Any:
        return {key: select(value, theirs[key]) for key, value in ours.items()} if isinstance(ours, dict) else theirs

    module = yaml.safe_load((controller_examples / "sdwan" / "module-defaults" / "defaults.yaml").read_text())
    assert select(SdwanAdapter.defaults, module["defaults"]["sdwan"]) == SdwanAdapter.defaults
