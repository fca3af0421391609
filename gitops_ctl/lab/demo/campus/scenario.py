"""The steps of `gitops-ctl demo`: the everyday loop of `ticket`, `plan`, `commit` and `follow`.

Each step checks its result on the switches.
"""

from collections.abc import Iterator, Mapping
from typing import Final

from gitops_ctl.core.conditions import is_true
from gitops_ctl.core.json_value import JsonObject, get_int, get_object, get_objects, get_str
from gitops_ctl.lab.demo.campus.environment import CampusDriver, read_vlans
from gitops_ctl.lab.demo.driver import require
from gitops_ctl.lab.demo.repository import DEVICE_NAMESPACE, NETWORK, PLATFORM
from gitops_ctl.lab.demo.runner import Step

_DATA: Final = "network"
_RESOLVED: Final = "clusters/campus/configs"
_VLANS: Final = {"10": "users", "20": "voice", "30": "printers"}
_EDITED_SWITCH: Final = "access-b1"
_VLAN_NAMESPACE: Final = "http://cisco.com/ns/yang/Cisco-IOS-XE-vlan"
_LOCKOUT: Final = (
    "ip access-list standard AUTOMATION",
    "permit host 198.51.100.1",
    "netconf-yang ssh ipv4 access-list name AUTOMATION",
)
"""The list has another address than the worker's, so it ends the worker's NETCONF access."""
_EXIT_CHANGES: Final = 2


