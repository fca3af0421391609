"""The steps of `gitops-ctl demo`. They check their results in the status, and most also on the switches."""

from collections.abc import Iterator, Mapping
from typing import Final

from lxml import etree

from gitops_ctl.core.conditions import get_condition, is_true
from gitops_ctl.core.json_value import JsonObject, get_int, get_list, get_object, get_objects, get_str
from gitops_ctl.devices.config.grant_reasons import GrantReason
from gitops_ctl.lab.demo.campus.environment import CampusDriver
from gitops_ctl.lab.demo.driver import require
from gitops_ctl.lab.demo.repository import DEVICE_NAMESPACE, NETWORK, PLATFORM
from gitops_ctl.lab.demo.runner import Step
from gitops_ctl.lab.simulators.iosxe.network import BgpPeer
from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch

_DATA: Final = "network"
_ACCESS_FILE: Final = f"{_DATA}/data/access.nac.yaml"
_NETCONF_FILE: Final = f"{_DATA}/data/netconf.nac.yaml"
_NETCONF: Final = """iosxe:
  global:
    configuration:
      system:
        netconf_access_list: AUTOMATION
      access_lists:
        standard:
          - name: AUTOMATION
            entries:
              - {sequence: 10, action: permit, host: 198.51.100.10}
"""
_ROUTING_FILE: Final = f"{_DATA}/data/routing.nac.yaml"
_CORE_ADDRESS: Final = "203.0.113.1"
_CORE_AS: Final = 64500
_ROUTING: Final = f"""iosxe:
  global:
    configuration:
      routing:
        bgp:
          as_number: 64501
          neighbors:
            - {{ip: {_CORE_ADDRESS}, remote_as: {_CORE_AS}}}
"""
_RESOLVED: Final = "clusters/campus/configs"
_VOICE_VLAN: Final = "            - {id: 20, name: voice}\n"
_FIRST_VLANS: Final = {"10": "users", "20": "voice"}
_ALL_VLANS: Final = {**_FIRST_VLANS, "30": "printers"}
_EDITED_SWITCH: Final = "access-b1"
_VLAN_NAMESPACE: Final = "http://cisco.com/ns/yang/Cisco-IOS-XE-vlan"
_ALLOWED_VLANS: Final = {"17.12": "vlan/vlans = 10-99", "17.15": "vlan-v2/vlan-choices/vlans = 10-99"}
"""Where each release has the VLANs of the uplink."""


