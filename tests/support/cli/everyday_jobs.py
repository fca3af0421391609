"""The everyday jobs of docs/howto/configure-devices.md, and a reader who types them."""

import re
from contextlib import AbstractContextManager
from pathlib import Path

from gitops_ctl.lab.devices.example import EXAMPLE_PASSWORD
from tests.support.cli.installed import ROOT, link_programs
from tests.support.cli.terminal import YES, open_terminal
from tests.support.cluster.site import Site, open_empty_site

_TEXT = (ROOT / "docs/howto/configure-devices.md").read_text().split("\n## Everyday jobs\n")[1].split("\n## ")[0]
_SECTIONS = re.split(r"(?m)^### ", _TEXT)[1:]
JOBS = {section.partition("\n")[0]: re.findall(r"(?m)^\$ (.*)", section) for section in _SECTIONS}
UPGRADE = "Upgrade the software"
NEW_PASSWORD = "tulip-field"
ANSWERS = {
    **YES,
    r"^Password of .*: ": EXAMPLE_PASSWORD,
    r"^New password: |\(the password, or its hash\): |^Repeat for confirmation: ": NEW_PASSWORD,
}


def open_reader_site(home: Path, programs: Path) -> AbstractContextManager[Site]:
    """The reader has these programs but no kubectl, and answers each question."""
    terminal = open_terminal(home, programs=programs, answers=ANSWERS)
    terminal.environment["PATH"] = f"{programs}:{link_programs(home / 'programs', without='kubectl')}"
    return open_empty_site(terminal)


def do_job(site: Site, title: str, *, commands: int) -> list[str]:
    """Type a section, and return what each line showed.

    `commands` counts those of gitops-ctl, apart from `lab`, which stands in for hardware.
    """
    assert sum(re.match(r"gitops-ctl (?!lab)", line) is not None for line in JOBS[title]) == commands
    return [site.enter(line) for line in JOBS[title]]
