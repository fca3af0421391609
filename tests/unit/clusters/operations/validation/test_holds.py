"""The consent rule of a Sync agrees with the admission policy that the API server enforces."""

from itertools import product

import pytest
import yaml

from gitops_ctl.api.names import ANNOTATION_CONFIRM_SWITCH, ICHOR_GROUP, VERSION
from gitops_ctl.api.schemas.manifests import find_manifest
from gitops_ctl.clusters.operations.validation.holds import check_consent
from gitops_ctl.documents.cel.admission_policy import compile_policies
from gitops_ctl.documents.cel.match_resources import AdmissionSubject
from gitops_ctl.documents.rules.holds import HoldInputs

pytestmark = pytest.mark.library("cel-expr-python")

SPECS = ({}, {"cni": {}}, {"cni": {"kubeProxy": "enabled"}}, {"cni": {"kubeProxy": "replaced"}})
METADATA = (
    {},
    {"annotations": {"other": "replaced"}},
    *({"annotations": {ANNOTATION_CONFIRM_SWITCH: value}} for value in ("", "enabled", "replaced", "Replaced")),
)


def test_the_rule_and_the_admission_policy_refuse_the_same_updates_in_the_same_words():
    policy = compile_policies(yaml.safe_load_all((find_manifest("policies") / "kube-proxy-consent.yaml").read_text()))
    clusters = [
        {"metadata": {"name": "north", **metadata}, "spec": spec} for metadata, spec in product(METADATA, SPECS)
    ]
    outcomes = set()

    for new, old in product(clusters, [None, *clusters]):
        denials = policy.evaluate(AdmissionSubject(new, old, ICHOR_GROUP, VERSION, "talosclusters"))
        hold = check_consent(HoldInputs(new, old))

        assert [denial.message.partition(": ")[2] for denial in denials] == ([hold.message] if hold else []), (old, new)
        outcomes.add(hold is None)

    assert outcomes == {True, False}
