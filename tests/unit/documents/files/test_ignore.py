"""Patterns of `.gitops-ctlignore`: as in `.gitignore`, without negation."""

import subprocess
import time

import pytest

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.documents.files.ignore import parse_ignore
from gitops_ctl.documents.files.selection import SUBMODULE, TreeFile, select_files

PATHS = (
    "values.yaml", "a/values.yaml", "a/b/values.yaml", "a/b/c/x.yaml", "b/x.yaml", "build/x.yaml", "a/build/x.yaml",
    "x.json", "xy.json", "a/x-1.yaml", "a/x-2.yaml", "docs/a/b.yaml", "docs/b.yaml", "[x].yaml", "a b.yaml", "#x.yaml",
)  # fmt: skip

PATTERNS = (
    "values.yaml", "/values.yaml", "a/values.yaml", "a/", "build/", "/build", "*.json", "?.json", "a/*.yaml", "a/**/x.yaml",
    "**/b", "**/b.yaml", "docs/**", "x-[12].yaml", "x-[!1].yaml", "x-[^2].yaml", "\\#x.yaml", "*", "a/*/", "**", "b", "a b.yaml",
    "*a*e*", "\\[x].yaml", "**/build/**", "a/**",
)  # fmt: skip


@pytest.mark.ci
@pytest.mark.parametrize("pattern", PATTERNS)
def test_a_pattern_hides_what_git_would_ignore(pattern, tmp_path):
    subprocess.run(["git", "init", "-q", str(tmp_path)], check=True)
    (tmp_path / ".gitignore").write_text(f"{pattern}\n")
    command = ["git", "-C", str(tmp_path), "check-ignore", "--no-index", "--stdin", "-z"]
    response = subprocess.run(command, input="\0".join(PATHS).encode(), capture_output=True, check=False)
    expected = [path for path in response.stdout.decode().split("\0") if path]
    rules = parse_ignore(f"{pattern}\n".encode(), directory="")
    assert [path for path in PATHS if rules.is_ignored(path)] == expected


def test_patterns_count_from_their_own_folder():
    rules = parse_ignore(b"/values.yaml\n", directory="site")
    assert rules.is_ignored("site/values.yaml")
    assert not rules.is_ignored("site/a/values.yaml")


def test_comments_and_blank_lines_hide_nothing():
    assert parse_ignore(b"# all\n\n   \n", directory="").patterns == ()


@pytest.mark.parametrize("line", ["!keep.yaml", "x" * 600, "/", "a[z-a].yaml"])
def test_a_line_that_cannot_be_understood_is_an_error_with_its_line(line):
    rules = parse_ignore(f"# first\n{line}\n".encode(), directory="site")
    assert rules.patterns == ()
    assert [(problem.code, problem.file, problem.line) for problem in rules.problems] == [
        (ErrorCode.RULE, "site/.gitops-ctlignore", 2)
    ]


def test_a_pattern_of_many_stars_takes_no_time():
    rules = parse_ignore(("*a" * 200 + "b\n" + "**/a/" * 90 + "x\n").encode(), directory="")
    assert not rules.is_ignored("/".join(["a" * 200] * 60))


def test_a_byte_order_mark_is_no_part_of_the_first_pattern():
    assert parse_ignore(b"\xef\xbb\xbfa.yaml\n", directory="").is_ignored("a.yaml")


def test_a_pattern_for_folders_hides_a_submodule_and_no_symlink():
    entries = [TreeFile(".gitops-ctlignore", 0o100644), TreeFile("a/vendor", SUBMODULE), TreeFile("vendor", 0o120000)]
    assert [problem.file for problem in select_files(entries, path="", read=lambda _: b"vendor/").problems] == [
        "vendor"
    ]


def test_the_longest_patterns_cost_little_for_each_path():
    rules = parse_ignore(("**/" * 165 + "x\n").encode() * 1000, directory="")
    started = time.process_time()
    assert not any(rules.is_ignored(f"a/b/c/{number}.yaml") for number in range(50))
    assert time.process_time() - started < 1
