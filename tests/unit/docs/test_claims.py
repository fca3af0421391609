"""The page of claims cites tests that exist, and has a row for each guarantee."""

import re
from pathlib import Path

ROOT = Path(__file__).parents[3]
PAGE = ROOT / "docs/reference/claims.md"


def has_tests(path: Path) -> bool:
    files = path.rglob("test_*.py") if path.is_dir() else [path]
    return any(file.is_file() and "def test_" in file.read_text() for file in files)


def test_each_cited_file_or_directory_has_tests():
    tables = PAGE.read_text().partition("\n## ")[2]
    cited = re.findall(r"`(\w+/[\w/.]*)`", tables)
    assert cited
    assert [name for name in cited if not has_tests(ROOT / "tests" / name)] == []


def test_each_guarantee_has_a_row():
    guarantees = re.findall(r"(?m)^(\d+)\. \*\*", (ROOT / "docs/explanation/guarantees.md").read_text())
    assert guarantees
    assert re.findall(r"(?m)^\| (\d+)\. ", PAGE.read_text()) == guarantees
