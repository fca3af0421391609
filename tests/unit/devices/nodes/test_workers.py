"""A namespace's worker objects, and the proof that a worker loaded a device's configuration."""

import json
from dataclasses import replace
from typing import Any

import pytest

from gitops_ctl import __version__
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.device import decode_device
from gitops_ctl.devices.model.names import service_account_username
from gitops_ctl.devices.nodes.deployments.plan import (
    DesiredObject,
    Plane,
    WorkerNamespace,
    desired_digest,
    desired_objects,
    plan_teardown,
    pod_labels,
    pod_template,
    template_digest,
)
from gitops_ctl.devices.nodes.lifecycle.plan.worker_revision import (
    GnoiInputs,
    RevisionProof,
    WorkerDeployment,
    desired_revision,
    gnoi_condition,
    prove_app_revision,
    prove_network_revision,
    validate_gnoi_spec,
)
from gitops_ctl.devices.nodes.options import ManagedTopologyOptions, WorkerAccess
from tests.support.devices.nodes.objects import (
    APP_ACCOUNT,
    NAMESPACE,
    NETWORK_ACCOUNT,
    NOW,
    bound,
    deployment,
    device,
    node,
    pod,
)

OPTIONS = ManagedTopologyOptions(worker_image="gitops-ctl:1")
TENANT = WorkerNamespace(
    namespace=NAMESPACE,
    accounts={Plane.NODE: APP_ACCOUNT, Plane.NETWORK: NETWORK_ACCOUNT},
    secrets=("login",),
    lease_namespace="leases",
)


def objects(options: ManagedTopologyOptions = OPTIONS, tenant: WorkerNamespace = TENANT) -> dict[str, Any]:
    """Everything that is wanted, by kind and name; None where it has to be absent."""
    return {f"{item.resource.gvk.kind}/{item.name}": item.manifest for item in desired_objects(tenant, options)}


def test_namespaces_whose_leases_are_in_one_place_share_no_object() -> None:
    ours, theirs = (
        {(item.resource, item.namespace, item.name) for item in desired_objects(tenant, OPTIONS)}
        for tenant in (TENANT, replace(TENANT, namespace="other"))
    )
    assert not ours & theirs


def test_a_worker_can_pull_its_image_and_write_its_journal() -> None:
    deployed = objects(replace(OPTIONS, worker_pull_secrets=("registry",)))[f"Deployment/{NETWORK_ACCOUNT}"]
    spec = deployed["spec"]["template"]["spec"]
    assert (spec["imagePullSecrets"], spec["securityContext"]["fsGroup"]) == ([{"name": "registry"}], 65532)


def test_a_worker_names_no_user_or_group_where_the_platform_assigns_them() -> None:
    deployed = objects(replace(OPTIONS, worker_fs_group=0))[f"Deployment/{NETWORK_ACCOUNT}"]
    assert set(deployed["spec"]["template"]["spec"]["securityContext"]) == {"runAsNonRoot", "seccompProfile"}


def test_two_accounts_and_two_deployments_serve_a_namespace() -> None:
    result = objects()
    for account in (APP_ACCOUNT, NETWORK_ACCOUNT):
        spec = result[f"Deployment/{account}"]["spec"]
        assert (spec["replicas"], spec["strategy"]) == (1, {"type": "Recreate"})
        assert spec["template"]["spec"]["serviceAccountName"] == account
        assert f"ServiceAccount/{account}" in result
    arguments = result[f"Deployment/{NETWORK_ACCOUNT}"]["spec"]["template"]["spec"]["containers"][0]["args"]
    assert arguments[:4] == ["worker", "device", "--plane=network", "--namespace=campus"]


def test_secrets_are_granted_by_name_and_mounted_nowhere() -> None:
    result = objects()
    assert result[f"Role/{NETWORK_ACCOUNT}-secrets"]["rules"][0]["resourceNames"] == ["login"]
    assert not [text for text in (json.dumps(obj) for obj in result.values()) if '"secret"' in text]


def test_a_namespace_without_secrets_has_no_role_for_them() -> None:
    result = objects(tenant=replace(TENANT, secrets=()))
    assert result[f"Role/{NETWORK_ACCOUNT}-secrets"] is None
    assert result[f"RoleBinding/{NETWORK_ACCOUNT}-secrets"] is None


def test_another_device_or_secret_changes_no_template() -> None:
    more = replace(TENANT, secrets=("login", "login-2"))
    for plane in Plane:
        assert desired_digest(TENANT, plane, OPTIONS) == desired_digest(more, plane, OPTIONS)


def test_leases_elsewhere_get_the_lease_role_only() -> None:
    elsewhere = [item for item in desired_objects(TENANT, OPTIONS) if item.namespace == "leases" and item.manifest]
    [binding] = elsewhere
    obj: Any = binding.manifest
    assert obj["roleRef"]["name"] == "cisco-virtual-kubelet-network-management-lease-read-write"


