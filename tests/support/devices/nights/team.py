"""A team that upgrades a campus. After its first command, it types only those that the product prints."""

import random
import re
import shlex
from datetime import timedelta
from pathlib import Path

from gitops_ctl.lab.simulators.gnoi.package import write_image
from tests.support.devices.campus.system import CommandResult
from tests.support.devices.nights.network import RELOAD_S
from tests.support.devices.nights.system import NightsSystem

OLD, NEW = "17.15.01", "17.15.04"
NIGHT = ("--at", "22:00", "--until", "04:00", "--repeat", "--soak", "1m")
_VERSIONS = {OLD: "17.15.01.0.1.1", NEW: "17.15.04.0.400.1750000000"}
_STEP_S = 180
_STILL = ("Scheduled", "Halted", "Succeeded", "CanariesPassed", "Blocked")
_YES = "y\n" * 5


class NightsTeam:
    """Types the commands, and brings the seeded troubles about.

    Attributes:
        off: the switches that are off from the start.
        dead: the switch that dies in its reload.
        vlans: the VLAN that a configuration change has given to each switch.
    """

    def __init__(self, system: NightsSystem, home: Path, seed: int) -> None:
        self.system = system
        self.campus = system.campus
        self.vlans: dict[str, int] = {}
        self._draw = random.Random(seed)
        self._images = {
            name: write_image(home, full, platform="C9", filler=256).path for name, full in _VERSIONS.items()
        }
        self._request: tuple[str, ...] = ()

        *self.off, self.dead = self.campus.draw_leaves(self._draw, 3)
        self.alive = [name for name in self.campus.switches if name not in (*self.off, self.dead)]

    def onboard(self) -> None:
        listed = [f"{name}={address}" for name, address in self.campus.addresses.items()]
        self._run("onboard", *listed, "--username", "automation", "--yes")
        self._run("commit", "--enforce", "--yes", "-m", "Enforce")
        self.system.wait(120)  # the first read of the cabling

    def request(self, version: str, *options: str) -> CommandResult:
        """Type the command that starts an upgrade."""
        self._request = ("upgrade", str(self._images[version]), *options)
        return self._run(*self._request)

    def change_configuration(self) -> None:
        """Commit a new VLAN for a few switches, and see it arrive."""
        self.vlans |= dict.fromkeys(self._draw.sample(self.alive, 2), 100 + self._draw.randrange(800))
        entries = (
            f"    - {{name: {name}, configuration: {{vlan: {{vlans: [{{id: {vlan}, name: new}}]}}}}}}\n"
            for name, vlan in self.vlans.items()
        )
        (self.system.checkout / "data/vlans.nac.yaml").write_text(f"iosxe:\n  devices:\n{''.join(entries)}")
        self.system.git("add", "data")
        self._run("commit", "--yes", "-m", "Add a VLAN")

    def list_behind(self, version: str) -> list[str]:
        """Return the switches that are alive, and have not committed this version."""
        return [name for name in self.alive if self.campus.get_version(name) != version]

    def list_missing_vlans(self) -> list[str]:
        has = {name: self.campus.switches[name].peek_running()["native"].get("vlan", {}) for name in self.vlans}
        return [name for name, vlan in self.vlans.items() if (str(vlan),) not in has[name].get("vlan-list", {})]

    def skip_to(self, hour: int, minute: int = 0) -> None:
        now = self.system.now
        time = now.replace(hour=hour, minute=minute, second=0, microsecond=0)
        self.system.skip_to(time if time > now else time + timedelta(days=1))

    def spend_night(self, *, restarts: bool = False) -> str:
        """Let the reloads run, with a configuration change among them. Return how the upgrade stands afterwards."""
        self.skip_to(21, 57)
        self.system.wait(_STEP_S + self._draw.uniform(60, RELOAD_S))
        self.change_configuration()
        if restarts:
            self.system.wait(self._draw.uniform(RELOAD_S, 2 * RELOAD_S))
            self.system.restart(after_s=120)
        return self.wait_until_still()

    def wait_until_still(self) -> str:
        """Wait until the newest upgrade needs a person or its night, and no switch reloads. Return its standing."""
        for _ in range(3 * 3600 // _STEP_S):
            self.system.wait(_STEP_S)
            standing = self.system.read_standing()
            is_reloading = self.campus.reloads and self.system.now - self.campus.reloads[-1][0] < timedelta(
                seconds=2 * RELOAD_S
            )
            if standing in _STILL and not is_reloading:
                return standing
        raise AssertionError(self.system.run("upgrade").text)

    def follow_advice(self) -> None:
        """Type the first command that `upgrade` prints as the next step."""
        step = re.findall(r"`gitops-ctl (upgrade[^`]+)`", self._run("upgrade").text)[0]
        self._run(*(self._request if step == "upgrade IMAGE" else shlex.split(step)))

    def _run(self, *arguments: str) -> CommandResult:
        done = self.system.run(*arguments, typed=_YES)
        assert done.code == 0, done.text
        return done
