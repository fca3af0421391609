"""The steps of `gitops-ctl demo controllers`. All but the first also check the simulated Catalyst Center itself."""

import asyncio
from collections.abc import Iterator
from typing import Final

from gitops_ctl.core.json_value import JsonObject, get_int, get_objects, get_str
from gitops_ctl.lab.demo.controllers.environment import CONTROLLER, NAMESPACE, ControllersDriver
from gitops_ctl.lab.demo.driver import require
from gitops_ctl.lab.demo.repository import APPROVER, NETWORK
from gitops_ctl.lab.demo.runner import Step

_DATA: Final = "catalyst-center"
_RESOLVED: Final = "clusters/controllers/configs"
_CONFIG_FILE: Final = f"{_RESOLVED}/catalyst-config.yaml"
_ENTRIES: Final = 8
_MANUAL_SERVER: Final = "198.51.100.67"


class ControllersScenario:
    """The steps of the Catalyst Center demo. Iterating yields the title and the coroutine of each."""

    def __init__(self, demo: ControllersDriver) -> None:
        self._demo = demo

    def __iter__(self) -> Iterator[Step]:
        yield "The controller's worker logs in", self.connect
        yield "A network author pushes sites and IP pools in a signed commit, and gets a drift report", self.report
        yield "A change approver switches to apply mode", self.apply
        yield "A second apply sends nothing", self.apply_again
        yield "Back in report mode, a change on the controller is reported", self.report_manual_change
        yield "The network author may not switch to apply mode", self.reject_commit

    async def connect(self) -> None:
        demo = self._demo

        async def is_ready() -> bool:
            return get_str(await demo.get_controller(), "status", "phase") == "Ready"

        await demo.wait_until_applied()
        await demo.wait_until("the NetworkController is Ready", is_ready)
        demo.kubectl("get", "networkcontrollers", "-n", NAMESPACE)

    async def report(self) -> None:
        demo = self._demo
        demo.repository.copy(_DATA)
        options = ("--write", _RESOLVED, "--controller", CONTROLLER, "-n", NAMESPACE)
        demo.run_cli("nac", "resolve", _DATA, *options, with_cluster=False)
        await demo.commit("Declare the headquarters and its pools", author=NETWORK)
        drift = self._show_status(await self._wait_for_phase("Drifted"))
        require([get_str(item, "change") for item in drift] == ["Add"] * _ENTRIES, "the report lacks an entry")
        self._require_changes(0)

    async def apply(self) -> None:
        demo = self._demo
        await self._set_mode("report", "apply", author=APPROVER)
        self._show_status(await self._wait_for_phase("InSync"))
        self._require_changes(_ENTRIES)
        design = demo.simulator.design
        for path in design.list_paths():
            site_id = design.get_site(path)["id"]
            names = sorted(item["name"] for item in design.reservations.values() if item["siteId"] == site_id)
            demo.show(f"  {path}{': ' if names else ''}{', '.join(names)}")
        require(len(design.sites) - 1 + len(design.pools) + len(design.reservations) == _ENTRIES, "an entry is missing")

    async def apply_again(self) -> None:
        await self._check_now()
        await self._wait_for_phase("InSync")
        self._require_changes(_ENTRIES)

    async def report_manual_change(self) -> None:
        demo = self._demo
        await self._set_mode("apply", "report", author=NETWORK)
        await self._wait_for_phase("InSync")
        (reservation,) = (item for item in demo.simulator.design.reservations.values() if item["name"] == "hq-voice")
        reservation["ipV4AddressSpace"]["dhcpServers"] = [_MANUAL_SERVER]
        demo.show(f"In Catalyst Center, someone sets the DHCP server of hq-voice to {_MANUAL_SERVER}.")
        await self._check_now()
        config = await self._wait_for_phase("Drifted")
        require([get_str(item, "change") for item in self._show_status(config)] == ["Update"], "the drift is wrong")
        require(_MANUAL_SERVER not in str(config), "the status quotes a value")
        self._require_changes(_ENTRIES)

    async def reject_commit(self) -> None:
        demo = self._demo
        commit = await self._set_mode("report", "apply", author=NETWORK)

        async def is_rejected() -> bool:
            return get_str(await demo.get_source(), "status", "rejected", "commit") == commit

        await demo.wait_until(f"{commit[:12]} is rejected", is_rejected)
        await demo.show_rejection()
        self._require_changes(_ENTRIES)

    async def _set_mode(self, old: str, new: str, *, author: str) -> str:
        demo = self._demo
        demo.repository.replace(_CONFIG_FILE, {f"mode: {old}": f"mode: {new}"})
        demo.show_diff(_CONFIG_FILE, context=0)
        return await demo.commit(f"Set the Catalyst Center to {new} mode", author=author)

    async def _check_now(self) -> None:
        demo = self._demo
        demo.show("The worker compares every five minutes; this triggers a comparison now.")
        # The command waits for the worker, and the worker for the simulator in this event loop.
        await asyncio.to_thread(demo.run_cli, "reconcile", f"nccfg/{CONTROLLER}", "-n", NAMESPACE)

    async def _wait_for_phase(self, phase: str) -> JsonObject:
        demo = self._demo
        config: JsonObject = {}

        async def has_phase() -> bool:
            nonlocal config
            config = await demo.get_config()
            is_current = get_int(config, "status", "observedGeneration") == get_int(config, "metadata", "generation")
            return is_current and get_str(config, "status", "phase") == phase

        await demo.wait_until_applied(f"{demo.head()[:12]} is in force")
        await demo.wait_until(f"the config is {phase}", has_phase)
        return config

    def _show_status(self, config: JsonObject) -> list[JsonObject]:
        """Show the state and drift of each section of a NetworkControllerConfig, and return its `status.drift`."""
        demo = self._demo
        drift = list(get_objects(config, "status", "drift"))
        demo.kubectl("get", "networkcontrollerconfigs", "-n", NAMESPACE)
        for section in get_objects(config, "status", "sectionStatus"):
            demo.show(f"{get_str(section, 'name')}: {get_str(section, 'state')}")
            for item in drift:
                if item["section"] == section["name"]:
                    demo.show("  " + " ".join(get_str(item, field) for field in ("change", "resource", "path")))
        return drift

    def _require_changes(self, expected: int) -> None:
        count = len(self._demo.simulator.mutations)
        self._demo.show(f"Catalyst Center has received {count} changes in all")
        require(count == expected, f"expected {expected} changes")