def test_a_disabled_plane_has_no_account_and_no_worker() -> None:
    result = objects(replace(OPTIONS, app_hosting=WorkerAccess.DISABLED))
    assert result[f"ServiceAccount/{APP_ACCOUNT}"] is None
    assert result[f"Deployment/{APP_ACCOUNT}"] is None
    assert result[f"Deployment/{NETWORK_ACCOUNT}"] is not None


def test_read_only_is_an_identity_without_a_node_writer_and_a_network_worker_that_claims_nothing() -> None:
    result = objects(replace(OPTIONS, app_hosting=WorkerAccess.READ_ONLY, network=WorkerAccess.READ_ONLY))
    assert result[f"ServiceAccount/{APP_ACCOUNT}"] is not None
    assert result[f"Deployment/{APP_ACCOUNT}"] is None
    container = result[f"Deployment/{NETWORK_ACCOUNT}"]["spec"]["template"]["spec"]["containers"][0]
    assert "--read-only" in container["args"]
    roles = {obj["roleRef"]["name"] for name, obj in result.items() if "Binding/" in name and obj}
    assert not [role for role in roles if "read-write" in role]


def test_the_journal_outlives_the_plane_and_the_last_device() -> None:
    assert objects()[f"PersistentVolumeClaim/{NETWORK_ACCOUNT}-journal"] is not None
    without_plane = desired_objects(
        TENANT, replace(OPTIONS, network=WorkerAccess.DISABLED, app_hosting=WorkerAccess.DISABLED)
    )
    for gone in (without_plane, plan_teardown(TENANT, OPTIONS)):
        assert [item.manifest for item in gone if item.name == NETWORK_ACCOUNT] == [None, None, None]
        assert "PersistentVolumeClaim" not in {item.resource.gvk.kind for item in gone}


def test_an_empty_namespace_loses_everything_but_the_journal_its_accounts_last() -> None:
    gone = plan_teardown(TENANT, OPTIONS)
    assert not [item for item in gone if item.manifest is not None]
    assert next(item.resource.gvk.kind for item in gone) == "Deployment"
    assert [item.resource.gvk.kind for item in gone][-2:] == ["ServiceAccount", "ServiceAccount"]
    kept = {item.name for item in desired_objects(TENANT, OPTIONS)} - {item.name for item in gone}
    assert kept == {f"{NETWORK_ACCOUNT}-journal"}


def carrier(one: DesiredObject) -> tuple[Any, Any]:
    obj: Any = one.manifest
    template = obj["spec"]["template"]
    [container] = template["spec"]["containers"]
    environment = {each["name"]: each["value"] for each in container["env"]}
    return template["metadata"]["annotations"][names.WORKER_TEMPLATE_DIGEST], environment


def test_the_digest_is_that_of_the_template_without_its_carriers() -> None:
    for plane in Plane:
        [one] = [
            each
            for each in desired_objects(TENANT, OPTIONS)
            if each.resource.gvk.kind == "Deployment" and each.name == TENANT.accounts[plane]
        ]
        annotation, environment = carrier(one)
        assert (
            annotation
            == environment[names.ENV_WORKER_TEMPLATE_DIGEST]
            == template_digest(pod_template(TENANT, plane, OPTIONS))
        )
        assert environment[names.ENV_MANAGED_TOPOLOGY] == "true"
        assert environment[names.ENV_WORKER_NAMESPACE] == NAMESPACE


def test_another_image_or_allowed_network_is_another_digest() -> None:
    digests = {
        desired_digest(TENANT, Plane.NETWORK, options)
        for options in (
            OPTIONS,
            replace(OPTIONS, worker_image="gitops-ctl:2"),
            replace(OPTIONS, image_source_allow=("127.0.0.0/8",)),
        )
    }
    assert len(digests) == 3


def test_a_strict_policy_and_a_lenient_option_reach_the_workers_and_the_defaults_say_nothing() -> None:
    def arguments(plane: Plane, tenant: WorkerNamespace, options: ManagedTopologyOptions) -> list[str]:
        container: Any = pod_template(tenant, plane, options)["spec"]
        return [item for item in container["containers"][0]["args"] if item.partition("=")[0] in desired]

    desired = {"--heartbeat-interval", "--evidence-freshness", "--unsaved-configuration"}
    desired |= {"--worker-poll", "--preflight-interval"}
    brisk = replace(OPTIONS, worker_poll_s=2.5, preflight_s=600.0)
    strict, lenient = replace(TENANT, freshness_s=60), replace(OPTIONS, unsaved_blocks=False)
    assert arguments(Plane.NODE, TENANT, OPTIONS) == arguments(Plane.NETWORK, TENANT, OPTIONS) == []
    assert arguments(Plane.NODE, strict, lenient) == ["--heartbeat-interval=12"]
    assert arguments(Plane.NETWORK, strict, OPTIONS) == ["--evidence-freshness=60"]
    lax = replace(TENANT, freshness_s=3600)
    assert arguments(Plane.NETWORK, lax, OPTIONS) == ["--evidence-freshness=3600"]
    assert arguments(Plane.NODE, lax, OPTIONS) == []
    assert arguments(Plane.NETWORK, TENANT, lenient) == ["--unsaved-configuration=warn"]
    assert arguments(Plane.NETWORK, TENANT, brisk) == ["--worker-poll=2.5", "--preflight-interval=600"]
    assert arguments(Plane.NODE, TENANT, brisk) == []


