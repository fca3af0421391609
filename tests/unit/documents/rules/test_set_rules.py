"""Set rules run only for their kind, are replaced by name, and supersede redundant schema errors."""

import pytest

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import GroupKind
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.loader import load
from gitops_ctl.documents.rules import set_rules
from gitops_ctl.documents.rules.set_rules import SetRule, drop_redundant, register_set_rule, validate_set
from tests.support.documents.builders import config_map

CONFIG_MAP, SECRET = GroupKind("", "ConfigMap"), GroupKind("", "Secret")


@pytest.fixture
def rules(monkeypatch):
    """A registry of its own for one test."""
    result: dict[str, SetRule] = {}
    monkeypatch.setattr(set_rules, "_RULES", result)
    return result


def documents(*names):
    return [document for name in names for document in load(config_map(name).encode(), file=f"{name}.yaml").documents]


def telling(text, about=CONFIG_MAP):
    return SetRule(
        about,
        lambda _: frozenset(),
        lambda result, namespace: [Diagnostic(ErrorCode.RULE, f"{text} {len(result)} {namespace}", "a.yaml")],
    )


def test_a_rule_sees_the_whole_set_and_the_default_namespace(rules):
    register_set_rule("one", telling("saw"))
    assert [problem.message for problem in validate_set(documents("a", "b"), namespace="lab")] == ["saw 2 lab"]


def test_a_rule_is_not_asked_about_a_set_without_its_kind(rules):
    register_set_rule("one", telling("saw", about=SECRET))
    assert validate_set(documents("a")) == []


def test_a_rule_of_the_same_name_takes_the_place_of_the_first(rules):
    register_set_rule("one", telling("old"))
    register_set_rule("one", telling("new"))
    assert [problem.message for problem in validate_set(documents("a"))] == ["new 1 "]
    assert len(rules) == 1


def problem(pointer, code=ErrorCode.SCHEMA, **more):
    return Diagnostic(code, "x", "a.yaml", 1, 1, 1, pointer=pointer, **more)


def test_what_a_schema_repeats_is_reported_once():
    output = [problem("/spec/levels", ErrorCode.RULE), problem("/spec/webhook/url", ErrorCode.RULE)]
    echo = problem("/spec/levels")
    missing = problem("/spec/webhook", hint="add url")
    kept = [
        problem("/spec/other"),
        problem("/spec/webhook", hint="add timeout"),
        problem("/spec/levels", ErrorCode.REFERENCE),
    ]
    assert drop_redundant([echo, missing, *kept], output) == kept
    assert drop_redundant([echo], []) == [echo]


def test_another_document_of_the_file_keeps_what_its_schema_says():
    output = [problem("/spec/levels", ErrorCode.RULE)]
    other = Diagnostic(ErrorCode.SCHEMA, "x", "a.yaml", 9, 1, 2, pointer="/spec/levels")
    assert drop_redundant([other], output) == [other]
