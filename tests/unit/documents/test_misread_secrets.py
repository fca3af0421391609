"""No diagnostic quotes an unquoted password that parses as a tag, anchor, key or collection (guarantee 9)."""

import subprocess

import pytest

from gitops_ctl.cli.findings import OUTPUT_FORMATS
from gitops_ctl.cli.main import run
from gitops_ctl.documents.check.checker import DocumentChecker
from gitops_ctl.documents.schemas.catalog import SchemaCatalog
from gitops_ctl.sync.explain.model import list_held_items
from tests.support.documents.builders import load_text
from tests.support.sync.builders import state_of

PASSWORDS = (
    "!MARK x", "!MARK", "!!MARK x", "!<MARK> x", "!MARK!x y", "!MARK [x]", "*MARK", "&MARK", "&MARK &MARK x",
    "[&a x, &a y, *MARK]",
    "@MARK", "%MARK", "`MARK", "|MARK", ">MARK", "#MARK", "x #MARK", "? MARK", "- MARK", "'MARK", '"\\MARK"',
    "MARK: MARK: MARK", "{MARK}", "{MARK: MARK}", "{{MARK}}", "{MARK,MARK}", "{MARK: !x y}", "{MARK: .inf}", "[MARK]",
    "x,MARK", "x,MARK,MARK", "x,4815", "x,!MARK y", "x,[MARK]", "x}MARK", "{4815: x}", "4815", "4815162342481516234",
)  # fmt: skip
ENTRIES = (
    *(f"{{p: {password}}}" for password in PASSWORDS),
    *(f"\n  p: {password}" for password in PASSWORDS),
    "{p:MARK}",
    "{p=MARK}",
    "{p MARK}",
    "\n  p:MARK",
    "\n  p: MARK\n  p: MARK",
    "\n  ? MARK",
    "\n  p: x\n  MARK:",
)
HEAD = "apiVersion: v1\nkind: Secret\nmetadata: {name: a, namespace: lab}\n"
SECRETS = [f"{HEAD}{member}: {entry}\n" for member in ("stringData", "data") for entry in ENTRIES]
LISTS = ["apiVersion: v1\nkind: List\nitems:\n- " + text.replace("\n", "\n  ") + "\n" for text in SECRETS]


def leaks(output):
    return [line for line in output.splitlines() if "MARK" in line or "4815" in line]


def problems_of(text):
    loaded, checker = load_text(text), DocumentChecker(SchemaCatalog())
    return [*loaded.problems, *(problem for document in loaded.documents for problem in checker.check(document))]


def test_guarantee_09_no_part_of_a_finding_holds_a_misread_password():
    result = [problems_of(text) for text in (*SECRETS, *LISTS)]
    assert all(result)
    assert leaks("\n".join(map(repr, result))) == []


def test_guarantee_09_what_a_sync_and_diff_say_of_a_held_secret_holds_no_misread_password():
    states = [state_of(text) for text in SECRETS]
    output = [(state.held, state.broken_files, *list_held_items(state, {})) for state in states]
    assert leaks("\n".join(map(repr, output))) == []


@pytest.mark.parametrize("form", OUTPUT_FORMATS)
def test_guarantee_09_no_form_of_check_holds_a_misread_password(form, tmp_path, monkeypatch, capsys):
    subprocess.run(["git", "init", "-q", str(tmp_path / "repo")], check=True)
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    named = (text.replace("name: a,", f"name: a{number},") for number, text in enumerate(SECRETS[: len(ENTRIES)]))
    (tmp_path / "repo/a.yaml").write_text("---\n".join(named))
    assert run(["check", "-C", str(tmp_path / "repo"), "-o", form]) == 1
    output = "".join(capsys.readouterr())
    assert ("GC1004" in output, [line for line in leaks(output) if "MARK" in line]) == (True, [])


@pytest.mark.parametrize(
    ("entry", "place"), [("{p: !MARK x}", (4, 17, "/stringData/p")), ("{p: x,MARK}", (4, 19, "/stringData"))]
)
def test_a_misread_password_is_found_by_its_place_and_the_hint_says_to_quote_it(entry, place):
    (problem,) = [item for item in problems_of(f"{HEAD}stringData: {entry}\n") if item.is_error]
    assert (problem.line, problem.column, problem.pointer) == place
    assert "quotes" in problem.hint


def test_guarantee_09_a_password_in_another_kind_is_not_quoted_as_a_tag():
    text = HEAD.replace("Secret", "ConfigMap") + "data: {password: !MARK x, logo: !binary x}\n"
    assert [item.message for item in problems_of(text)] == ["this tag is not allowed", "the tag !binary is not allowed"]