@pytest.mark.parametrize("plane", Plane)
def test_a_worker_is_told_the_file_in_which_the_private_cas_are_mounted(plane: Plane) -> None:
    options = replace(OPTIONS, image_source_ca="image-ca")
    spec: Any = pod_template(TENANT, plane, options)["spec"]
    [container] = spec["containers"]
    [volume] = [each for each in spec["volumes"] if "configMap" in each]
    [mount] = [each for each in container["volumeMounts"] if each["name"] == volume["name"]]
    assert volume["configMap"] == {"name": "image-ca", "optional": True}
    assert f"--image-source-ca-file={mount['mountPath']}/ca.crt" in container["args"]


def test_the_order_of_members_makes_no_other_digest() -> None:
    assert template_digest({"a": 1, "b": {"c": 1, "d": 2}}) == template_digest({"b": {"d": 2, "c": 1}, "a": 1})


# -- the proof -----------------------------------------------------------------------------------------------------


DIGEST = desired_digest(TENANT, Plane.NETWORK, OPTIONS)
VERSIONS = {"login": "5"}


def workplace(plane: Plane = Plane.NETWORK, **changes: Any) -> WorkerDeployment:
    account = TENANT.accounts[plane]
    digest = desired_digest(TENANT, plane, OPTIONS)
    made = WorkerDeployment(
        name=account,
        plane=plane,
        account=account,
        username=service_account_username(NAMESPACE, account),
        digest=digest,
        deployment=deployment(account, digest=digest),
        pods=(pod(account, digest=digest, labels=pod_labels(account, plane)),),
    )
    return replace(made, **changes)


def one_pod(**changes: Any) -> Any:
    return pod(NETWORK_ACCOUNT, **{"digest": DIGEST, "labels": pod_labels(NETWORK_ACCOUNT, Plane.NETWORK), **changes})


DESIRED = desired_revision(device(), digest=DIGEST, versions=VERSIONS)


def reporting(revision=DESIRED, *, pod_uid="pod-uid-1", material=True, release=__version__) -> Any:
    report = {"podUID": pod_uid, "release": release, "observedRevision": revision, "materialValid": material}
    return bound(device(), workerReport={**report, "message": "key"})


def proof(obj: Any = None, place: WorkerDeployment | None = None) -> RevisionProof:
    return prove_network_revision(obj or reporting(), place or workplace(), desired=DESIRED, now=NOW)


def test_the_revision_depends_on_template_and_versions_of_the_devices_secrets_only() -> None:
    assert desired_revision(device(), digest=DIGEST, versions={**VERSIONS, "other": "9"}) == DESIRED
    assert desired_revision(device(), digest=DIGEST, versions={"login": "6"}) != DESIRED
    assert desired_revision(device(), digest="sha256:0", versions=VERSIONS) != DESIRED


def test_a_report_of_the_sole_ready_pod_of_the_complete_deployment_proves_the_revision() -> None:
    result = proof()
    assert result.problem == ""
    stored = decode_device(bound(device(), networkWorkerRevision=result.revision)).network_worker_revision
    assert stored is not None
    assert stored.is_proven


@pytest.mark.parametrize("release", ["", "99.0.0"])
def test_a_worker_of_another_release_is_not_proven_so_no_upgrade_is_granted_to_it(release) -> None:
    result = proof(reporting(release=release))
    assert __version__ in result.problem
    assert not decode_device(bound(device(), networkWorkerRevision=result.revision)).network_worker_revision.is_proven


def test_a_proof_that_holds_is_not_written_again() -> None:
    first = proof()
    again = reporting()
    again["status"]["networkWorkerRevision"] = first.revision
    assert (
        prove_network_revision(again, workplace(), desired=DESIRED, now=NOW.replace(hour=1)).revision == first.revision
    )


