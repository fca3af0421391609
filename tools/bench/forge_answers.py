"""How long a person waits for the controller at a real Gitea, beside another installation of gitops-ctl.

Usage: `python -m tools.bench.forge_answers OTHER/.venv/bin [--rounds 10]`

Each side has its own system, simulated switch and project, with review on, the defaults of `forge connect` and no
webhook. In each round, both change one port at the same time:

1. Push a branch and open its pull request, until the comment names its head.
2. Approve it, until the check is green.
3. Merge it, until the switch gets an `edit-config`.

Before each step, both wait for a share of the longest interval at which either polls for it. The shares are spread
evenly over the rounds, so that no side always acts just before or after a poll.
"""

import argparse
import os
import re
import sys
import tempfile
import time
from collections import deque
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager, redirect_stdout
from itertools import repeat
from pathlib import Path
from typing import Any

from gitops_ctl.cli.nac.device_access import PASSWORD_VARIABLE
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from tests.support.cluster.site import open_empty_site
from tests.support.devices.access.known_hosts import trust_server
from tests.support.git.forge.gitea import GiteaHandle, run_gitea
from tests.support.git.forge.pull_team import PullTeam, wait_for
from tools.bench.figures import Figure, Report, Target, log, table
from tools.bench.onboarding import build_switch

_DATA = "data/devices/sw0.nac.yaml"
_LOOK_S = 0.25
_TIMEOUT_S = 600.0


class Side:
    """One installation, and the people who work with it. Each `time_…` method returns the seconds that they wait."""

    def __init__(self, team: PullTeam, server: SwitchServer) -> None:
        self._team = team
        self._server = server
        self._switch = build_switch(0, "17.15")
        self._switch.requests = deque()
        self._number = 0
        self._head = ""

    def set_up(self) -> None:
        team = self._team
        lead = team.lead
        self._switch.save()
        trust_server(lead.home, self._server)
        lead.terminal.environment[PASSWORD_VARIABLE] = self._server.password
        address = f"sw0=127.0.0.1:{self._server.add(self._switch).port}"
        lead.enter(f"gitops-ctl onboard --yes --timeout 600 -u {self._server.username} {address}")
        lead.enter("gitops-ctl commit --enforce --yes")

        team.offer_methods("merge")
        access = f"{team.repo.clone_url} --ca-file {team.repo.server.ca_file}"
        lead.enter(f"gitops-ctl forge connect {access} --account {lead.login} --timeout 600 --yes")
        lead.enter(f"gitops-ctl review on peer --key {team.peer.public_key} --forge-account {team.peer.login} --yes")
        team.protect_branch()
        wait_for(lambda: team.get_state(team.repo.tip(), "verdict"), "success", timeout_s=_TIMEOUT_S)

    def commit_change(self, number: int) -> None:
        lead = self._team.lead
        lead.enter(f"git fetch -q origin main && git switch -q --no-track -c change-{number} origin/main")
        file = lead.checkout / _DATA
        file.write_text(re.sub(r"sw0 port 7( r\d+)?\b", f"sw0 port 7 r{number}", file.read_text()))
        lead.enter('gitops-ctl nac resolve . --write clusters/network/configs && git commit -qam "Name a port"')
        self._head = lead.enter("git rev-parse HEAD").strip()

    def time_comment(self) -> float:
        team = self._team
        branch = team.lead.enter("git branch --show-current").strip()
        team.lead.enter(f"git push -q origin {branch}")
        began = time.monotonic()
        self._number = team.call(team.lead, "POST", "/pulls", {"head": branch, "base": "main", "title": branch})[
            "number"
        ]
        path = f"/issues/{self._number}/comments"
        return _wait(began, lambda: any(self._head in item["body"] for item in team.call(team.lead, "GET", path)))

    def time_green(self) -> float:
        team = self._team
        assert team.get_state(self._head, "check") == "pending"
        team.approve(team.peer, self._number)
        return _wait(time.monotonic(), lambda: team.get_state(self._head, "check") == "success")

    def time_write(self) -> float:
        team = self._team
        self._switch.requests.clear()
        merge = team.merge(team.lead, self._number)
        took_s = _wait(time.monotonic(), lambda: "edit-config" in self._switch.requests.copy())
        _wait(time.monotonic(), lambda: team.get_state(merge, "verdict") == "success")
        return took_s


_STEPS: Sequence[tuple[str, Callable[[Side], float], float]] = (
    ("push to comment", Side.time_comment, 60.0),
    ("approval to green", Side.time_green, 10.0),
    ("merge to first write", Side.time_write, 30.0),
)
"""Each step's name, its method, and the longest interval at which a side polls for it."""


def _wait(began: float, is_done: Callable[[], bool]) -> float:
    while not is_done():
        assert time.monotonic() - began < _TIMEOUT_S
        time.sleep(_LOOK_S)
    return time.monotonic() - began


@contextmanager
def _open_side(gitea: GiteaHandle, directory: Path, programs: Path) -> Iterator[Side]:
    team = PullTeam(gitea, directory, programs)
    with SwitchServer() as server, open_empty_site(team.lead.terminal):
        yield Side(team, server)


def measure_answers(directory: Path, report: Report, *, programs: Sequence[Path], rounds: int) -> None:
    """`programs` has the directory of our `gitops-ctl`, and that of the reference."""
    times: dict[str, list[Any]] = {name: [] for name, _, _ in _STEPS}
    loads = []
    with ExitStack() as stack:
        gitea = stack.enter_context(run_gitea(directory / "gitea"))
        gitea.timeout_s = _TIMEOUT_S
        sides = [stack.enter_context(_open_side(gitea, directory / str(n), path)) for n, path in enumerate(programs)]
        threads = stack.enter_context(ThreadPoolExecutor())
        list(threads.map(Side.set_up, sides))

        for number in range(rounds):
            list(threads.map(Side.commit_change, sides, repeat(number)))
            for name, step, interval_s in _STEPS:
                time.sleep(interval_s * (number + 0.5) / rounds)
                ours, other = threads.map(step, sides)
                times[name].append((ours, other))
                loads.append(os.getloadavg()[0])
                log(f"round {number + 1}, {name}: {ours:.1f} s beside {other:.1f} s, load {loads[-1]:.1f}")

    for name, pairs in times.items():
        own, reference = zip(*pairs, strict=True)
        report.add(Figure(name, "s", own, reference, "the reference", target=Target(0.5, of_ratio=True)))
    report.add(Figure(f"load of the machine, which has {os.cpu_count()} cores", "", tuple(loads)))


def main() -> None:
    parser = argparse.ArgumentParser(prog="python -m tools.bench.forge_answers")
    parser.add_argument("reference", type=Path, help="the directory that has the other gitops-ctl")
    parser.add_argument("--rounds", type=int, default=10)
    options = parser.parse_args()

    report = Report()
    programs = (Path(sys.executable).parent, options.reference.absolute())
    with tempfile.TemporaryDirectory(prefix="gitops-ctl-bench-") as directory, redirect_stdout(sys.stderr):
        measure_answers(Path(directory), report, programs=programs, rounds=options.rounds)
    print(table(report.figures))


if __name__ == "__main__":
    main()
