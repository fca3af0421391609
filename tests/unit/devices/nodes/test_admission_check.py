"""Nothing is written until the admission policies are verified.

tests/cluster/devices/test_rollout_admission.py checks that a real server denies the probes with the expected messages.
"""

import copy
from typing import Any

import pytest

from gitops_ctl.api.names import LOGIN_RECORD_SECRET
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, Forbidden
from gitops_ctl.devices.nodes.admission_check import (
    AdmissionProbe,
    build_probes,
    check_binding,
    check_policy,
    load_shipped_policies,
    verify_denials,
    verify_policies,
)
from gitops_ctl.devices.nodes.deployments.rbac import check_role
from gitops_ctl.kube.client import KubeClient
from tests.support.devices.nodes.admission_check import proven
from tests.support.devices.nodes.harness import NODES, DeviceHarness, with_device_harness
from tools.render_install import chart_objects

pytestmark = pytest.mark.ci

ON = {"managedTopology": {"enabled": True, "namespaces": ["campus"]}}
NAME = "gitops-ctl-device-nodes"
WANTED: Any = load_shipped_policies()[NAME]


def rendered(kind: str) -> dict[str, Any]:
    result = {obj["metadata"]["name"]: obj for obj in chart_objects(ON) if obj["kind"] == kind}
    return {name: obj for name, obj in result.items() if name in load_shipped_policies()}


def test_the_chart_installs_every_policy_and_its_binding_as_they_are_asked_for() -> None:
    policies, bindings = rendered("ValidatingAdmissionPolicy"), rendered("ValidatingAdmissionPolicyBinding")
    assert policies.keys() == bindings.keys() == load_shipped_policies().keys()
    for name, desired in load_shipped_policies().items():
        assert check_policy(policies[name], desired) == ""
        assert check_binding(bindings[name], desired, namespace="gitops-ctl-system") == ""


def test_the_chart_does_not_switch_managed_topology_on_without_its_policies() -> None:
    with pytest.raises(Exception, match=r"needs admission\.enabled"):
        chart_objects({**ON, "admission": {"enabled": False}})


def changed(obj: Any, *path: str | int, to: Any) -> Any:
    result = copy.deepcopy(obj)
    place = result
    for step in path[:-1]:
        place = place[step]
    place[path[-1]] = to
    return result


@pytest.mark.parametrize(
    ("live", "says"),
    [
        (None, "does not exist"),
        (changed(WANTED, "spec", "failurePolicy", to="Ignore"), "differs from the one in this release"),
        (changed(WANTED, "spec", "validations", 0, "expression", to="true"), "differs from the one in this release"),
        (
            changed(WANTED, "spec", "validations", to=WANTED["spec"]["validations"][1:]),
            "differs from the one in this release",
        ),
        ({**changed(WANTED, "metadata", "generation", to=2), "status": {"observedGeneration": 1}}, "has not processed"),
        (
            {**WANTED, "status": {"typeChecking": {"expressionWarnings": [{"fieldRef": "spec.variables[0]"}]}}},
            "warns about spec.variables[0]",
        ),
    ],
    ids=["absent", "ignores", "always-true", "a-rule-less", "older", "warned"],
)
def test_another_policy_than_that_of_the_release_is_no_proof(live: Any, says: str) -> None:
    assert says in check_policy(live, WANTED)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("change", "says"),
    [
        ({"validationActions": ["Warn"]}, "does not deny"),
        ({"policyName": "other"}, "does not deny"),
        ({"paramRef": {"namespace": "other", "name": "gitops-ctl-admission"}}, "not in namespace"),
        ({"matchResources": {"namespaceSelector": {"matchLabels": {"a": "b"}}}}, "is narrowed"),
        ({"matchResources": {"objectSelector": {"matchLabels": {"a": "b"}}}}, "is narrowed"),
    ],
    ids=["warns", "other-policy", "other-parameter", "some-namespaces", "some-objects"],
)
def test_a_binding_that_does_not_deny_everywhere_is_no_proof(change: dict[str, Any], says: str) -> None:
    binding = rendered("ValidatingAdmissionPolicyBinding")[NAME]
    live = {**binding, "spec": {**binding["spec"], **change}}
    assert says in check_binding(live, WANTED, namespace="gitops-ctl-system")
    assert check_binding(None, WANTED, namespace="gitops-ctl-system") == "it has no binding"


NODE_ROLE: Any = {
    "rules": [
        {"apiGroups": [""], "resources": ["nodes"], "verbs": ["get"]},
        {"apiGroups": [""], "resources": ["nodes/status"], "verbs": ["patch"]},
        {"apiGroups": ["gitops-ctl.dev"], "resources": ["syncs"], "verbs": ["get"]},
    ]
}
MORE: Any = {"apiGroups": [""], "resources": ["secrets"], "verbs": ["get", "list"]}


