"""The links to the manual that gitops-ctl prints, or that a release has printed, lead to their topic.

If a section moves, leave `<a id="ANCHOR"></a>` and a link to its new place on the old page.
"""

import re
from pathlib import Path

import pytest

from tests.unit.docs.test_pages import anchors_of

ROOT = Path(__file__).parents[3]
RELEASED = Path(__file__).with_name("released_links.txt")
LINK = re.compile(r"(?<![\w/])docs/[\w/-]+\.md(?:#[\w-]+)?")


def is_broken(link):
    page, _, anchor = link.partition("#")
    if not (ROOT / page).is_file():
        return True
    return bool(anchor) and anchor not in anchors_of(ROOT / page)


def test_the_links_that_releases_print_still_work():
    links = LINK.findall(RELEASED.read_text())
    assert links
    assert [link for link in links if is_broken(link)] == []


@pytest.mark.ci
def test_the_links_in_the_package_work():
    files = [*(ROOT / "gitops_ctl").rglob("*.py"), ROOT / "gitops_ctl/core/reasons.jsonl"]
    links = {link for file in files for link in LINK.findall(file.read_text())}
    assert "docs/howto/monitoring.md#notifications" in links
    assert sorted(link for link in links if is_broken(link)) == []


@pytest.mark.parametrize("link", ["docs/howto/no-such-page.md", "docs/howto/pause.md#no-such-heading"])
def test_a_missing_page_or_heading_is_found(link):
    assert is_broken(link)
