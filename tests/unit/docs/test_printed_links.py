"""The links to the manual that gitops-ctl prints lead to their topic."""

import re
from pathlib import Path

import pytest

from tests.unit.docs.test_pages import anchors_of

ROOT = Path(__file__).parents[3]
LINK = re.compile(r"(?<![\w/])docs/[\w/-]+\.md(?:#[\w-]+)?")


def is_broken(link):
    page, _, anchor = link.partition("#")
    if not (ROOT / page).is_file():
        return True
    return bool(anchor) and anchor not in anchors_of(ROOT / page)


@pytest.mark.ci
def test_the_links_in_the_package_work():
    files = [*(ROOT / "gitops_ctl").rglob("*.py"), ROOT / "gitops_ctl/core/reasons.jsonl"]
    links = {link for file in files for link in LINK.findall(file.read_text())}
    assert "docs/howto/monitoring.md#notifications" in links
    assert sorted(link for link in links if is_broken(link)) == []


@pytest.mark.parametrize("link", ["docs/howto/no-such-page.md", "docs/howto/pause.md#no-such-heading"])
def test_a_missing_page_or_heading_is_found(link):
    assert is_broken(link)