class CampusScenario:
    """The steps of the campus demo. Iterating yields the title and the coroutine of each."""

    def __init__(self, demo: CampusDriver) -> None:
        self._demo = demo

    def __iter__(self) -> Iterator[Step]:
        yield "A network author resolves Network as Code data and pushes a signed commit", self.configure
        yield "One new line in the device group puts a VLAN on all three switches", self.add_vlan
        yield "A manual change is reported and reverted", self.repair_drift
        yield "A commit that cuts management access rolls back, and the other switches stay untouched", self.roll_back
        yield "The author reverts that commit", self.revert
        yield "Each switch gets a BGP session with the core", self.add_bgp
        yield "A wrong AS number drops that session: the first switch undoes it, and no other gets it", self.undo
        yield "The author reverts that commit too", self.revert
        yield "A commit would cut the phones off: it is held, reaches no switch, and is reverted", self.hold_outage
        yield "A commit by a person without the network role is rejected", self.reject_commit

    async def configure(self) -> None:
        self._demo.repository.copy(_DATA)
        self.resolve("--namespace", DEVICE_NAMESPACE, "--drift-policy", "revert")
        await self._demo.commit("Configure the access switches", author=NETWORK)
        await self.wait_until_in_sync()
        self._show_configs()
        self._require_vlans(_FIRST_VLANS)
        await self._require_trunks()

    async def add_vlan(self) -> None:
        self._edit(_ACCESS_FILE, _VOICE_VLAN, _VOICE_VLAN + "            - {id: 30, name: printers}\n")
        await self._demo.commit("Add VLAN 30 for printers", author=NETWORK)
        await self.wait_until_in_sync()
        self._require_vlans(_ALL_VLANS)

    async def repair_drift(self) -> None:
        demo = self._demo
        entry = f'<vlan-list xmlns="{_VLAN_NAMESPACE}"><id>30</id><name>temporary</name></vlan-list>'
        demo.switches[_EDITED_SWITCH].edit(f"<vlan>{entry}</vlan>")
        demo.show(f"{_EDITED_SWITCH}(config)# vlan 30\n{_EDITED_SWITCH}(config-vlan)# name temporary")
        demo.show("The worker checks each switch every five minutes; this triggers a check now.")
        demo.run_cli("reconcile", _EDITED_SWITCH, "-n", DEVICE_NAMESPACE)

        async def is_repaired() -> bool:
            history = get_objects((await demo.list_configs())[_EDITED_SWITCH], "status", "history")
            return (get_str(history[0], "trigger"), get_str(history[0], "result")) == ("Drift", "Applied")

        await demo.wait_until(f"{_EDITED_SWITCH} is repaired", is_repaired)
        await self._show_events("DriftDetected", "DriftRepaired")
        self._require_vlans(_ALL_VLANS)

    async def roll_back(self) -> None:
        self._demo.repository.write(_NETCONF_FILE, _NETCONF)
        self._demo.show(f"$ cat {_NETCONF_FILE}\n{_NETCONF}")
        self.resolve()
        await self.commit_and_require_halt("Allow NETCONF from the controller only", "ManagementPathLost")

    async def add_bgp(self) -> None:
        demo = self._demo
        for switch in demo.switches.values():
            switch.network = BgpPeer(_CORE_ADDRESS, _CORE_AS)
        demo.repository.write(_ROUTING_FILE, _ROUTING)
        demo.show(f"$ cat {_ROUTING_FILE}\n{_ROUTING}")
        self.resolve()
        await demo.commit("Peer with the core", author=NETWORK)
        await self.wait_until_in_sync()

    async def undo(self) -> None:
        demo = self._demo
        self._edit(_ROUTING_FILE, f"remote_as: {_CORE_AS}", "remote_as: 64050", "--checks", "undo")
        demo.show("A switch would wait out BGP's hold time of three minutes. `settleSeconds: 1` shortens that here.")
        for name in demo.switches:
            demo.repository.replace(f"{_RESOLVED}/{name}.yaml", {"mode: undo\n": "mode: undo\n    settleSeconds: 1\n"})
        await self.commit_and_require_halt("Correct the AS of the core", "NetworkDegraded")

    async def commit_and_require_halt(self, message: str, reason: str) -> None:
        """Commit the changes, and require that exactly one switch gets them and rolls them back for `reason`."""
        demo = self._demo
        before = self._read_running()
        self._forget_requests()
        await demo.commit(message, author=NETWORK)

        async def is_halted() -> bool:
            return sorted(map(summarize_config, (await demo.list_configs()).values())) == [
                "Halted",
                "Halted",
                "RolledBack",
            ]

        await demo.wait_until("the first switch has rolled back, and the commit is halted for the others", is_halted)
        self._show_configs()
        outcomes = {name: get_object(item, "status", "outcome") for name, item in (await demo.list_configs()).items()}
        ((name, outcome),) = (item for item in outcomes.items() if get_str(item[1], "result") == "RolledBack")
        demo.show(f"{name}: {get_str(outcome, 'reason')}: {get_str(outcome, 'message')}")
        require(get_str(outcome, "reason") == reason, f"{name} did not roll back with {reason}")
        edited = self._list_edited()
        require(len(edited) == 1, f"edit-config reached {len(edited)} switches, not one")
        require(self._read_running() == before, "a switch does not have its previous configuration")
        demo.show(f"only {edited[0]} received an edit; all three run their previous configuration")

    async def revert(self) -> None:
        self._demo.show("$ git revert -S HEAD && git push")
        self._demo.git.run_signed("revert", "--no-edit", "HEAD", author=NETWORK)
        await self._demo.push()
        await self.wait_until_in_sync()

    async def hold_outage(self) -> None:
        demo = self._demo
        self._forget_requests()
        self._edit(_ACCESS_FILE, _VOICE_VLAN, "", "--checks", "undo")
        commit = await demo.commit("Remove the unused VLAN 20", author=NETWORK)

        async def is_held() -> bool:
            return all(_is_held_for_outage(config, commit) for config in (await demo.list_configs()).values())

        await demo.wait_until("all three switches wait for a consent to the outage", is_held)
        self._show_configs()
        name, config = next(iter((await demo.list_configs()).items()))
        demo.show(f"{name}: {get_str(config, 'status', 'grant', 'message')}")

        await self.revert()
        require(not self._list_edited(), "a held commit reached a switch")
        self._require_vlans(_ALL_VLANS)
        demo.show("no switch received an edit")

    async def reject_commit(self) -> None:
        demo = self._demo
        accepted = self._demo.head()
        before = self._read_running()
        self._edit(_ACCESS_FILE, "name: printers", "name: servers")
        commit = await demo.commit("Use VLAN 30 for servers", author=PLATFORM)
        await demo.wait_until_rejected(commit, accepted=accepted)
        demo.kubectl("get", "gitsources", "-n", DEVICE_NAMESPACE)
        await demo.show_rejection()
        require(self._read_running() == before, "a rejected commit changed a switch")
        self._require_vlans(_ALL_VLANS)

    def _edit(self, file: str, old: str, new: str, *options: str) -> None:
        """Replace `old` with `new` in a data file, show the diff, and run `nac resolve` with `options`."""
        demo = self._demo
        demo.repository.replace(file, {old: new})
        demo.show_diff(file, context=1)
        self.resolve(*options)

    def resolve(self, *options: str) -> None:
        self._demo.run_cli("nac", "resolve", _DATA, "--write", _RESOLVED, *options, with_cluster=False)

    async def wait_until_in_sync(self) -> None:
        demo = self._demo

        async def is_in_sync() -> bool:
            configs = (await demo.list_configs()).values()
            return len(configs) == len(demo.switches) and all(
                summarize_config(config) == "InSync" for config in configs
            )

        await demo.wait_until_applied(f"{demo.head()[:12]} is accepted")
        await demo.wait_until("all three switches are in sync", is_in_sync)

    def _show_configs(self) -> None:
        self._demo.kubectl("get", "iosxeconfigs", "-n", DEVICE_NAMESPACE)

    async def _show_events(self, *reasons: str) -> None:
        """Wait for an Event of each reason, and show it."""
        demo = self._demo
        events: dict[str, JsonObject] = {}

        async def are_recorded() -> bool:
            listed = await demo.client.list_all(f"/api/v1/namespaces/{DEVICE_NAMESPACE}/events")
            events.update({get_str(event, "reason"): event for event in listed.items})
            return all(reason in events for reason in reasons)

        await demo.wait_until("the worker reports:", are_recorded)
        for reason in reasons:
            event = events[reason]
            demo.show(f"  {reason} {get_str(event, 'involvedObject', 'name')}: {get_str(event, 'message')}")

    def _require_vlans(self, expected: Mapping[str, str]) -> None:
        for name, switch in self._demo.switches.items():
            vlans = _read_vlans(switch)
            self._demo.show(f"{name} has VLANs {', '.join(f'{number} ({label})' for number, label in vlans.items())}")
            require(vlans == expected, f"{name} does not have the declared VLANs")

    async def _require_trunks(self) -> None:
        demo = self._demo
        configs = await self._demo.list_configs()
        demo.show("The VLANs of the uplink are declared once. Each switch has them in the YANG model of its release:")
        for name, switch in demo.switches.items():
            release = get_str(configs[name], "status", "deviceRelease")
            allowed = _read_allowed_vlans(switch)
            demo.show(f"{name} runs {release} and has trunk/allowed/{allowed}")
            require(allowed == _ALLOWED_VLANS.get(release), f"{name} does not have the trunk of its release")

    def _forget_requests(self) -> None:
        for switch in self._demo.switches.values():
            switch.requests.clear()

    def _list_edited(self) -> list[str]:
        """Return the switches that have received an edit since `_forget_requests`."""
        return [name for name, switch in self._demo.switches.items() if "edit-config" in list(switch.requests)]

    def _read_running(self) -> dict[str, bytes]:
        return {name: etree.tostring(_read_native(switch)) for name, switch in self._demo.switches.items()}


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


