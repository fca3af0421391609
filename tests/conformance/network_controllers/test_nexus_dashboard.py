"""The VRFs and networks of public `vxlan` projects, on a simulated fabric that has their switches."""

from functools import partial

import pytest

from gitops_ctl.documents.nac.files import DirectoryFiles
from gitops_ctl.lab.simulators.controllers.nexus_dashboard.server import NexusDashboardSimulator, build_switch
from gitops_ctl.network_controllers.adapters.nexus_dashboard import REGISTRATION
from gitops_ctl.network_controllers.adapters.registry import AdapterRegistry
from gitops_ctl.network_controllers.validation.project import load_controller_project
from tests.support.network_controllers.engine import AdapterCase, start_engine, summarize
from tests.support.network_controllers.examples import list_examples

__all__ = ["start_engine"]
pytestmark = [pytest.mark.cluster, pytest.mark.timeout(600), pytest.mark.usefixtures("controller_examples")]


def make_simulator(name, topology, directory):
    simulator, switches = NexusDashboardSimulator(directory), topology["switches"]
    simulator.fabrics = {
        name: [
            build_switch(item["serial_number"], item["name"], item["management"]["management_ipv4_address"])
            for item in switches
        ]
    }
    serials = {item["name"]: item["serial_number"] for item in switches}
    pairs = [(serials[pair["peer1"]], serials[pair["peer2"]]) for pair in topology.get("vpc_peers", ())]
    simulator.configuration.get_fabric(name).peers = pairs
    return simulator


@pytest.mark.parametrize("example", list_examples("vxlan", "large"), ids=lambda path: path.name)
async def test_each_example_is_applied_once_and_kept_in_sync_and_removed(start_engine, example):
    document = load_controller_project(DirectoryFiles(example), "", "vxlan", AdapterRegistry([REGISTRATION])).document
    assert not document.has_errors, document.problems
    sections = document.sections
    name = (sections.get("fabric") or sections["global"])["name"]
    engine = await start_engine(
        AdapterCase(REGISTRATION, partial(make_simulator, name, sections["topology"]), sections)
    )
    simulator, fabric = engine.simulator, engine.simulator.configuration.get_fabric(name)
    await engine.put_config(mode="apply", managedSections=["overlay"])
    await engine.converge(most=1)
    declared = {(kind, item["name"]) for kind in ("vrf", "network") for item in sections["overlay"][f"{kind}s"]}
    assert (set(fabric.definitions), {item.state for item in fabric.attachments.values()}) == (declared, {"DEPLOYED"})

    simulator.requests.clear()
    await engine.restart()
    assert (summarize(await engine.reconcile()), simulator.mutations) == (("InSync", "InSync"), [])

    fabric.definitions[max(declared)]["vrfTemplateConfig"]["mtu"] = "1280"
    await engine.put_config(managedSections=["overlay"])
    changed, *others = (await engine.reconcile())["drift"]
    assert (changed["resource"], changed["path"]) == (f"vrf {name}/{max(declared)[1]}", "/vrf_int_mtu")
    assert all(item["resource"].startswith(f"vrf_deployment {name}/{max(declared)[1]}/") for item in others)

    await engine.put_config(
        {**sections, "overlay": {}}, mode="apply", managedSections=["overlay"], prunePolicy="Delete"
    )
    await engine.converge(most=1)
    assert (fabric.definitions, {item.state for item in fabric.attachments.values()}) == ({}, {"NA"})
