"""Code and documentation cite only what a reader of the repository can open."""

import re
from functools import cache
from pathlib import Path

import pytest

pytestmark = pytest.mark.ci

ROOT = Path(__file__).parents[3]
DIRECTORIES = ("gitops_ctl", "tests", "tools", "docs", "charts", "policies")
MARKDOWN_NAME = re.compile(r"(?<![\w./-])((?:[\w-]+/)*[\w-]+\.md)\b")
REPOSITORY_PATH = re.compile(r"(?<![\w./-])((?:gitops_ctl|tests|tools|docs)/[\w/.-]+\.(?:py|md|toml|sh))\b")
RECORD_NUMBER = re.compile(r"\bADR\s+(\d+)")
SECTION_NUMBER = re.compile(r"\b[Ss]ections? \d")
# Docstrings and comments. Other strings may name the files of a repository under test.
PYTHON_PROSE = re.compile(r'(?ms)^ *r?""".*?"""|(?:^| )# [^\n]*')


@cache
def list_prose():
    return list(read_prose())


def read_prose():
    paths = [path for name in DIRECTORIES for path in (ROOT / name).rglob("*")] + list(ROOT.glob("*.md"))
    for path in sorted(paths):
        if "proto" in path.parts or "fixtures" in path.parts or path == Path(__file__):
            continue
        if path.suffix == ".py":
            yield path, "\n".join(PYTHON_PROSE.findall(path.read_text()))
        elif path.suffix in (".md", ".yaml", ".toml", ".tpl"):
            yield path, path.read_text()


def test_cited_files_exist():
    missing = []
    for path, text in list_prose():
        # The links of Markdown pages are relative, and test_pages.py checks them.
        cited = REPOSITORY_PATH.findall(text) + ([] if path.suffix == ".md" else MARKDOWN_NAME.findall(text))
        missing += [
            f"{path.relative_to(ROOT)}: {name}"
            for name in cited
            if not (ROOT / name).exists() and not (path.parent / name).exists()
        ]
    assert missing == []


def test_cited_decision_records_exist():
    existing = {int(path.name[:4]) for path in (ROOT / "docs" / "adr").glob("0*.md")}
    missing = [
        f"{path.relative_to(ROOT)}: {number}"
        for path, text in list_prose()
        for number in RECORD_NUMBER.findall(text)
        if int(number) not in existing
    ]
    assert missing == []


def test_section_numbers_belong_to_a_public_standard():
    cited = [
        f"{path.relative_to(ROOT)}: {line.strip()}"
        for path, text in list_prose()
        for line in text.splitlines()
        if SECTION_NUMBER.search(line) and not re.search(r"RFC \d+|FIPS|YAML 1", line)
    ]
    assert cited == []