@pytest.mark.parametrize(
    ("live", "says"),
    [
        (None, "does not exist"),
        ({**NODE_ROLE, "aggregationRule": {"clusterRoleSelectors": []}}, "aggregated"),
        ({"rules": [*NODE_ROLE["rules"], MORE]}, "also grants get secrets, list secrets"),
        ({"rules": NODE_ROLE["rules"][:1]}, "does not grant get syncs, patch nodes/status"),
        (changed(NODE_ROLE, "rules", 0, "verbs", to=["*"]), "also grants * nodes"),
        (changed(NODE_ROLE, "rules", 0, "apiGroups", to=["*"]), "also grants get nodes"),
        (
            {"rules": [*NODE_ROLE["rules"], {"nonResourceURLs": ["/metrics"], "verbs": ["get"]}]},
            "not part of this release",
        ),
    ],
    ids=["absent", "aggregated", "more", "less", "any-verb", "any-group", "urls"],
)
def test_a_role_of_a_worker_that_is_not_that_of_the_release_is_no_proof(live: Any, says: str) -> None:
    assert check_role(NODE_ROLE, "app-hosting-read-write") == ""
    assert says in check_role(live, "app-hosting-read-write")


class RefusingClient(KubeClient):
    """A server that answers every write with one refusal."""

    def __init__(self, output: str) -> None:
        self.said, self.sent = output, []  # type: ignore[var-annotated]

    async def create(self, path: str, body: Any, **options: Any) -> Any:
        self.sent.append((path, options))
        if self.said:
            raise Forbidden(self.said)
        return body


PROBE = AdmissionProbe(NAME, "/api/v1/nodes", {"kind": "Node"}, "lacks")


@pytest.mark.parametrize(
    ("said", "why"),
    [
        ("", "was admitted"),
        ('nodes is forbidden: User "x" cannot create resource', "another response: nodes is forbidden"),
        (
            f"ValidatingAdmissionPolicy '{NAME}' with binding '{NAME}' denied request: not by x",
            "denied request: not by x",
        ),
        ("ValidatingAdmissionPolicy 'other' with binding 'other' denied request: it lacks", "another response"),
    ],
    ids=["let-in", "no-right", "another-rule", "another-policy"],
)
async def test_only_the_words_of_the_rule_are_a_proof(said: str, why: str) -> None:
    with pytest.raises(BlockedError) as caught:
        await verify_denials(RefusingClient(said), [PROBE])
    assert caught.value.code is ErrorCode.ADMISSION_UNPROVEN
    assert why in caught.value.message
    assert NAME in caught.value.subject


async def test_what_is_refused_in_the_words_of_the_rule_is_proven_and_nothing_is_stored() -> None:
    server = RefusingClient(f"ValidatingAdmissionPolicy '{NAME}' with binding '{NAME}' denied request: it lacks a name")
    await verify_denials(server, [PROBE])
    assert server.sent == [("/api/v1/nodes", {"dry_run": True})]
    assert {probe.policy for probe in build_probes("a")} <= load_shipped_policies().keys()


def test_a_room_on_a_server_that_refuses_nothing_writes_nothing_and_says_why() -> None:
    async def scenario(harness: DeviceHarness) -> None:
        harness.prove = verify_policies
        await harness.policy()
        await harness.device()
        controller = await harness.start()
        await harness.clock.sleep(120.0)
        assert [call for call in harness.writes if call.verb != "dry-run"] == []
        assert not await harness.get(f"{NODES}/access-1")
        assert {entry[1] for entry in harness.told} == {ErrorCode.ADMISSION_UNPROVEN.reason}
        with pytest.raises(BlockedError):
            controller.require_writable()
        # Installing them is enough; no restart is needed.
        controller.verify_admission = proven
        await harness.ready()

    with_device_harness(scenario)


class Installed:
    """A cluster with the chart's roles and policies, but without one policy."""

    def __init__(self, policy: str) -> None:
        trees = [obj for obj in chart_objects(ON) if obj["metadata"]["name"] != policy]
        self._trees = {(obj["kind"].lower(), obj["metadata"]["name"]): obj for obj in trees}

    async def find(self, path: str) -> Any:
        plural, name = path.split("/")[-2:]
        return self._trees.get((plural.replace("policies", "policy").removesuffix("s"), name))


@pytest.mark.parametrize("policy", ["gitops-ctl-config-status", "gitops-ctl-device-operations"])
async def test_a_missing_policy_is_named(monkeypatch: pytest.MonkeyPatch, policy: str) -> None:
    monkeypatch.setattr("gitops_ctl.devices.nodes.admission_check.build_probes", lambda _namespace: ())
    with pytest.raises(BlockedError) as caught:
        await verify_policies(Installed(policy), "gitops-ctl-system")
    assert caught.value.subject == f"ValidatingAdmissionPolicy/{policy}"


def test_a_role_without_the_right_to_a_secret_of_the_workers_is_no_proof() -> None:
    devices = {"apiGroups": ["cisco.vk"], "resources": ["ciscodevices"], "verbs": ["list", "watch"]}
    assert f"secrets/{LOGIN_RECORD_SECRET}" in check_role({"rules": [devices]}, "app-hosting-device-read")
