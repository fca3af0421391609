"""The rules of IOSXEConfig and DeviceOperation, and who may write their status, under the chart's roles and policies."""

import pytest

from gitops_ctl.api.names import DEVICE_RECORDS
from tests.support.api.device_operations import an_operation
from tests.support.devices.config.configs import a_config, a_plan
from tests.support.devices.upgrades.admission_policies import open_policy_harness
from tests.support.waiting import block_until

pytestmark = [pytest.mark.cluster, pytest.mark.slow, pytest.mark.timeout(300)]

GRANT = {"grant": {"generation": 1, "state": "Granted"}}
VERDICT = {"verdict": {"ready": "True", "reason": "InSync"}}
REPORT = {"plan": a_plan(), "ownership": "x" * 400_000, "attempt": "opaque"}


def configs(harness):
    return f"/apis/config.cisco.vk/v1alpha1/namespaces/{harness.namespace}/iosxeconfigs"


def write_status(harness, role, status):
    return harness[role].merge(f"{configs(harness)}/access-1/status?dryRun=All", {"status": status})


@pytest.fixture(scope="module")
def harness(control_plane):
    with open_policy_harness(control_plane) as made:
        assert made["admin"].post(configs(made), a_config()).status == 201
        block_until(lambda: write_status(made, "admin", GRANT).status == 403, timeout_s=30)
        yield made
        made["admin"].delete(f"{configs(made)}/access-1")


@pytest.mark.parametrize(
    ("role", "status", "is_allowed"),
    [
        ("manager", GRANT, True),
        ("manager", REPORT, False),
        ("network worker", REPORT, True),
        ("network worker", GRANT, False),
        ("manager", VERDICT, True),
        ("network worker", VERDICT, False),
        ("unbound worker", REPORT, False),
        ("admin", REPORT, False),
    ],
    ids=lambda value: next(iter(value)) if isinstance(value, dict) else None,
)
def test_the_manager_writes_the_grant_and_the_worker_the_rest(harness, role, status, is_allowed):
    reply = write_status(harness, role, status)
    assert (reply.status, "gitops-ctl-config-status" in reply.message) == ((200, False) if is_allowed else (403, True))


@pytest.mark.parametrize("role", ["manager", "network worker"])
def test_manager_and_worker_see_the_objects_and_cannot_change_a_spec(harness, role):
    assert harness[role].get(configs(harness)).status == 200
    assert harness[role].merge(f"{configs(harness)}/access-1", {"spec": {"driftPolicy": "revert"}}).status == 403


def test_the_manager_may_check_the_definition(harness):
    path = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/iosxeconfigs.config.cisco.vk"
    assert harness["manager"].get(path).status == 200


def test_a_new_object_only_reports(harness):
    spec = harness["admin"].get(f"{configs(harness)}/access-1").body["spec"]
    assert (spec["driftPolicy"], spec["driftDetectInterval"], spec["writeStartup"]) == ("report", "5m", True)


@pytest.mark.parametrize(
    "spec",
    [
        {"deviceRef": {"name": "access-2"}},
        {"driftDetectInterval": "29s"},
        {"confirmTimeoutSeconds": 119},
        {"modelSource": {"resolved": False}},
        {"secretRefs": [{"pointer": "system", "name": "users", "key": "admin"}]},
        {"cli": [{"name": "banner", "content": "one"}, {"name": "banner", "content": "two"}]},
    ],
    ids=lambda spec: next(iter(spec)),
)
def test_the_server_refuses_a_bad_spec(harness, spec):
    reply = harness["admin"].merge(f"{configs(harness)}/access-1", {"spec": spec})
    assert reply.status == 422
    assert f"spec.{next(iter(spec))}" in reply.message


def test_a_diagnostic_command_names_the_authenticated_user_and_only_the_worker_reports(harness):
    admin, path = harness["admin"], f"/apis/ops.cisco.vk/v1alpha1/namespaces/{harness.namespace}/deviceoperations"
    review = {"apiVersion": "authentication.k8s.io/v1", "kind": "SelfSubjectReview"}
    user = admin.post("/apis/authentication.k8s.io/v1/selfsubjectreviews", review).body["status"]["userInfo"][
        "username"
    ]
    block_until(lambda: admin.post(f"{path}?dryRun=All", an_operation(user="someone-else")).status == 403, timeout_s=30)
    assert admin.post(path, an_operation("show clock | redirect flash:a", user=user)).status == 422
    assert admin.post(path, an_operation(user=user)).status == 201
    assert admin.merge(f"{path}/check", {"spec": {"requestedBy": "someone-else"}}).status == 422
    answers = {
        role: harness[role].merge(f"{path}/check/status", {"status": {"phase": "Running"}}).status
        for role in ("admin", "manager", "unbound worker", "network worker")
    }
    assert answers == {"admin": 403, "manager": 403, "unbound worker": 403, "network worker": 200}
    assert harness["network worker"].delete(f"{path}/check").status == 200


def test_only_the_manager_writes_the_records_of_the_devices_and_no_other_config_map(harness):
    def apply(role, name):
        body = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}, "data": {"campus": "1:"}}
        return harness[role].apply(f"/api/v1/namespaces/{harness.namespace}/configmaps/{name}", body)

    assert [apply("manager", name).status for name in (DEVICE_RECORDS, "other")] in ([200, 403], [201, 403])

    # The API server loads each policy by itself, and the fixture has waited for another one.
    block_until(lambda: apply("admin", DEVICE_RECORDS).status == 403, timeout_s=30)
    refused = apply("admin", DEVICE_RECORDS)
    assert (refused.status, "gitops-ctl-status-writers" in refused.message) == (403, True)
