"""The RBAC objects for a Sync's ServiceAccount. tests/cluster/cli/test_cli_rights.py tests their effect."""

import pytest

from gitops_ctl.core.ids import GroupVersionKind, ObjectId
from gitops_ctl.kube.resources import Resource
from gitops_ctl.workflows.bootstrap.rbac import RbacOptions, ServiceAccountRef, build_rbac

pytestmark = pytest.mark.ci

ACCOUNT = ServiceAccountRef("team", "applier")
APPLY = ["get", "create", "patch", "delete"]
SYNCS = ("team", "syncs", None, APPLY)
POLICY = "ValidatingAdmissionPolicy.admissionregistration.k8s.io"
BINDING = "ValidatingAdmissionPolicyBinding.admissionregistration.k8s.io"


def build(*objects, **options):
    """An object is `Kind.group/namespace/name`; without a namespace its kind is cluster-scoped."""
    resources = {
        item: Resource(GroupVersionKind(item.group, "v1", item.kind), f"{item.kind.lower()}s", bool(item.namespace))
        for item in map(ObjectId.parse, objects)
    }
    return build_rbac(ACCOUNT, resources, RbacOptions(**options))


def granted(rights, subject="applier"):
    """Return the namespace, resource, names and verbs that the bindings grant to a ServiceAccount."""
    roles = {(right["kind"], right["metadata"].get("namespace"), right["metadata"]["name"]): right for right in rights}
    return [
        (where, resource, rule.get("resourceNames"), rule["verbs"])
        for binding in rights
        if [item["name"] for item in binding.get("subjects", ())] == [subject]
        for where in [binding["metadata"].get("namespace")]
        for rule in roles[binding["roleRef"]["kind"], where, binding["roleRef"]["name"]]["rules"]
        for resource in rule["resources"]
    ]


def test_a_kind_is_granted_only_in_the_namespaces_that_use_it():
    rights = build("Secret/a/one", "Secret/a/two", "ConfigMap/b/one")
    assert granted(rights) == [("a", "secrets", None, APPLY), ("b", "configmaps", None, APPLY), SYNCS]
    assert {right["kind"] for right in rights} == {"Role", "RoleBinding"}


def test_cluster_scoped_objects_and_those_beside_the_manager_are_granted_by_name():
    assert granted(build("Namespace/a", "ConfigMap/gitops-ctl-system/fleet")) == [
        ("gitops-ctl-system", "configmaps", ["fleet"], APPLY),
        ("gitops-ctl-system", "configmaps", ["fleet"], ["topology"]),
        (None, "namespaces", ["a"], APPLY),
        (None, "namespaces", None, ["create"]),
        SYNCS,
    ]


def test_the_wide_form_grants_each_kind_everywhere():
    rights = build("Secret/a/one", "Namespace/a", cluster_wide=True)
    assert granted(rights) == [(None, "namespaces", None, APPLY), (None, "secrets", None, APPLY), SYNCS]
    assert rights[0]["metadata"]["name"] == "team-applier"


@pytest.mark.parametrize("cluster_wide", [False, True])
def test_no_form_reaches_our_policies_their_lists_or_other_syncs(cluster_wide):
    ours = (
        f"{POLICY}/gitops-ctl-owner-marks",
        f"{BINDING}/gitops-ctl-owner-marks",
        "ConfigMap/gitops-ctl-system/gitops-ctl-admission",
        "Sync.gitops-ctl.dev/other/main",
    )
    rights = build(*ours, f"{BINDING}/own", cluster_wide=cluster_wide)
    assert granted(rights) == [(None, "validatingadmissionpolicybindings", ["own"], APPLY), SYNCS]


def test_the_verbs_that_admission_checks_are_granted_with_their_kind():
    assert ("a", "ciscodevices", None, ["topology"]) in granted(build("CiscoDevice.cisco.vk/a/one"))


def test_escalation_is_for_the_roles_of_the_account_by_name_and_in_their_namespace():
    objects = ("Role.rbac.authorization.k8s.io/a/reader", "RoleBinding.rbac.authorization.k8s.io/b/readers")
    rights = granted(build(*objects, "Role.example.net/a/actor", escalate=True))
    assert [right for right in rights if "bind" in right[3]] == [("a", "roles", ["reader"], ["bind", "escalate"])]


def test_the_manager_may_watch_custom_kinds_and_never_secrets():
    objects = ("Port.example.net/a/one", "Secret/a/one", "ConfigMap/a/one")
    assert granted(build(*objects), "gitops-ctl-manager") == [(None, "ports", None, ["list", "watch"])]
    assert granted(build(*objects, watch=False), "gitops-ctl-manager") == []


def test_accounts_of_two_namespaces_never_share_a_role():
    assert ServiceAccountRef("a-b", "c").role != ServiceAccountRef("a", "b-c").role


def test_model_deployments_are_granted_like_any_workload():
    assert granted(build("ModelDeployment.gitops-ctl.dev/a/chat")) == [("a", "modeldeployments", None, APPLY), SYNCS]
