"""The README's quick start: `gitops-ctl demo` runs its scenario, exits with 0 and leaves nothing running.

The command runs from the wheel on the newest Python. It uses a private state directory and the shared program cache.
"""

from pathlib import Path

import pytest

from gitops_ctl.lab.git.server import find_git
from tests.support.cli.terminal import open_terminal
from tests.support.clusters.operations.demo import assert_printed
from tests.support.runner.processes import processes_of
from tests.support.waiting import block_until

pytestmark = [pytest.mark.e2e, pytest.mark.ci, pytest.mark.timeout(600)]

CAMPUS_STORY = (
    "control plane: Kubernetes v",
    "$ gitops-ctl ticket access 'no vlan 20'",
    "$ gitops-ctl plan",
    "ports in VLAN 20 (voice) stop forwarding",
    "$ gitops-ctl commit",
    "  vlan 30",
    "$ gitops-ctl follow",
    "10 (users), 20 (voice), 30 (printers)",
    "DriftDetected access-b1",
    "DriftRepaired access-b1",
    "ManagementPathLost",
    "all three run their previous configuration",
    "PathNotAuthorised",
    "All steps passed.",
)
LAB_STORY = (
    "control plane: Kubernetes v",
    "Git server: https://",
    "1. A platform author has signed and pushed; the source is pinned and applied",
    "the source is accepted and the Sync is Ready",
    "2. A network author pushes a signed commit",
    "3. A user edits a managed object with kubectl",
    "4. The network author changes a file that only the platform team may change",
    "PathNotAuthorised",
    "5. The commit is withdrawn",
    "6. The network author removes a site",
    "All steps passed.",
)
"""The expected output lines, in order."""


@pytest.mark.parametrize(
    ("arguments", "scenario"),
    [pytest.param((), CAMPUS_STORY, id="campus"), pytest.param(("lab",), LAB_STORY, marks=pytest.mark.slow, id="lab")],
)
def test_the_demo_needs_only_git_reports_its_scenario_and_leaves_nothing_behind(
    tmp_path: Path, latest_python_programs: Path, arguments: tuple[str, ...], scenario: tuple[str, ...]
) -> None:
    programs = tmp_path / "bin"
    programs.mkdir()
    (programs / "git").symlink_to(find_git())
    terminal = open_terminal(tmp_path)
    command = str(latest_python_programs / "gitops-ctl")
    done = terminal.execute(command, "demo", *arguments, environment={"PATH": str(programs)})
    assert_printed(done.out, scenario)
    assert len(done.out.splitlines()) <= 120
    assert "Traceback" not in done.err
    block_until(lambda: not processes_of(str(tmp_path)), what="no process of the demo is left", timeout_s=15)


def test_the_readme_names_the_commands_that_are_tried_here() -> None:
    readme = (Path(__file__).resolve().parents[2] / "README.md").read_text(encoding="utf-8")
    assert "make demo" in readme
    assert "make test" in readme