@pytest.mark.parametrize(
    "place",
    [
        workplace(deployment=None),
        workplace(deployment=deployment(NETWORK_ACCOUNT, digest="sha256:0")),
        workplace(deployment=deployment(NETWORK_ACCOUNT, digest=DIGEST, generation=2)),
        workplace(deployment=deployment(NETWORK_ACCOUNT, digest=DIGEST, updatedReplicas=0)),
        workplace(pods=()),
        workplace(pods=(one_pod(ready="False"),)),
        workplace(pods=(one_pod(deletionTimestamp="2026-02-01T00:00:00Z"),)),
        workplace(pods=(one_pod(), one_pod(uid="pod-uid-2", deletionTimestamp="2026-02-01T00:00:00Z"))),
        workplace(pods=(one_pod(digest="sha256:0"),)),
        workplace(pods=(one_pod(ownerReferences=[]),)),
    ],
    ids=[
        "absent",
        "template",
        "generation",
        "incomplete",
        "none",
        "unready",
        "terminating",
        "two",
        "old-pod",
        "foreign",
    ],
)
def test_anything_but_one_ready_pod_of_the_complete_deployment_proves_nothing(place: WorkerDeployment) -> None:
    result = proof(place=place)
    assert result.problem
    stored = decode_device(bound(device(), networkWorkerRevision=result.revision)).network_worker_revision
    assert place.worker.pod_uid == ""
    assert stored is not None
    assert not stored.is_proven


def test_a_pod_that_has_ended_is_no_second_one() -> None:
    over = one_pod(uid="pod-uid-2", ready="False")
    over["status"]["phase"] = "Failed"
    assert proof(place=workplace(pods=(one_pod(), over))).problem == ""


def test_a_report_of_another_pod_is_not_taken_over() -> None:
    result = proof(reporting(pod_uid="pod-uid-0"))
    assert result.problem
    assert "observedRevision" not in result.revision


def test_a_rotated_secret_blocks_until_the_worker_has_loaded_it() -> None:
    rotated = desired_revision(device(), digest=DIGEST, versions={"login": "6"})
    result = prove_network_revision(reporting(), workplace(), desired=rotated, now=NOW)
    assert "older configuration" in result.problem
    assert prove_network_revision(reporting(rotated), workplace(), desired=rotated, now=NOW).problem == ""


def written(heartbeat: str, **annotations: str) -> Any:
    obj = node(**{names.APP_WORKER_POD_UID: "pod-uid-1", names.WORKER_OBSERVED_REVISION: DESIRED, **annotations})
    obj["status"] = {"conditions": [{"type": names.MANAGED_WRITER, "status": "True", "lastHeartbeatTime": heartbeat}]}
    return obj


@pytest.mark.parametrize(
    ("seen", "proves"),
    [
        (written("2026-02-01T00:00:00Z"), True),
        (written("2026-01-31T23:58:59Z"), False),
        (written("2026-02-01T00:00:00Z", **{names.APP_WORKER_POD_UID: "pod-uid-0"}), False),
        (written("2026-02-01T00:00:00Z", **{names.WORKER_OBSERVED_REVISION: "sha256:0"}), False),
        (None, False),
    ],
    ids=["proven", "before-the-pod", "another-pod", "another-revision", "no-node"],
)
def test_the_node_plane_proves_by_a_heartbeat_after_its_pod_began(seen: Any, proves: bool) -> None:
    result = prove_app_revision(device(), seen, workplace(Plane.NODE), desired=DESIRED, now=NOW)
    assert (result.problem == "") is proves


def gnoi(obj: Any = None, *, versions: Any = None, problem: str = "") -> Any:
    obj = obj or reporting()
    known = VERSIONS if versions is None else versions
    return gnoi_condition(GnoiInputs(device=obj, spec_problem=problem, versions=known, proof=proof(obj)))


def test_gnoi_is_ready_when_spec_secrets_proof_and_material_are_good() -> None:
    assert (gnoi().status, gnoi().reason) == ("True", "Validated")
    assert gnoi(problem="no").reason == "SpecInvalid"
    assert gnoi(versions={}).reason == "SecretMissing"
    assert gnoi(bound(device())).reason == "WorkerRolloutPending"
    assert (gnoi(reporting(material=False)).reason, gnoi(reporting(material=False)).message) == (
        "WorkerMaterialInvalid",
        "key",
    )


@pytest.mark.parametrize(
    "spec",
    [
        {"driver": "XR"},
        {"maxPods": 0},
        {"maxPods": 111},
        {"taints": [{"key": names.UNINITIALIZED}]},
        {"credentialSecretRef": {}},
    ],
    ids=["driver", "no-pods", "pods", "guard", "credential"],
)
def test_a_spec_that_gnoi_cannot_use_is_named(spec: Any) -> None:
    obj = device()
    assert validate_gnoi_spec(obj) == ""
    obj["spec"] |= spec
    assert validate_gnoi_spec(obj)
