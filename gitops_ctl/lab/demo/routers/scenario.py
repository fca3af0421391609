"""The steps of `gitops-ctl demo routers`: a BGP session is added, and a commit that breaks it is held and undone."""

from collections.abc import Iterator
from typing import Final

from lxml import etree

from gitops_ctl.cli.prepare_change import EXIT_CHANGED
from gitops_ctl.core.json_value import get_object, get_str
from gitops_ctl.devices.config.grant_reasons import GrantReason
from gitops_ctl.lab.demo.campus.scenario import summarize_config
from gitops_ctl.lab.demo.driver import require
from gitops_ctl.lab.demo.repository import APPROVER, DEVICE_NAMESPACE, NETWORK
from gitops_ctl.lab.demo.routers.environment import ROUTER, SWITCH, RoutersDriver
from gitops_ctl.lab.demo.runner import Step

_RESOLVED: Final = "clusters/campus/configs"
_BGP_FILE: Final = "network/data/bgp.nac.yaml"
_LINK: Final = f"""iosxe:
  devices:
    - name: {SWITCH}
      configuration:
        interfaces:
          ethernets:
            - type: GigabitEthernet
              id: 1/0/1
              shutdown: false
              switchport: {{enable: false}}
              ipv4: {{address: 198.51.100.1, address_mask: 255.255.255.252}}
iosxr:
  devices:
    - name: {ROUTER}
      configuration:
        interfaces:
          ethernets:
            - type: GigabitEthernet
              id: 0/0/0/0
              shutdown: false
              ipv4: {{address: 198.51.100.2, mask: 255.255.255.252}}
"""
_BGP: Final = f"""iosxe:
  devices:
    - name: {SWITCH}
      configuration:
        routing:
          bgp:
            as_number: 64501
            neighbors:
              - {{ip: 198.51.100.2, remote_as: 64500}}
iosxr:
  devices:
    - name: {ROUTER}
      configuration:
        routing:
          bgp:
            - as_number: 64500
              address_family:
                ipv4_unicast: {{}}
              neighbors:
                - address: 198.51.100.1
                  remote_as: 64501
                  address_family:
                    - name: ipv4-unicast
"""


class RoutersScenario:
    """The steps of the demo with a switch and a router. Iterating yields the title and the coroutine of each."""

    def __init__(self, demo: RoutersDriver) -> None:
        self._demo = demo

    def __iter__(self) -> Iterator[Step]:
        yield "One signed commit gives the link its addresses, on the switch and on the router", self.add_link
        yield "One signed commit adds a BGP session between them, as one group", self.add_session
        yield "A new AS number has a typing error at one end: the commit is held", self.hold
        yield "The approver expects only a short reset, and consents: both devices undo the commit", self.undo
        yield "The author reverts the change", self.revert

    async def add_link(self) -> None:
        self._write("network/data/link.nac.yaml", _LINK)
        self._resolve("--namespace", DEVICE_NAMESPACE, "--drift-policy", "revert", "--checks", "report")
        await self._demo.commit("Address the link to the edge", author=NETWORK)
        await self._wait_until("InSync", "both devices are in sync")

    async def add_session(self) -> None:
        self._write(_BGP_FILE, _BGP)
        self._resolve("--checks", "undo", "--group", f"{SWITCH},{ROUTER}")
        self._demo.show(
            "A check would wait out BGP's hold time of three minutes. `settleSeconds: 1` shortens that here."
        )
        self._demo.show("`expect` makes each device keep the change only if its session is up.")
        for name, peer in ((SWITCH, "198.51.100.2"), (ROUTER, "198.51.100.1")):
            checks = f"mode: undo\n    settleSeconds: 1\n    expect:\n    - type: BGP\n      name: {peer}\n"
            self._demo.repository.replace(f"{_RESOLVED}/{name}.yaml", {"mode: undo\n": checks})
        await self._demo.commit("Peer with the edge", author=NETWORK)
        await self._wait_until("InSync", "both devices are in sync")
        self._require_session()

    async def hold(self) -> None:
        demo = self._demo
        before = self._read_running()
        changes = {"as_number: 64501": "as_number: 64510", "remote_as: 64501": "remote_as: 64511"}
        demo.repository.replace(_BGP_FILE, changes)
        demo.show_diff(_BGP_FILE, context=1)
        self._resolve("--group", f"{SWITCH},{ROUTER}")
        await demo.commit("Move the core to AS 64510", author=NETWORK)

        async def is_held() -> bool:
            switch = (await demo.list_configs())[SWITCH]
            return get_str(switch, "status", "grant", "reason") == GrantReason.CONSENT_REQUIRED

        await demo.wait_until("the switch waits for a consent, and the router for the switch", is_held)
        demo.kubectl("get", "iosxeconfigs,iosxrconfigs", "-n", DEVICE_NAMESPACE)
        require(self._read_running() == before, "a device was written without a consent")

    async def undo(self) -> None:
        demo = self._demo
        before = self._read_running()
        demo.git.configure_author(APPROVER)
        demo.run_cli("consent", "waiting", "--only", "outage", code=EXIT_CHANGED)
        await demo.commit("Consent to the reset of the session", author=APPROVER)
        await self._wait_until("RolledBack", "both devices have rolled back")
        outcomes = {name: get_object(config, "status") for name, config in (await demo.list_configs()).items()}
        reasons = {name: get_str(status, "outcome", "reason") for name, status in outcomes.items()}
        for name, status in outcomes.items():
            demo.show(f"{name}: {reasons[name]}: {get_str(status, 'outcome', 'message')}")
        require("NetworkDegraded" in reasons.values(), "no device noticed that the session was lost")
        require(self._read_running() == before, "a device does not have its previous configuration")
        demo.show("both run their previous configuration")
        self._require_session()

    async def revert(self) -> None:
        self._demo.show("$ git revert -S HEAD~1 && git push")
        self._demo.git.run_signed("revert", "--no-edit", "HEAD~1", author=NETWORK)
        await self._demo.push()
        await self._wait_until("InSync", "both devices are in sync")
        self._require_session()

    def _write(self, file: str, text: str) -> None:
        self._demo.repository.write(file, text)
        self._demo.show(f"$ cat {file}\n{text}")

    def _resolve(self, *options: str) -> None:
        self._demo.run_cli("nac", "resolve", "network", "--write", _RESOLVED, *options, with_cluster=False)

    async def _wait_until(self, state: str, description: str) -> None:
        demo = self._demo

        async def has_state() -> bool:
            return list(map(summarize_config, (await demo.list_configs()).values())) == [state, state]

        if state == "InSync":
            await demo.wait_until_applied(f"{demo.head()[:12]} is accepted")
        await demo.wait_until(description, has_state)
        demo.kubectl("get", "iosxeconfigs,iosxrconfigs", "-n", DEVICE_NAMESPACE)

    def _require_session(self) -> None:
        for device in self._demo.devices:
            sessions = {peer["id"]: peer["state"] for peer in device.observe()["bgp"]}
            self._demo.show(f"{device.name}: BGP {', '.join(f'{peer} is {state}' for peer, state in sessions.items())}")
            require(list(sessions.values()) == ["established"], f"{device.name} has no BGP session")

    def _read_running(self) -> list[bytes]:
        trees = (device.read() for device in self._demo.devices)
        return [etree.tostring(tree) for tree in trees if tree is not None]
