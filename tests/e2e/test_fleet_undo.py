"""A commit that two switches take and that breaks the third: all go back, and its revert is merged from a real Gitea."""

import pytest
from lxml import etree

from gitops_ctl.lab.demo.campus.environment import start_campus
from gitops_ctl.lab.demo.environment import create_environment
from gitops_ctl.lab.demo.forge import ForgeDriver
from gitops_ctl.lab.demo.repository import NETWORK
from gitops_ctl.lab.simulators.iosxe.network import BgpPeer
from tests.support.cluster.campus_steps import CampusSteps

pytestmark = [pytest.mark.e2e, pytest.mark.ci, pytest.mark.timeout(600)]

PEER = "203.0.113.1"


class LastPeer(BgpPeer):
    """The core accepts either AS from two switches, and only the old one from whichever is changed last."""

    changed: list[LastPeer]

    def configure(self, native):
        super().configure(native)
        if self._neighbor and self._neighbor["remote-as"] != "64500" and not any(peer is self for peer in self.changed):
            self.changed.append(self)
        if self._neighbor and any(peer is self for peer in self.changed[:2]):
            self.as_number = int(self._neighbor["remote-as"])


async def test_the_switches_go_back_in_reverse_order_and_the_merged_revert_writes_nothing(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path))
    async with create_environment("undo", write_line=print) as env:
        demo = await start_campus(env, has_forge=True)
        scenario, forge = CampusSteps(demo), ForgeDriver(env, demo.cluster, demo.repository)
        await scenario.configure()
        await scenario.add_bgp()
        changed, before = [], {name: etree.tostring(switch.read()) for name, switch in demo.switches.items()}
        for switch in demo.switches.values():
            switch.network = LastPeer(PEER, 64500)
            switch.network.changed = changed

        demo.repository.replace("network/data/routing.nac.yaml", {"remote_as: 64500": "remote_as: 64050"})
        scenario.resolve("--checks", "undo-fleet", "--outages", "report")  # so that the mistake reaches the switches
        for name in demo.switches:
            checks = {"mode: undo-fleet\n": "mode: undo-fleet\n    settleSeconds: 1\n"}
            demo.repository.replace(f"clusters/campus/configs/{name}.yaml", checks)
        commit = await demo.commit("Correct the AS of the core", author=NETWORK)

        async def list_undone():
            statuses = [config["status"] for config in (await demo.list_configs()).values()]
            return [status for status in statuses if status.get("undo", {}).get("result") == "Undone"]

        async def are_undone():
            return len(await list_undone()) == 2

        await demo.wait_until("two switches have gone back", are_undone)
        first, second = sorted(await list_undone(), key=lambda status: status["history"][1]["at"])
        assert second["undo"]["at"] <= first["undo"]["at"]
        for source in ("running", "startup"):
            assert {
                name: etree.tostring(switch.read(source=source)) for name, switch in demo.switches.items()
            } == before

        purpose = f"revert/{commit[:12]}"
        pull = await demo.repository.get_pull_request(await forge.wait_for_pull_request(purpose))
        assert f"BGP {PEER}: Established, now Idle" in pull["body"]
        for switch in demo.switches.values():
            switch.requests.clear()
        await forge.merge(purpose, author=NETWORK)
        await scenario.wait_until_in_sync()
        assert demo.git.run("diff", f"{commit}~", "HEAD") == ""
        assert not any("edit-config" in list(switch.requests) for switch in demo.switches.values())

        async def is_withdrawn():
            (proposal,) = await forge.list_proposals()
            return "revert" not in proposal["spec"] and proposal["status"]["phase"] == "Merged"

        await demo.wait_until("the Proposal has ended", is_withdrawn)
