"""The table of validation cases, run against the models and the JSON Schemas.

tests/cluster/api/test_crds.py runs the same table against a real API server.
"""

import jsonschema_rs
import pytest

from gitops_ctl.api.base import parse
from gitops_ctl.api.kinds import ALL_KINDS
from gitops_ctl.api.schemas.crd import build_structural_schema, get_custom_kind
from gitops_ctl.core.errors import Refused
from tests.support.api.rules import CASES, Case
from tests.support.api.violations import full_objects, violations

pytestmark = pytest.mark.ci

MODELS = {get_custom_kind(model).kind: model for model in ALL_KINDS}
SCHEMAS = {
    kind: jsonschema_rs.Draft202012Validator(
        build_structural_schema(model), validate_formats=True, pattern_options=jsonschema_rs.RegexOptions()
    )
    for kind, model in MODELS.items()
}
FULL = full_objects()
EXCLUDED = {
    "GitSource": ["tag"],
    "Proposal": ["revert", "resolve", "ratify"],
    "Sync": ["digest", "plugin", "digest"],
    "TalosCluster": ["helm"],
    "TalosOperation": ["machineConfig", "kubernetes"],
    "TopologySource": ["nodeLabels", "configMap", "tlsClientCertificateSecretRef"],
    "IOSXESoftwareRollout": [
        "device",
        "devices",
        "catalystCenter",
        "localPath",
        "localPathSHA256",
        "deviceFile",
        "stored",
        "activationWindow",
    ],
    "IOSXESoftwareUpgrade": ["configMapRef", "preinstalled", "deviceFile", "localPath", "localPathSHA256"],
    "NetworkController": ["prunePolicy"],
    "NetworkControllerConfig": ["configMapRef"],
}
EXCLUDED_STATUS = {"IOSXESoftwareUpgrade": ["revocationReason"]}
"""Fields that are mutually exclusive with others, so that a full object lacks them."""
NAMES = [case.name for case in CASES]


@pytest.mark.parametrize("case", CASES, ids=NAMES)
def test_model_accepts_valid_and_rejects_invalid_case(case: Case):
    model = MODELS[case.good["kind"]]
    assert parse(model, case.good).to_dict()["kind"] == case.good["kind"]
    for bad in (case.bad, *case.extra_bad):
        with pytest.raises(Refused):
            parse(model, bad)


# JSON Schema cannot express CEL rules or unique list keys.
@pytest.mark.parametrize(
    "case", [case for case in CASES if not case.cel and "Duplicate" not in case.error], ids=lambda case: case.name
)
def test_schema_accepts_valid_and_rejects_invalid_case(case: Case):
    schema = SCHEMAS[case.good["kind"]]
    assert [error.message for error in schema.iter_errors(case.good)] == []
    for bad in (case.bad, *case.extra_bad):
        assert not schema.is_valid(bad), bad


def test_full_object_has_every_field():
    for kind, full in FULL.items():
        schema = build_structural_schema(MODELS[kind])
        assert list(_absent(schema["properties"]["spec"], full["spec"])) == EXCLUDED.get(kind, [])
        if "status" in schema["properties"]:
            # The verdict is in no status model.
            absent = [name for name in _absent(schema["properties"]["status"], full["status"]) if name != "verdict"]
            assert absent == EXCLUDED_STATUS.get(kind, [])


def _absent(node, value):
    for name, part in node.get("properties", {}).items():
        if name in value:
            yield from _absent(part, value[name])
        else:
            yield name
    if "items" in node:
        yield from _absent(node["items"], value[0])


@pytest.mark.slow
@pytest.mark.parametrize("kind", FULL)
def test_every_keyword_of_the_schema_holds_in_the_model_too(kind):
    parse(MODELS[kind], FULL[kind])
    for broken in violations(build_structural_schema(MODELS[kind]), FULL[kind]):
        with pytest.raises(Refused):
            parse(MODELS[kind], broken.tree)
        if not broken.keyword.startswith("x-"):  # JSON Schema ignores the extensions of Kubernetes
            assert not SCHEMAS[kind].is_valid(broken.tree), f"{broken.path} {broken.keyword}"


def test_every_cel_rule_has_a_case_that_breaks_it():
    output = [item["message"] for model in MODELS.values() for item in _rules(build_structural_schema(model))]
    assert output
    assert [message for message in output if not any(case.cel and case.error in message for case in CASES)] == []


def _rules(node):
    # Transition rules need an API server: see tests/cluster/clusters/talos/test_talos_kinds.py.
    yield from (rule for rule in node.get("x-kubernetes-validations", []) if "oldSelf" not in rule["rule"])
    for part in (*node.get("properties", {}).values(), *([node["items"]] if "items" in node else [])):
        yield from _rules(part)
