"""The commands of docs/tutorial-switches.md, from an installed wheel, as a user without Git settings types them."""

import os
import pty
import re
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import pytest
import yaml

from gitops_ctl.server.programs.cache import get_programs_cache
from tests.support.cli.installed import install_wheel

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.timeout(1200)]

ROOT = Path(__file__).parents[2]
TUTORIAL = (ROOT / "docs/tutorial-switches.md").read_text()
SWITCHES = ("dist-1", "access-1", "access-2", "access-3", "access-4")


@dataclass
class Shell:
    directory: Path
    environment: dict[str, str]

    def run(self, line: str) -> str:
        keyboard, terminal = pty.openpty()
        os.write(keyboard, b"y\n" * 4)
        try:
            done = subprocess.run(
                ["bash", "-c", line],
                cwd=self.directory,
                env=self.environment,
                stdin=terminal,
                capture_output=True,
                text=True,
                check=False,
            )
        finally:
            os.close(keyboard)
            os.close(terminal)
        assert done.returncode == line.endswith("# fails"), f"{line}\n{done.stdout}\n{done.stderr}"
        return done.stdout

    def follow_section(self, number: int) -> int:
        """Run the section's commands, expect the lines that it shows, and return the number of commands."""
        section = re.split(r"^## ", TUTORIAL, flags=re.MULTILINE)[number]
        for change in re.findall(r"```diff\n(.*?)```", section, re.DOTALL):
            before, after = (re.sub(r"(?m)^[ +]", "", text) for text in (re.sub(r"(?m)^\+.*\n", "", change), change))
            file = self.directory / re.search(r"`(data/\S+)`", section)[1]
            file.write_text(file.read_text().replace(before, after))
        commands = re.findall(r"^\$ (.*)\n((?:[^$`].*\n)*)", section, re.MULTILINE)
        for line, shown in commands:
            printed = self.run(line).splitlines()
            assert [text for text in shown.splitlines() if text not in printed] == [], "\n".join(printed)
        return len(commands)

    def read_switches(self) -> list[dict]:
        shown = (yaml.safe_load(self.run(f"gitops-ctl lab show {name}")) for name in SWITCHES)
        return [data["iosxe"]["devices"][0]["configuration"] for data in shown]


@pytest.fixture
def shell(tmp_path: Path) -> Iterator[Shell]:
    (tmp_path / "network").mkdir()
    environment = {
        "HOME": str(tmp_path),
        "PATH": f"{install_wheel(tmp_path)}:{os.environ['PATH']}",
        "XDG_CACHE_HOME": str(get_programs_cache().parents[1]),
        "GIT_CONFIG_NOSYSTEM": "1",
        "GITOPS_CTL_DEVICE_PASSWORD": re.search(r"the password \(`(.*?)`\)", TUTORIAL)[1],
    }
    result = Shell(tmp_path / "network", environment)
    yield result
    result.run("gitops-ctl down --purge")


def test_five_commands_lead_from_existing_switches_to_an_enforced_vlan_which_a_revert_removes(shell) -> None:
    assert shell.run("python -c 'import gitops_ctl; print(gitops_ctl.__file__)'").startswith(shell.environment["HOME"])
    commands = shell.follow_section(1)
    first = shell.read_switches()
    assert commands + shell.follow_section(2) <= 3
    assert shell.read_switches() == first

    assert shell.follow_section(3) <= 2
    changed = shell.read_switches()
    for configuration in changed:
        configuration["vlan"]["vlans"].remove({"id": 30, "name": "printers"})
    assert changed == first

    shell.follow_section(4)
    assert shell.read_switches() == first
    assert shell.run("git status --porcelain") == ""

    shell.follow_section(5)
    assert [old == new for old, new in zip(first, shell.read_switches(), strict=True)] == [
        True,
        True,
        True,
        False,
        True,
    ]
    reasons = shell.run("gitops-ctl status -o json  # fails")
    assert ("DeviceHostKeyRefused" in reasons, "DeviceUnreachable" in reasons) == (True, False)
    shell.follow_section(6)
