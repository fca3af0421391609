"""A seeded story of commits on a campus with windows, pauses, holds, failures and budgets.

Each step has what `commit` forecast, and is yielded once the controller has done all that it can. A test then asks
whichever views it wants to compare.
"""

import random
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass

import pytest
import yaml

from gitops_ctl.devices.config import reconciler
from gitops_ctl.devices.config.grant_reasons import SLOT_REASONS
from gitops_ctl.workflows.changes import preview
from gitops_ctl.workflows.changes.forecast import WaveForecast
from tests.support.devices.campus.guarded_site import ADD, CUT, GuardedSite

NAMES = ("core", "dist-1", "access-1", "access-2", "access-3")
_LEAP_DAY = [{"kind": "Allow", "schedule": "0 3 29 2 *", "duration": "1m"}]
_SETTLE_S = 200
_NEXT_COMPARISON_S = 330


@dataclass(frozen=True)
class StoryStep:
    """One commit, after the controller has done all that it can.

    Attributes:
        event: what the commit meets or does.
        text: what `commit` printed.
        rounds: for each decision of the manager since the commit, the reasons of that commit's grants by device.
    """

    event: str
    commit: str
    text: str
    forecast: WaveForecast | None
    rounds: list[dict[str, str]]

    def list_slots(self) -> list[set[str]]:
        """Return the devices that were allowed to write at the same time."""
        slots = ({name for name, reason in grants.items() if reason in SLOT_REASONS} for grants in self.rounds)
        return list(filter(None, slots))


class WaitsStory:
    """Drives a site with the real commands. The seed picks the order of the events, their switches and the budgets."""

    def __init__(self, site: GuardedSite, seed: int, monkeypatch: pytest.MonkeyPatch) -> None:
        self.site = site
        self._random = random.Random(seed)
        self._forecast = None
        self._plans = []
        self._servers = 0
        forecast_waves = preview.forecast_waves
        plan_grants = reconciler.plan_grants

        def record_forecast(*arguments):
            self._forecast = forecast_waves(*arguments)
            return self._forecast

        def record_grants(fleet):
            changed = plan_grants(fleet)
            self._plans.append({config.key.name: changed.get(config.key, config.grant) for config in fleet.configs})
            return changed

        monkeypatch.setattr(preview, "forecast_waves", record_forecast)
        monkeypatch.setattr(reconciler, "plan_grants", record_grants)

    def __iter__(self) -> Iterator[StoryStep]:
        """Each obstacle begins before the one before it has ended, so that they also meet."""
        obstacles = [self._pause, self._close_window, self._cut_camera_off, self._switch_off]
        self._random.shuffle(obstacles)
        yield from self._change_budget()

        earlier = iter(())
        for obstacle in obstacles:
            steps = obstacle()
            yield next(steps)
            yield from earlier
            earlier = steps
        yield from earlier
        yield from self._resume_outside_window()
        yield from self._fail()

    def _change_budget(self) -> Iterator[StoryStep]:
        self._edit_sync(devicesAtOnce=self._random.choice((1, 2, 3)))
        yield self._commit("budget", *NAMES)

    def _pause(self) -> Iterator[StoryStep]:
        name = self._random.choice(NAMES)
        self.site.run("pause", name)
        yield self._commit("pause", name, *self._pick())
        self.site.run("resume", name, "--yes")
        self.site.system.wait(_SETTLE_S)

    def _close_window(self) -> Iterator[StoryStep]:
        self._edit_sync(windows=_LEAP_DAY)
        yield self._commit("window", *self._pick())
        self._edit_sync(windows=[])
        yield self._commit("window opens", *self._pick())

    def _cut_camera_off(self) -> Iterator[StoryStep]:
        self.site.edit("dist-1", CUT)
        yield self._commit("hold", *self._pick())
        yield self._commit("behind a hold", "dist-1", *self._pick())
        self.site.edit("dist-1", f"int gi1/0/3; {ADD}")
        yield self._commit("hold ends", *self._pick())

    def _switch_off(self) -> Iterator[StoryStep]:
        name = self._random.choice(("access-1", "access-3"))
        switch = self.site.system.network.switches[name]
        switch.set_power(is_on=False)
        self.site.system.wait(_NEXT_COMPARISON_S)
        yield self._commit("off", name, *self._pick())
        switch.set_power(is_on=True)
        self.site.system.wait(_NEXT_COMPARISON_S + _SETTLE_S)

    def _resume_outside_window(self) -> Iterator[StoryStep]:
        """A commit waits for a pause alone, and then for a window alone. In a seed's order, either may stay hidden."""
        self.site.run("pause", "core")
        yield self._commit("pause", "core")
        self._edit_sync(windows=_LEAP_DAY)
        step = self._commit("window", "access-1")
        self.site.run("resume", "core", "--yes")
        self.site.system.wait(_SETTLE_S)
        yield step
        self._edit_sync(windows=[])
        yield self._commit("window opens", "access-1")

    def _fail(self) -> Iterator[StoryStep]:
        """A switch that loses its uplink rolls back. A pause keeps another switch for the halt."""
        self.site.run("pause", "access-3")
        self.site.edit("access-2", "int gi1/0/1; shutdown")
        yield self._commit("failure", "access-3", options=["--allow-outage"])
        self.site.run("resume", "access-3", "--yes")

        file = "clusters/network/configs/access-3.yaml"
        self.site.run("consent", "outside-window", file, "--name", "access-3", code=2)
        yield self._commit("wrong consent")
        digest = self.site.read_statuses()["access-3"]["grant"]["halt"]["digest"]
        self.site.run("consent", "halted-change", digest, file, "--name", "access-3", code=2)
        yield self._commit("right consent")

    def _pick(self) -> list[str]:
        return self._random.sample(NAMES, 2)

    def _edit_sync(self, **settings) -> None:
        file = self.site.system.checkout / "clusters/network/sync.yaml"
        documents = list(yaml.safe_load_all(file.read_text()))
        next(item for item in documents if item["kind"] == "Sync")["spec"].update(settings)
        file.write_text(yaml.safe_dump_all(documents, sort_keys=False))

    def _commit(self, event: str, *names: str, options=()) -> StoryStep:
        """Commit the edits so far, and a new NTP server for each of `names`."""
        self._servers += 1
        for name in sorted(set(names)):
            self.site.edit(name, f"ntp server 198.19.0.{self._servers}")
        self._plans.clear()
        text = self.site.run("commit", "--yes", *options)
        self.site.system.wait(_SETTLE_S)

        commit = subprocess.check_output(["git", "rev-parse", "HEAD"], cwd=self.site.system.checkout, text=True).strip()
        rounds = [
            {name: grant.reason for name, grant in grants.items() if grant and grant.commit == commit}
            for grants in self._plans
        ]
        return StoryStep(event, commit, text, self._forecast, rounds)
