"""Local evaluation of admission policies: bindings, failing closed, redaction and the deadline."""

import pytest

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import GroupVersionKind
from gitops_ctl.documents.cel.admission_policy import compile_policies
from gitops_ctl.documents.cel.expressions import EvaluationError, compile_condition, compile_expression
from gitops_ctl.documents.cel.match_resources import AdmissionSubject
from gitops_ctl.documents.cel.policy_sandbox import PolicySandbox
from gitops_ctl.documents.schemas.catalog import SchemaCatalog

pytestmark = pytest.mark.library("cel-expr-python")


def policy(*validations, name="no-latest", resources=("configmaps",), groups=("",), **spec):
    rules = [
        {
            "apiGroups": list(groups),
            "apiVersions": ["*"],
            "operations": ["CREATE", "UPDATE"],
            "resources": list(resources),
        }
    ]
    return {
        "apiVersion": "admissionregistration.k8s.io/v1",
        "kind": "ValidatingAdmissionPolicy",
        "metadata": {"name": name},
        "spec": {
            "matchConstraints": {"resourceRules": rules},
            "validations": [
                {"expression": validation} if isinstance(validation, str) else validation for validation in validations
            ],
            **spec,
        },
    }


def binding(*actions, name="no-latest", **match):
    spec = {"policyName": name, "validationActions": list(actions), "matchResources": match}
    return {"kind": "ValidatingAdmissionPolicyBinding", "metadata": {"name": "b"}, "spec": spec}


def subject(data=None, *, before=None):
    def tree(values):
        return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a", "namespace": "x"}, "data": values}

    old = None if before is None else tree(before)
    return AdmissionSubject(tree(data or {}), old, "", "v1", "configmaps")


def flaws(*trees, about=None):
    return compile_policies(trees).evaluate(about or subject())


def test_only_the_boolean_true_passes():
    assert flaws(policy("object.kind == 'ConfigMap'")) == []
    (flaw,) = flaws(policy({"expression": "has(object.data.a)", "message": "data.a is needed"}))
    assert (flaw.code, flaw.message, flaw.severity) == (ErrorCode.RULE, "policy no-latest: data.a is needed", "error")


def test_a_failed_evaluation_is_a_failed_rule_and_shows_no_value():
    about = subject({"a": "secret-text"})
    (flaw,) = flaws(policy("object.data.missing == 'x'"), about=about)
    assert "cannot be evaluated" in flaw.message
    (flaw,) = flaws(policy("int(object.data.a) > 1"), about=about)
    assert "secret-text" not in flaw.message


def test_a_policy_that_ignores_failures_passes_what_it_cannot_evaluate():
    assert flaws(policy("object.data.missing == 'x'", failurePolicy="Ignore")) == []


def test_old_object_and_operation_follow_the_accepted_version():
    rule = policy("request.operation == 'CREATE' ? oldObject == null : object.data.a >= oldObject.data.a")
    assert flaws(rule, about=subject({"a": "1"})) == []
    assert flaws(rule, about=subject({"a": "2"}, before={"a": "1"})) == []
    assert len(flaws(rule, about=subject({"a": "1"}, before={"a": "2"}))) == 1


def test_variables_are_evaluated_in_order_and_one_that_fails_only_fails_its_users():
    rule = policy(
        "variables.second == 'xy'",
        "variables.broken == 1",
        variables=[
            {"name": "first", "expression": "object.data.a"},
            {"name": "second", "expression": "variables.first + 'y'"},
            {"name": "broken", "expression": "object.data.missing"},
        ],
    )
    (flaw,) = flaws(rule, about=subject({"a": "x"}))
    assert "validation 2" in flaw.message


@pytest.mark.parametrize(
    ("options", "matches"),
    [
        ({}, True),
        ({"resources": ("*",)}, True),
        ({"resources": ("secrets",)}, False),
        ({"groups": ("apps",)}, False),
        ({"groups": ("*",)}, True),
    ],
)
def test_a_policy_is_asked_about_the_resources_it_names(options, matches):
    assert bool(flaws(policy("false", **options))) == matches


def test_match_conditions_leave_objects_out():
    condition = [{"name": "only-b", "expression": "object.metadata.name == 'b'"}]
    assert flaws(policy("false", matchConditions=condition)) == []


def test_a_binding_that_only_warns_gives_a_warning():
    assert [flaw.severity for flaw in flaws(policy("false"), binding("Warn"))] == ["warning"]
    assert [flaw.severity for flaw in flaws(policy("false"), binding("Deny"))] == ["error"]


def test_one_binding_that_denies_is_enough_where_it_is_about_the_object():
    assert [flaw.severity for flaw in flaws(policy("false"), binding("Deny"), binding("Audit"))] == ["error"]
    elsewhere = binding("Deny", objectSelector={"matchLabels": {"a": "b"}})
    assert [flaw.severity for flaw in flaws(policy("false"), elsewhere, binding("Audit"))] == ["warning"]


ALL = {"apiGroups": ["*"], "apiVersions": ["*"], "operations": ["*"], "resources": ["*"]}


