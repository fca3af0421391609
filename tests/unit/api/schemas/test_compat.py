"""An installed CRD that would prune a field is detected before anything is written."""

import copy

import pytest

from gitops_ctl.api.gitops.kinds import GitSource
from gitops_ctl.api.kinds import ALL_KINDS
from gitops_ctl.api.schemas.compat import require_fields
from gitops_ctl.api.schemas.crd import build_crd
from gitops_ctl.core.errors import Refused


def properties(crd, *path):
    schema = crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"]
    for step in path:
        schema = schema["properties"][step]
        schema = schema.get("items", schema)
    return schema["properties"]


@pytest.mark.ci
@pytest.mark.parametrize("kind", ALL_KINDS, ids=lambda kind: kind.__name__)
def test_current_crds_are_compatible(kind):
    require_fields(build_crd(kind), needed=build_crd(kind))


@pytest.mark.parametrize(
    ("path", "field", "shown"),
    [
        (("status",), "firstSeen", "status.firstSeen"),
        (("status", "accepted"), "keySetDigest", "status.accepted.keySetDigest"),
        (("status", "firstSeen"), "tip", "status.firstSeen[].tip"),
        (("status",), "verdict", "status.verdict"),
    ],
    ids=["member", "nested", "in a list", "verdict"],
)
def test_crd_without_a_field_is_rejected_with_its_path(path, field, shown):
    old = copy.deepcopy(build_crd(GitSource))
    del properties(old, *path)[field]
    with pytest.raises(Refused, match=shown.replace("[", r"\[").replace("]", r"\]")) as caught:
        require_fields(old, needed=build_crd(GitSource))
    assert caught.value.reason == "CrdOutdated"


def test_newer_crd_with_more_fields_is_compatible():
    newer = copy.deepcopy(build_crd(GitSource))
    properties(newer, "spec")["later"] = {"type": "string"}
    require_fields(newer, needed=build_crd(GitSource))
