"""The commands of docs/tutorial-switches.md, from an installed wheel, as a user without Git settings types them."""

import re

import pytest
import yaml

from tests.support.cli.installed import ROOT
from tests.support.cli.terminal import open_terminal
from tests.support.cluster.site import open_empty_site

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.timeout(1200)]

TUTORIAL = (ROOT / "docs/tutorial-switches.md").read_text()
SWITCHES = ("dist-1", "access-1", "access-2", "access-3", "access-4")


def follow_section(site, number: int) -> int:
    """Run the section's commands, expect the lines that it shows, and return the number of commands."""
    section = re.split(r"^## ", TUTORIAL, flags=re.MULTILINE)[number]
    for change in re.findall(r"```diff\n(.*?)```", section, re.DOTALL):
        before, after = (re.sub(r"(?m)^[ +]", "", text) for text in (re.sub(r"(?m)^\+.*\n", "", change), change))
        file = site.checkout / re.search(r"`(data/\S+)`", section)[1]
        file.write_text(file.read_text().replace(before, after))
    commands = re.findall(r"^\$ (.*)\n((?:[^$`].*\n)*)", section, re.MULTILINE)
    for line, shown in commands:
        # The page shows only the standard output.
        printed = site.terminal.execute("bash", "-c", line, code=int(line.endswith("# fails"))).out.splitlines()
        assert [text for text in shown.splitlines() if text not in printed] == [], "\n".join(printed)
    return len(commands)


def read_switches(site) -> list[dict]:
    shown = (yaml.safe_load(site.run("lab", "show", name).out) for name in SWITCHES)
    return [data["iosxe"]["devices"][0]["configuration"] for data in shown]


@pytest.fixture
def site(wheel_programs, tmp_path):
    terminal = open_terminal(tmp_path, programs=wheel_programs, typed="y\n" * 4)
    with open_empty_site(terminal) as opened:
        yield opened


def test_five_commands_lead_from_existing_switches_to_an_enforced_vlan_which_a_revert_removes(
    site, wheel_programs
) -> None:
    assert site.enter("python -c 'import gitops_ctl; print(gitops_ctl.__file__)'").startswith(
        str(wheel_programs.parent)
    )
    commands = follow_section(site, 1)
    first = read_switches(site)
    assert commands + follow_section(site, 2) <= 3
    assert read_switches(site) == first

    assert follow_section(site, 3) <= 2
    changed = read_switches(site)
    for configuration in changed:
        configuration["vlan"]["vlans"].remove({"id": 30, "name": "printers"})
    assert changed == first

    follow_section(site, 4)
    assert read_switches(site) == first
    assert site.enter("git status --porcelain") == ""

    follow_section(site, 5)
    assert [old == new for old, new in zip(first, read_switches(site), strict=True)] == [
        True,
        True,
        True,
        False,
        True,
    ]
    reasons = site.run("status", "-o", "json", code=1).out
    assert ("DeviceHostKeyRefused" in reasons, "DeviceUnreachable" in reasons) == (True, False)
    follow_section(site, 6)
