"""`check` reports what the API server or the verifier would reject later."""

import json

import pytest

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.documents.check.repository import CheckRequest, check_repository
from gitops_ctl.documents.schemas.catalog import SchemaCatalog
from tests.support.api.documents import a_consent
from tests.support.documents.builders import codes, config_map, document

pytestmark = pytest.mark.ci

TEXT, NUMBER = {"type": "string"}, {"type": "integer"}
TEMPLATE = "/spec/template"


def workload(*, selector="{app: a}", labels="{app: a}", container="main"):
    template = f"{{metadata: {{labels: {labels}}}, spec: {{containers: [{{name: {container}}}]}}}}"
    spec = f"{{selector: {{matchLabels: {selector}}}, template: {template}}}"
    return f"apiVersion: apps/v1\nkind: Deployment\nmetadata: {{name: a}}\nspec: {spec}\n"


def named(metadata, kind="ConfigMap"):
    return f"apiVersion: v1\nkind: {kind}\nmetadata: {{{metadata}}}\n"


@pytest.mark.parametrize(
    ("text", "pointers"),
    [
        (named('name: a, labels: {example.net/Role_1: A.b-c, empty: ""}, annotations: {Example.net/a: b c}'), []),
        (named("name: a, labels: {purpose: north hall}"), ["/metadata/labels/purpose"]),
        (named(f"name: a, labels: {{a: {'x' * 64}}}"), ["/metadata/labels/a"]),
        (named("name: a, labels: {a/b/c: x}"), ["/metadata/labels/a~1b~1c"]),
        (named("name: a, annotations: {a b: x}"), ["/metadata/annotations/a b"]),
        pytest.param(named(f"name: a, annotations: {{a: {'x' * 2**18}}}"), ["/metadata/annotations"], id="large"),
        (named("name: a.b", "Service"), ["/metadata/name"]),
        (config_map(data="{conf/a: x}"), ["/data"]),
        (workload(), []),
        (workload(labels="{app: a, version: 1.0+b}"), [f"{TEMPLATE}/metadata/labels/version"]),
        (workload(selector="{app: b}"), ["/spec/selector/matchLabels/app"]),
        (workload(container="Main"), [f"{TEMPLATE}/spec/containers/0/name"]),
    ],
)
def test_the_syntax_of_names_labels_and_keys_is_checked(text, pointers):
    assert [problem.pointer for problem in SchemaCatalog().check(document(text))] == pointers


def check_custom(root, schema, specs, **at_root):
    """Check one object for each spec; return (name, pointer) of the problems, and what is left to the server."""
    whole = {"type": "object", "properties": {"spec": {"type": "object", **schema}}, **at_root}
    version = {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": whole}}
    spec = {"group": "example.net", "scope": "Cluster", "names": {"kind": "Range", "plural": "ranges"}}
    trees = [
        {
            "apiVersion": "apiextensions.k8s.io/v1",
            "kind": "CustomResourceDefinition",
            "metadata": {"name": "ranges.example.net"},
            "spec": spec | {"versions": [version]},
        },
        *(
            {"apiVersion": "example.net/v1", "kind": "Range", "metadata": {"name": name}, "spec": item}
            for name, item in specs.items()
        ),
    ]
    (root / "all.json").write_text("\n".join(map(json.dumps, trees)))
    report = check_repository(CheckRequest(root))
    return [(problem.object.name, problem.pointer) for problem in report.problems], report.server_only


def rules(*texts):
    return {"x-kubernetes-validations": [{"rule": text} for text in texts]}


def test_the_cel_rules_of_a_definition_see_defaults_and_escaped_names(tmp_path):
    members = {
        "low": NUMBER,
        "high": NUMBER | {"default": 10},
        "namespace": TEXT | {"default": "lab"},
        "ports": {"type": "array", "items": NUMBER | rules("self != 23")},
    }
    schema = {"properties": members, **rules("self.low <= self.high", "has(self.__namespace__)")}
    specs = {"good": {"low": 1}, "above": {"low": 20}, "port": {"low": 1, "ports": [22, 23]}, "root": {"low": 1}}
    result = check_custom(tmp_path, schema, specs, **rules("self.metadata.name != 'root'"))
    assert result == ([("above", "/spec"), ("port", "/spec/ports/1"), ("root", "")], ())


def test_rules_that_only_the_server_can_evaluate_are_left_to_it(tmp_path):
    members = {
        "wait": TEXT | {"format": "duration"},
        "limit": TEXT | {"format": "duration"},
        "vlans": {"type": "array", "items": NUMBER, "x-kubernetes-list-type": "set"},
    }
    texts = ("self == oldSelf", "self.wait < self.limit", "self.vlans == [1, 2]", "self.vlans.isSorted()")
    specs = {"a": {"wait": "90s", "limit": "1h", "vlans": [2, 1]}}
    assert check_custom(tmp_path, {"properties": members, **rules(*texts)}, specs) == ([], ("some CEL rules of Range",))


def test_one_of_counts_defaults_and_formats(tmp_path):
    branches = [{"required": ["a"]}, {"required": ["b"]}, {"required": ["c"], "properties": {"c": {"format": "cidr"}}}]
    schema = {"properties": {"a": TEXT, "b": TEXT, "c": TEXT}, "oneOf": branches}
    specs = {"one": {"c": "192.0.2.0/24"}, "two": {"a": "x", "b": "x"}, "format": {"c": "hall"}}
    assert check_custom(tmp_path, schema, specs)[0] == [("two", "/spec"), ("format", "/spec")]
    schema = {"properties": {"a": TEXT | {"default": "x"}, "b": TEXT}, "oneOf": branches[:2]}
    assert check_custom(tmp_path, schema, {"one": {}, "two": {"b": "x"}})[0] == [("two", "/spec")]


@pytest.mark.parametrize(
    ("file", "text", "code"),
    [
        ("trust.yaml", "", ErrorCode.POLICY_INVALID),
        ("trust.yaml", "# to do\n---\n", ErrorCode.POLICY_INVALID),
        ("trust.yaml", config_map(), ErrorCode.POLICY_INVALID),
        ("consents/a.yaml", "", ErrorCode.MISPLACED),
        ("consents/a.yaml", f"{json.dumps(a_consent())}\n---\n{config_map()}", ErrorCode.MISPLACED),
    ],
)
def test_a_control_file_has_to_hold_what_its_path_promises(tmp_path, file, text, code):
    (tmp_path / ".gitops-ctl/consents").mkdir(parents=True)
    (tmp_path / ".gitops-ctl" / file).write_text(text)
    assert codes(check_repository(CheckRequest(tmp_path)).problems) == [code]
