"""Steps on the system of `gitops-ctl demo`, made with `nac resolve` and plain Git. They check their own results."""

from collections.abc import Iterator, Mapping
from typing import Final

from lxml import etree

from gitops_ctl.core.json_value import get_object, get_str
from gitops_ctl.lab.demo.campus.environment import CampusDriver, read_native, read_vlans
from gitops_ctl.lab.demo.campus.scenario import summarize_config, wait_until_in_sync
from gitops_ctl.lab.demo.driver import require
from gitops_ctl.lab.demo.repository import DEVICE_NAMESPACE, NETWORK
from gitops_ctl.lab.simulators.iosxe.network import BgpPeer
from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch

_DATA: Final = "network"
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
_FIRST_VLANS: Final = {"10": "users", "20": "voice"}
_ALLOWED_VLANS: Final = {"17.12": "vlan/vlans = 10-99", "17.15": "vlan-v2/vlan-choices/vlans = 10-99"}
"""Where each release has the VLANs of the uplink."""


class CampusSteps:
    def __init__(self, demo: CampusDriver) -> None:
        self._demo = demo

    async def configure(self) -> None:
        self._demo.repository.copy(_DATA)
        self.resolve("--namespace", DEVICE_NAMESPACE, "--drift-policy", "revert", "--checks", "report")
        await self._demo.commit("Configure the access switches", author=NETWORK)
        await self.wait_until_in_sync()
        self._show_configs()
        self._require_vlans(_FIRST_VLANS)
        await self._require_trunks()

    async def add_bgp(self) -> None:
        demo = self._demo
        for switch in demo.switches.values():
            switch.network = BgpPeer(_CORE_ADDRESS, _CORE_AS)
        demo.repository.write(_ROUTING_FILE, _ROUTING)
        demo.show(f"$ cat {_ROUTING_FILE}\n{_ROUTING}")
        self.resolve()
        await demo.commit("Peer with the core", author=NETWORK)
        await self.wait_until_in_sync()

    async def commit_and_require_halt(self, message: str, reason: str) -> None:
        """Commit the changes, and require that exactly one switch gets them and rolls them back for `reason`."""
        demo = self._demo
        before = demo.read_running()
        demo.forget_requests()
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
        edited = demo.list_edited()
        require(len(edited) == 1, f"edit-config reached {len(edited)} switches, not one")
        require(demo.read_running() == before, "a switch does not have its previous configuration")
        demo.show(f"only {edited[0]} received an edit; all three run their previous configuration")

    async def revert(self) -> None:
        self._demo.show("$ git revert -S HEAD && git push")
        self._demo.git.run_signed("revert", "--no-edit", "HEAD", author=NETWORK)
        await self._demo.push()
        await self.wait_until_in_sync()

    def resolve(self, *options: str) -> None:
        self._demo.run_cli("nac", "resolve", _DATA, "--write", _RESOLVED, *options, with_cluster=False)

    async def wait_until_in_sync(self) -> None:
        await wait_until_in_sync(self._demo)

    def _show_configs(self) -> None:
        self._demo.kubectl("get", "iosxeconfigs", "-n", DEVICE_NAMESPACE)

    def _require_vlans(self, expected: Mapping[str, str]) -> None:
        for name, switch in self._demo.switches.items():
            vlans = read_vlans(switch)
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


def _read_allowed_vlans(switch: SimulatedSwitch) -> str:
    """Return the leaves below the uplink's `trunk/allowed`, as `path = value`."""
    allowed = read_native(switch).iterfind(".//{*}switchport-config//{*}trunk/{*}allowed")
    return ", ".join(leaf for element in allowed for leaf in _list_leaves(element))


def _list_leaves(parent: etree._Element) -> Iterator[str]:
    for child in parent:
        name = etree.QName(child).localname
        yield from (f"{name}/{leaf}" for leaf in _list_leaves(child)) if len(child) else (f"{name} = {child.text}",)
