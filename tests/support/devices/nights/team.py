"""A team that upgrades a campus. After the command that starts an upgrade, it types only what the product prints."""

import random
import re
import shlex
from datetime import timedelta
from pathlib import Path

import yaml

from gitops_ctl.lab.simulators.gnoi.package import write_image
from tests.support.devices.nights.network import NEW, OLD, RELOAD_S
from tests.support.devices.nights.system import NightsSystem

_VERSIONS = {OLD: "17.15.01.0.1.1", NEW: "17.15.04.0.400.1750000000"}
_STEP_S = 180
_STILL = ("Scheduled", "Halted", "Succeeded", "CanariesPassed")
_YES = "y\n" * 5


class NightsTeam:
    """Types the commands, and brings the seeded troubles about.

    Attributes:
        dead: the switch that dies in its reload.
        off: the two switches that are off.
        in_service: those that are to be upgraded.
        vlans: the VLAN that a configuration change has given to each switch.
    """

    def __init__(self, system: NightsSystem, home: Path, seed: int) -> None:
        self.system = system
        self.campus = system.campus
        self._draw = random.Random(seed)
        self._images = {
            name: write_image(home, full, platform="C9", filler=256).path for name, full in _VERSIONS.items()
        }
        self._request: tuple[str, ...] = ()

        leaves = self.campus.list_leaves()
        self._draw.shuffle(leaves)
        leaves.sort(key=lambda name: name in self.campus.scripted)
        self.dead = leaves[0]
        self.off = leaves[-2:]
        self.in_service = [name for name in self.campus.cables if name not in self.off]
        self.vlans = {self.dead: 99}

    def onboard(self) -> None:
        """Take the campus over, and turn two switches off."""
        listed = [f"{name}={self.campus.addresses[name]}" for name in self.campus.switches]
        self.run("onboard", *listed, "--username", "automation", "--yes")
        self._declare_scripted_switches()
        self._write_vlans()
        self.run("commit", "--enforce", "--yes", "-m", "Enforce")
        self.system.wait(120)  # the first read of the cabling

        for name in self.off:
            self.campus.get_switch(name).set_power(is_on=False)

    def _declare_scripted_switches(self) -> None:
        """Give each the inventory file of an onboarded switch, with its own name, address, model and serial number."""
        inventory = self.system.checkout / "clusters/network/inventory"
        example = next(name for name in self.campus.switches if name != self.dead)
        device = yaml.safe_load((inventory / f"{example}.yaml").read_text())
        for name, switch in self.campus.scripted.items():
            device["metadata"]["name"] = name
            device["metadata"]["annotations"]["config.cisco.vk/model"] = self.campus.get_model(name)
            device["metadata"]["labels"] = {"topology.cisco.vk/managed": "true"}
            device["spec"] |= {"address": self.campus.addresses[name], "physicalIdentity": switch.serial}
            (inventory / f"{name}.yaml").write_text(yaml.safe_dump(device))

    def request(self, version: str, *options: str) -> str:
        """Type the command that starts an upgrade."""
        self._request = ("upgrade", str(self._images[version]), *options)
        return self.run(*self._request)

    def follow_advice(self, beginning: str = "upgrade", *, text: str = "") -> str:
        """Type the first command with this beginning that is printed in `text`, or else by `gitops-ctl upgrade`."""
        command = re.findall(f"`gitops-ctl ({beginning}[^`]*)`", text or self.run("upgrade"))[0]
        return self.run(*(self._request if command == "upgrade IMAGE" else shlex.split(command)))

    def replace_dead_switch(self) -> None:
        self.campus.put_spare(self.dead)
        self.follow_advice("follow", text=self.follow_advice("device replace"))

    def retire_dead_switch(self) -> None:
        self.follow_advice("device retire")
        self.in_service.remove(self.dead)
        del self.vlans[self.dead]

    def change_configuration(self) -> None:
        """Commit a new VLAN for two switches."""
        candidates = [name for name in self.campus.switches if name not in (*self.off, self.dead)]
        self.vlans |= dict.fromkeys(self._draw.sample(candidates, 2), 100 + self._draw.randrange(800))
        self._write_vlans()
        self.run("commit", "--yes", "-m", "Add a VLAN")

    def _write_vlans(self) -> None:
        devices = [
            {"name": name, "configuration": {"vlan": {"vlans": [{"id": vlan, "name": "new"}]}}}
            for name, vlan in self.vlans.items()
        ]
        (self.system.checkout / "data/vlans.nac.yaml").write_text(yaml.safe_dump({"iosxe": {"devices": devices}}))
        self.system.git("add", ".")

    def list_behind(self, version: str) -> list[str]:
        """Return the switches in service that have not committed this version."""
        return [name for name in self.in_service if self.campus.get_version(name) != version]

    def list_missing_vlans(self) -> list[str]:
        has = {name: self.campus.switches[name].peek_running()["native"].get("vlan", {}) for name in self.vlans}
        return [name for name, vlan in self.vlans.items() if (str(vlan),) not in has[name].get("vlan-list", {})]

    def skip_to(self, hour: int, minute: int = 0) -> None:
        now = self.system.now
        time = now.replace(hour=hour, minute=minute, second=0, microsecond=0)
        self.system.skip_to(time if time > now else time + timedelta(days=1))

    def begin_day(self) -> None:
        self.skip_to(9)
        self.system.wait(_STEP_S)  # the server catches up with the skipped hours

    def spend_night(self, *, restarts: bool = False) -> str:
        """Let the reloads run, with a configuration change among them. Return how the upgrade stands afterwards."""
        self.skip_to(21, 57)
        self.system.wait(_STEP_S + self._draw.uniform(60, RELOAD_S))
        self.change_configuration()
        if restarts:
            self.system.wait(self._draw.uniform(0, RELOAD_S))
            self.system.restart(after_s=120)
        return self.wait_until_still()

    def wait_until_still(self) -> str:
        """Wait until the newest upgrade needs a person or its night, and no switch reloads. Return its standing."""
        for _ in range(9 * 3600 // _STEP_S):
            self.system.wait(_STEP_S)
            standing = self.system.read_standing()
            starts = (time for time, _ in self.campus.reloads)
            is_reloading = any((self.system.now - time).total_seconds() < RELOAD_S + 2 * _STEP_S for time in starts)
            if standing in ("Succeeded", "CanariesPassed") or (standing in _STILL and not is_reloading):
                return standing
        raise AssertionError(self.run("upgrade"))

    def run(self, *arguments: str) -> str:
        done = self.system.run(*arguments, typed=_YES)
        assert done.code == 0, done.text
        return done.text