@pytest.mark.parametrize(
    ("match", "matches"),
    [
        ({"objectSelector": {"matchExpressions": [{"key": "a", "operator": "Exists"}]}}, False),
        ({"objectSelector": {"matchExpressions": [{"key": "a", "operator": "NotIn", "values": ["b"]}]}}, True),
        ({"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "x"}}}, True),
        ({"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "y"}}}, False),
        ({"excludeResourceRules": [{**ALL, "resourceNames": ["a"]}]}, False),
        ({"excludeResourceRules": [{**ALL, "resourceNames": ["b"]}]}, True),
        ({"resourceRules": [{**ALL, "scope": "Cluster"}]}, False),
        ({"resourceRules": [{**ALL, "scope": "Namespaced"}]}, True),
    ],
)
def test_policy_and_binding_choose_objects_as_the_server_does(match, matches):
    assert bool(flaws(policy("false", matchConstraints={"resourceRules": [ALL], **match}))) == matches
    assert bool(flaws(policy("false"), binding("Deny", **match))) == matches


def test_a_label_that_is_taken_away_does_not_escape_the_policy():
    old = {"metadata": {"labels": {"a": "b"}}}
    about = AdmissionSubject({"metadata": {}}, old, "", "v1", "configmaps")
    assert flaws(policy("false"), binding("Deny", objectSelector={"matchLabels": {"a": "b"}}), about=about)


def test_a_binding_by_labels_of_namespaces_is_left_to_the_server():
    engine = compile_policies([policy("false"), binding("Deny", namespaceSelector={"matchLabels": {"stage": "live"}})])
    assert (engine.server_only, engine.evaluate(subject())) == (("no-latest",), [])


@pytest.mark.parametrize("text", ["'params' in object.data", "has(object.data.params)", "false // authorizer"])
def test_a_word_in_a_text_or_a_member_does_not_make_a_policy_server_only(text):
    assert len(flaws(policy(text))) == 1


@pytest.mark.parametrize(
    ("value", "test"),
    [
        ("duration('5s')", "> duration('1s')"),
        ("[duration('5s')]", ".size() == 1"),
        ("object.data.?a", ".orValue(1) == 1"),
    ],
)
def test_a_variable_may_hold_what_json_cannot(value, test):
    variables = [{"name": "first", "expression": value}, {"name": "second", "expression": "variables.first"}]
    assert flaws(policy(f"variables.second{test}", variables=variables)) == []


@pytest.mark.parametrize("text", ["'a'.matches(object.data.a + '(')", "{'a': true}[object.data.a]"])
def test_no_error_of_the_engine_shows_a_value(text):
    (flaw,) = flaws(policy(text), about=subject({"a": "hunter" * 100}))
    assert "cannot be evaluated" in flaw.message
    assert "hunter" not in flaw.message


@pytest.mark.parametrize("plural", ["NetworkPolicy networkpolicies", "Gateway gateways", "Class classes"])
def test_an_unknown_kind_has_the_usual_plural(plural):
    kind, resource = plural.split()
    assert SchemaCatalog().get_plural(GroupVersionKind("example.net", "v1", kind)) == resource


def test_messages_are_computed_and_redacted():
    rule = policy({"expression": "false", "messageExpression": "'password=' + object.data.a", "message": "plain"})
    (flaw,) = flaws(rule, about=subject({"a": "hunter2hunter2"}))
    assert "hunter2" not in flaw.message


@pytest.mark.parametrize(
    "spec",
    [
        {"paramKind": {"apiVersion": "v1", "kind": "ConfigMap"}},
        {"matchConditions": [{"expression": "request.userInfo.username == 'x'"}]},
    ],
    ids=["parameters", "who sends it"],
)
def test_what_only_a_server_can_answer_is_listed_and_not_evaluated(spec):
    engine = compile_policies([policy("false", **spec)])
    assert engine.server_only == ("no-latest",)
    assert engine.evaluate(subject()) == []


@pytest.mark.parametrize("text", ["object.", "unknown == 1", "quantity('1') == 1", "'a'", "x" * 20_000])
def test_an_expression_that_is_no_condition_is_refused_when_it_is_compiled(text):
    with pytest.raises(Refused, match="policy no-latest") as refused:
        compile_policies([policy(text)])
    assert refused.value.code is ErrorCode.RULE


def test_strings_optionals_and_mathematics_are_known():
    about = {"object": {"a": "x,y"}}
    for text in ("object.a.split(',').size() == 2", "object.?b.orValue('z') == 'z'", "math.greatest(1, 2) == 2"):
        assert compile_condition(text, variables=["object"]).is_true(about)


def test_nested_loops_run_into_the_budget():
    text = "range.all(a, range.all(b, range.all(c, a + b + c >= 0)))"
    expression = compile_condition(text, variables=["range"])
    with pytest.raises(EvaluationError):
        expression.is_true({"range": list(range(1000))})


def test_values_of_the_document_are_cut_out_of_errors_and_those_of_the_rule_stay():
    expression = compile_expression("int(object.pin) + int('17')", variables=["object"])
    with pytest.raises(EvaluationError) as failed:
        expression.evaluate({"object": {"pin": "x4815162342x"}})
    assert "4815162342" not in str(failed.value)


def test_a_name_that_is_not_bound_is_null():
    assert compile_condition("oldObject == null", variables=["oldObject"]).is_true({})


def test_a_guarded_policy_gives_the_same_answers():
    with PolicySandbox([policy("has(object.data.a)")]) as guard:
        assert guard.evaluate(subject({"a": "x"})) == []
        assert [flaw.code for flaw in guard.evaluate(subject())] == [ErrorCode.RULE]


# Doubles a text of 100 characters 26 times: gigabytes, in steps that no budget counts.
ENDLESS = "object.data.a" + ".replace('x', 'xx')" * 26 + " == ''"


@pytest.mark.slow
def test_rules_that_come_to_no_end_fail_and_the_next_object_is_evaluated():
    with PolicySandbox([policy(ENDLESS, "has(object.data.a)")], deadline_s=0.5) as guard:
        assert len(guard.evaluate(subject({"a": ""}))) == 0
        (flaw,) = guard.evaluate(subject({"a": "x" * 100}))
        assert "did not finish" in flaw.message
        assert guard.evaluate(subject({"a": ""})) == []