def _is_held_for_outage(config: JsonObject, commit: str) -> bool:
    """Return True if the manager holds an IOSXEConfig for an outage of this commit, and the worker reports that."""
    status = get_object(config, "status")
    is_waiting = get_str(get_condition(status, "Ready") or {}, "reason") == GrantReason.CONSENT_REQUIRED
    return is_waiting and commit in get_list(status, "grant", "outageCommits")


def _read_native(switch: SimulatedSwitch) -> etree._Element:
    native = switch.read()
    assert native is not None
    return native


def _read_allowed_vlans(switch: SimulatedSwitch) -> str:
    """Return the leaves below the uplink's `trunk/allowed`, as `path = value`."""
    allowed = _read_native(switch).iterfind(".//{*}switchport-config//{*}trunk/{*}allowed")
    return ", ".join(leaf for element in allowed for leaf in _list_leaves(element))


def _list_leaves(parent: etree._Element) -> Iterator[str]:
    for child in parent:
        name = etree.QName(child).localname
        yield from (f"{name}/{leaf}" for leaf in _list_leaves(child)) if len(child) else (f"{name} = {child.text}",)


def _read_vlans(switch: SimulatedSwitch) -> dict[str, str]:
    entries = _read_native(switch).iterfind("{*}vlan/{*}vlan-list")
    return {entry.findtext("{*}id") or "": entry.findtext("{*}name") or "" for entry in entries}