class CampusScenario:
    """The steps of the campus demo. Iterating yields the title and the coroutine of each."""

    def __init__(self, demo: CampusDriver) -> None:
        self._demo = demo

    def __iter__(self) -> Iterator[Step]:
        yield "A ticket would cut the phones off: the plan says so before anything is sent", self.show_outage
        yield "A ticket adds a VLAN: it is signed, and lands on one switch and then on the others", self.add_vlan
        yield "A manual change is reported and reverted", self.repair_drift
        yield "A ticket locks the controller out: the first switch rolls back, and no other gets it", self.roll_back
        yield "A commit by a person without the network role is rejected", self.reject_commit

    async def show_outage(self) -> None:
        demo = self._demo
        await self._configure()
        demo.forget_requests()

        self._enter_ticket("no vlan 20")
        demo.run_cli("plan", code=_EXIT_CHANGES)
        demo.show("$ git restore .")
        demo.git.run("restore", ".")
        require(not demo.list_edited(), "a plan has changed a switch")

    async def add_vlan(self) -> None:
        demo = self._demo
        self._enter_ticket("vlan 30", "name printers")
        demo.run_cli("commit", "--yes", "--push", "-m", "Add VLAN 30 for printers")
        demo.run_cli("follow")
        self._require_vlans(_VLANS)

    async def repair_drift(self) -> None:
        demo = self._demo
        entry = f'<vlan-list xmlns="{_VLAN_NAMESPACE}"><id>30</id><name>temporary</name></vlan-list>'
        demo.switches[_EDITED_SWITCH].edit(f"<vlan>{entry}</vlan>")
        demo.switches[_EDITED_SWITCH].save()
        demo.show(f"{_EDITED_SWITCH}(config)# vlan 30\n{_EDITED_SWITCH}(config-vlan)# name temporary")
        demo.run_cli("reconcile", _EDITED_SWITCH, "-n", DEVICE_NAMESPACE)

        await self._show_events("DriftDetected", "DriftRepaired")
        self._require_vlans(_VLANS)

    async def roll_back(self) -> None:
        demo = self._demo
        before = demo.read_running()
        demo.forget_requests()
        self._enter_ticket(*_LOCKOUT)
        demo.run_cli("commit", "--yes", "--push", "-m", "Admit NETCONF only from the controller", is_shown=False)
        demo.run_cli("follow", code=1)

        outcomes = [get_object(config, "status", "outcome") for config in (await demo.list_configs()).values()]
        reasons = [get_str(outcome, "reason") for outcome in outcomes if get_str(outcome, "result") == "RolledBack"]
        require(reasons == ["ManagementPathLost"], f"the rollbacks were {reasons}, not one for ManagementPathLost")
        edited = demo.list_edited()
        require(len(edited) == 1, f"edit-config reached {len(edited)} switches, not one")
        require(demo.read_running() == before, "a switch does not have its previous configuration")
        demo.show(f"only {edited[0]} received an edit; all three run their previous configuration")

        demo.show("$ git revert -S HEAD && git push")
        demo.git.run_signed("revert", "--no-edit", "HEAD", author=NETWORK)
        await demo.push(is_shown=False)
        await wait_until_in_sync(demo)

    async def reject_commit(self) -> None:
        demo = self._demo
        accepted = demo.head()
        before = demo.read_running()
        demo.repository.replace(f"{_RESOLVED}/{_EDITED_SWITCH}.yaml", {"name: printers": "name: servers"})
        commit = await demo.commit("Use VLAN 30 for servers", author=PLATFORM)

        await demo.wait_until_rejected(commit, accepted=accepted)
        rejected = get_object(await demo.get_source(), "status", "rejected")
        demo.show(f"{get_str(rejected, 'reason')}: {get_str(rejected, 'path')}")
        require(demo.read_running() == before, "a rejected commit changed a switch")

    async def _configure(self) -> None:
        """Bring the example's data to the switches, so that the story starts where `onboard` would have left it."""
        demo = self._demo
        demo.repository.copy(_DATA)
        settings = ("--namespace", DEVICE_NAMESPACE, "--drift-policy", "revert", "--checks", "undo")
        code, text = demo.git.run_cli("nac", "resolve", _DATA, "--write", _RESOLVED, *settings)
        require(code == 0, f"the example's data does not resolve: {text}")

        demo.git.commit("Configure the access switches", author=NETWORK)
        await demo.push(is_shown=False)
        await wait_until_in_sync(demo)
        demo.git.configure_author(NETWORK)

    def _enter_ticket(self, *lines: str) -> None:
        # The plan that follows repeats the edit.
        self._demo.run_cli("ticket", "access", *lines, with_cluster=False, is_shown=False)

    async def _show_events(self, *reasons: str) -> None:
        """Wait for an Event of each reason, and show it."""
        demo = self._demo
        events: dict[str, JsonObject] = {}

        async def are_recorded() -> bool:
            listed = await demo.client.list_all(f"/api/v1/namespaces/{DEVICE_NAMESPACE}/events")
            events.update({get_str(event, "reason"): event for event in listed.items})
            return all(reason in events for reason in reasons)

        await demo.wait_until("without that command, the worker would report this within five minutes:", are_recorded)
        for reason in reasons:
            event = events[reason]
            demo.show(f"  {reason} {get_str(event, 'involvedObject', 'name')}: {get_str(event, 'message')}")

    def _require_vlans(self, expected: Mapping[str, str]) -> None:
        for name, switch in self._demo.switches.items():
            require(read_vlans(switch) == expected, f"{name} does not have the declared VLANs")
        vlans = ", ".join(f"{number} ({name})" for number, name in expected.items())
        self._demo.show(f"all three switches have the VLANs {vlans}")


async def wait_until_in_sync(demo: CampusDriver) -> None:
    """Wait until HEAD is applied, and each switch has it."""

    async def is_in_sync() -> bool:
        configs = (await demo.list_configs()).values()
        return len(configs) == len(demo.switches) and all(summarize_config(config) == "InSync" for config in configs)

    await demo.wait_until_applied(f"{demo.head()[:12]} is accepted")
    await demo.wait_until("all three switches are in sync", is_in_sync)


def summarize_config(config: JsonObject) -> str:
    """Return InSync, RolledBack or Halted for an IOSXEConfig's current generation, or "" in any other state."""
    status = get_object(config, "status")
    generation = get_int(config, "metadata", "generation")
    if get_int(status, "observedGeneration") != generation:
        return ""
    if is_true(status, "Ready"):
        return "InSync"
    if get_int(status, "outcome", "generation") == generation and get_str(status, "outcome", "result") == "RolledBack":
        return "RolledBack"
    reasons = {get_str(condition, "reason") for condition in get_objects(status, "conditions")}
    return (
        "Halted"
        if get_str(status, "grant", "state") == "Halted" and get_str(status, "grant", "reason") in reasons
        else ""
    )
