"""`gitops-ctl explain REASON`, which needs neither a cluster nor the manual."""

import json

import pytest

from gitops_ctl.cli.main import run


def explain_as_json(word, capsys):
    assert run(["explain", word, "-o", "json"]) == 0
    return json.loads(capsys.readouterr().out)


@pytest.mark.parametrize(
    "word", ["UnconfirmedWritesNotAllowed", "unconfirmed-writes-not-allowed", "UNCONFIRMEDWRITESNOTALLOWED:"]
)
def test_a_reason_without_a_code_is_explained_in_any_spelling(word, capsys):
    result = explain_as_json(word, capsys)
    assert (result["kind"], result["reason"]) == ("Reason", "UnconfirmedWritesNotAllowed")
    (meaning,) = result["meanings"]
    assert meaning["where"].startswith("IOSXEConfig")
    assert "netconf-yang feature candidate-datastore" in meaning["action"]


def test_a_narrow_terminal_gets_the_whole_text_with_unbroken_commands(capsys, monkeypatch):
    (meaning,) = explain_as_json("UnconfirmedWritesNotAllowed", capsys)["meanings"]
    monkeypatch.setenv("COLUMNS", "60")
    assert run(["explain", "UnconfirmedWritesNotAllowed"]) == 0
    text = capsys.readouterr().out
    assert max(map(len, text.splitlines())) <= 60
    assert "`netconf-yang feature candidate-datastore`" in text
    assert all(meaning[field] in " ".join(text.split()) for field in ("where", "meaning", "action"))


def test_a_word_of_several_kinds_has_each_meaning_and_the_configuration_first(capsys):
    kinds = [meaning["where"].partition(",")[0] for meaning in explain_as_json("RollbackFailed", capsys)["meanings"]]
    assert kinds == ["IOSXEConfig", "IOSXESoftwareUpgrade"]


def test_a_code_has_the_meaning_and_the_path_of_its_page(capsys):
    result = explain_as_json("GC1043", capsys)
    assert result["see"] == ["docs/errors/GC1043.md"]
    assert run(["explain", "GC1043"]) == 0
    assert f"meaning {result['meaning']} see {result['see'][0]}" in " ".join(capsys.readouterr().out.split())


def test_the_reason_of_a_code_keeps_its_keys_and_gains_its_other_meanings(capsys):
    keys = ["apiVersion", "kind", "code", "slug", "reason", "fix", "meaning", "see"]
    assert list(explain_as_json("Unsigned", capsys)) == keys
    result = explain_as_json("Conflict", capsys)
    assert explain_as_json("conflict", capsys) == result
    assert result.pop("meanings")[0]["where"].startswith("IOSXEConfig")
    assert result == explain_as_json(result["code"], capsys)


@pytest.mark.ci
@pytest.mark.parametrize(
    ("word", "meant"),
    [
        ("ManagmentPathLost", "ManagementPathLost"),
        ("unconfirmed", "UnconfirmedWritesNotAllowed"),
        ("PathNotAuthorized", "PathNotAuthorised"),
    ],
)
def test_a_near_miss_is_a_usage_error_that_names_the_reason(word, meant, capsys):
    assert run(["explain", word]) == 1
    out, err = capsys.readouterr()
    assert (out, "GC9002" in err, meant in err) == ("", True, True)
