"""Components of the device worker: identity, rollout requests, tasks, credentials and Node status."""

import asyncio
from datetime import UTC, datetime
from typing import Any

import pytest

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Unavailable
from gitops_ctl.core.periodic import CRASH_RETRY_S, PeriodicTask
from gitops_ctl.devices.access.operational.model import DeviceReading, HostedApps, InstallState, Platform
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.device import decode_device
from gitops_ctl.devices.worker.credentials import build_credentials
from gitops_ctl.devices.worker.identity import TokenWithoutPod, WorkerIdentity, fetch_identity
from gitops_ctl.devices.worker.network.rollout_requests import (
    get_sample_requirements,
    is_reserved,
    list_needed_images,
    list_preflight_requests,
)
from gitops_ctl.devices.worker.node.status import (
    NodeObservation,
    build_failed_observation,
    build_node_status,
    find_writer_problem,
)
from gitops_ctl.devices.worker.secret_reader import ObservedSecret
from tests.support.api.rollouts import HTTPS, a_frozen_plan, a_planned_target, a_rollout, an_activation
from tests.support.devices.access.gnoi_pki import GnoiPki
from tests.support.devices.access.workers import HOST_KEY, SHA256
from tests.support.devices.nodes.objects import device, node
from tests.support.simulation.loop import LoopClock, run_virtually

NOW = datetime(2026, 2, 1, 12, tzinfo=UTC)
DIGEST = "sha256:" + "0a" * 32


class _Reviewing:
    """A client whose server answers a SelfSubjectReview."""

    def __init__(self, **extra: list[str]) -> None:
        user = {"username": "system:serviceaccount:campus:fleet-network-management", "extra": extra}
        self._answer = {"status": {"userInfo": user}}

    async def create(self, path: str, body: Any) -> Any:
        assert path.endswith("/selfsubjectreviews")
        assert body["kind"] == "SelfSubjectReview"
        return self._answer


async def test_the_worker_is_the_pod_that_its_token_names():
    extra = {"authentication.kubernetes.io/pod-name": ["worker-1"], "authentication.kubernetes.io/pod-uid": ["uid-1"]}
    client: Any = _Reviewing(**extra)
    assert await fetch_identity(client) == WorkerIdentity(
        "system:serviceaccount:campus:fleet-network-management", "worker-1", "uid-1"
    )


async def test_a_token_of_no_pod_is_refused():
    client: Any = _Reviewing()
    with pytest.raises(TokenWithoutPod, match="is not bound to a Pod") as raised:
        await fetch_identity(client)
    assert raised.value.code is ErrorCode.WORKER_WITHOUT_POD


def build_rollout(uid: str = "r-1", *, phase: str = "AwaitingApproval", device_uid: str = "d-1", **spec: Any) -> Any:
    obj: Any = a_rollout(**spec)
    source = {"name": "everywhere", "priority": 10, "url": HTTPS, "sha256": SHA256}
    target = {**a_planned_target(deviceUID=device_uid), "source": source}
    obj["metadata"]["uid"] = uid
    obj["status"] = {"phase": phase, "frozenPlan": a_frozen_plan(targets=[target])}
    return obj


def build_upgrade(uid: str = "r-1", **annotations: str) -> Any:
    marks = {names.ROLLOUT_UID_KEY: uid, names.DEVICE_UID: "d-1", **annotations}
    return {"metadata": {"annotations": marks}, "spec": {"imageSource": {"sha256": SHA256}}, "status": {}}


def test_a_frozen_rollout_orders_a_preflight_until_its_upgrade_is_there():
    (order,) = list_preflight_requests("d-1", [build_rollout()], [])
    assert (order.rollout_uid, order.url, order.sha256, order.preinstalled) == ("r-1", HTTPS, SHA256, False)
    assert list_preflight_requests("d-1", [build_rollout()], [build_upgrade("r-2")])
    assert list_preflight_requests("d-1", [build_rollout()], [build_upgrade()]) == ()
    assert list_preflight_requests("d-2", [build_rollout()], []) == ()
    assert list_preflight_requests("d-1", [build_rollout(phase="Cancelled")], []) == ()
    assert list_preflight_requests("d-1", [a_rollout()], []) == ()


def test_an_upgrade_that_waits_for_the_next_epoch_still_needs_its_preflight():
    admission = {"state": "Revoked", "revocationReason": "PolicyEpochTransition"}
    assert list_preflight_requests(
        "d-1", [build_rollout()], [{**build_upgrade(), "status": {"managerAdmission": admission}}]
    )


def test_an_activation_orders_another_one_without_the_image():
    approved = build_rollout(phase="Succeeded", activationApproval=an_activation())
    (order,) = list_preflight_requests("d-1", [approved], [build_upgrade()])
    assert order.preinstalled
    assert (
        list_preflight_requests(
            "d-1", [approved], [build_upgrade(), build_upgrade("r-1", **{names.PREPARED_UPGRADE_UID: "leaf-uid"})]
        )
        == ()
    )


def test_evidence_serves_the_smallest_limit_of_the_rollouts_that_name_the_device():
    strict = build_rollout(
        "r-2", plan={"health": {"maxObservationAgeSeconds": 90, "network": {"requiredInterfaces": ["T1"]}}}
    )
    assert get_sample_requirements("d-1", []).freshness_s == 300
    assert get_sample_requirements("d-1", [build_rollout(), strict]).freshness_s == 90
    assert get_sample_requirements("d-1", [strict]).interfaces == {"T1"}
    assert get_sample_requirements("d-2", [strict]).freshness_s == 300
    failed: Any = {**strict, "status": {**strict["status"], "phase": "Failed"}}
    assert get_sample_requirements("d-1", [failed]).freshness_s == 90  # what was claimed is settled with it
    ended: Any = {**strict, "status": {**strict["status"], "phase": "Cancelled"}}
    assert get_sample_requirements("d-1", [ended]).freshness_s == 300
    policy: Any = build_rollout("r-3")
    policy["status"]["frozenPlan"]["policy"]["healthFreshnessSeconds"] = 60
    assert get_sample_requirements("d-1", [policy]).freshness_s == 60
    assert get_sample_requirements("d-1", [ended], policy_s=3600).freshness_s == 300
    assert get_sample_requirements("d-1", [ended], policy_s=3600, is_ready=False).freshness_s == 3600
    assert get_sample_requirements("d-1", [build_rollout()], policy_s=3600, is_ready=False).freshness_s == 300


@pytest.mark.parametrize(
    ("phase", "target", "begun"),
    [
        *(("Executing", phase, True) for phase in ("Admitted", "Running", "Soaking")),
        ("Cancelling", "Cancelling", True),
        ("Failed", "Running", True),
        *(
            ("Executing", phase, False)
            for phase in ("Planned", "WaitingForAdmission", "Blocked", "Succeeded", "Failed")
        ),
        ("Cancelled", "Running", False),
    ],
)
def test_a_device_with_which_a_rollout_has_begun_is_known_as_reserved(phase: str, target: str, begun: bool):
    obj: Any = build_rollout(phase=phase)
    obj["status"]["targets"] = [{"deviceUID": "d-1", "phase": target}, {"deviceUID": "d-2", "phase": "Planned"}]
    assert is_reserved("d-1", [obj]) is begun
    assert not is_reserved("d-2", [obj])


def test_images_of_open_upgrades_are_kept():
    done: Any = {**build_upgrade(), "status": {"phase": "Succeeded"}}
    assert list_needed_images([build_upgrade(), done]) == {SHA256}
    assert list_needed_images([done]) == frozenset()


def a_secret(**data: str) -> ObservedSecret:
    values = {"username": "operator", "password": "hidden", "known_hosts": f"[192.0.2.1]:830 {HOST_KEY}\n", **data}
    return ObservedSecret("login", "uid", "7", {}, {key: value.encode() for key, value in values.items()})


def test_the_revision_follows_the_versions_of_the_secrets_and_the_template():
    seen = decode_device(device())
    first = build_credentials(seen, {"login": a_secret()}, template_digest=DIGEST)
    other = ObservedSecret("login", "uid", "8", {}, a_secret().data)
    assert first.versions.credential == "7"
    assert first.revision != build_credentials(seen, {"login": other}, template_digest=DIGEST).revision
    assert (
        first.revision != build_credentials(seen, {"login": a_secret()}, template_digest="sha256:" + "1b" * 32).revision
    )


@pytest.mark.parametrize(
    ("spec", "problem"),
    [
        ({"driver": "NXOS"}, "driver NXOS is not supported"),
        ({"credentialSecretRef": {}}, "spec.credentialSecretRef is not set"),
        ({"gnoi": {"transportSecurity": "tls"}}, "gNOI over TLS needs spec.gnoi.tls.secretRef"),
        ({"gnoi": {"port": 9339}}, "gNOI over TLS needs spec.gnoi.tls.secretRef"),
        ({"gnoi": {"tls": {"secretRef": {"name": "login"}}}}, "GnoiMaterialInvalid: "),
        ({"credentialSecretRef": {"name": "absent"}}, "Secret absent does not exist"),
    ],
    ids=["driver", "no-credential", "tls-without-secret", "auto-needs-tls", "no-certificate", "missing"],
)
def test_what_cannot_be_used_is_named_and_opens_nothing(spec: Any, problem: str):
    obj = device()
    obj["spec"] = {**obj["spec"], **spec}
    material = build_credentials(decode_device(obj), {"login": a_secret()}, template_digest=DIGEST)
    assert material.target is None
    assert material.problem.startswith(problem)
    assert "hidden" not in f"{material.problem} {a_secret()!r}"


def test_a_device_without_gnoi_is_usable_and_only_upgrades_miss_it():
    material = build_credentials(decode_device(device()), {"login": a_secret()}, template_digest=DIGEST)
    assert (material.problem, material.target) == ("", None)
    assert material.endpoint is not None
    assert "spec.gnoi.tls.secretRef" in material.gnoi_problem


def test_plaintext_carries_no_login_and_has_its_own_port():
    obj = device()
    obj["spec"]["gnoi"] = {"transportSecurity": "plaintext"}
    material = build_credentials(decode_device(obj), {"login": a_secret()}, template_digest=DIGEST)
    assert not material.problem
    assert material.target is not None
    assert (material.target.port, material.target.login) == (50052, None)
    assert material.endpoint is not None
    assert material.endpoint.port == 830


@pytest.mark.parametrize(("gnoi", "port"), [({}, 9339), ({"transportSecurity": "auto", "port": 1234}, 1234)])
def test_tls_is_the_default_transport_and_carries_the_login(gnoi: Any, port: int, tmp_path):
    obj = device()
    obj["spec"]["gnoi"] = {**gnoi, "tls": {"secretRef": {"name": "login"}}}
    secret = a_secret(**{"ca.crt": GnoiPki(tmp_path).material().ca.decode()})
    target = build_credentials(decode_device(obj), {"login": secret}, template_digest=DIGEST).target
    assert target is not None
    assert (target.port, target.tls is not None, target.metadata[0]) == (port, True, ("username", "operator"))


def an_observation(**members: Any) -> NodeObservation:
    parts: Any = {
        "platform": DeviceReading(Platform("FOC1")),
        "install": DeviceReading(InstallState(running="17.18.02")),
        "apps": DeviceReading(HostedApps()),
        **members,
    }
    return NodeObservation(**parts)


def conditions(obj: Any) -> Any:
    return {item["type"]: item for item in obj["status"]["conditions"]}


def test_a_node_offers_no_pods_and_says_what_the_device_is():
    obj: Any = build_node_status(node(), an_observation(), revision="sha256:1", now=NOW)
    assert obj["metadata"]["annotations"] == {names.WORKER_OBSERVED_REVISION: "sha256:1"}
    assert obj["status"]["allocatable"] == obj["status"]["capacity"] == {"pods": "0"}
    assert obj["status"]["nodeInfo"] == {"machineID": "FOC1", "systemUUID": "FOC1", "kernelVersion": "17.18.02"}
    assert conditions(obj)[names.MANAGED_WRITER]["reason"] == names.MANAGED_WRITER_REASON


def test_a_device_that_does_not_answer_is_not_ready_and_keeps_its_identity_and_the_time_of_the_change():
    old: Any = {**node(), "status": build_node_status(node(), an_observation(), revision="sha256:1", now=NOW)["status"]}
    later = datetime(2026, 2, 1, 13, tzinfo=UTC)
    again: Any = build_node_status(old, an_observation(), revision="sha256:1", now=later)
    assert conditions(again)["Ready"]["lastTransitionTime"] == "2026-02-01T12:00:00Z"
    assert conditions(again)["Ready"]["lastHeartbeatTime"] == "2026-02-01T13:00:00Z"
    lost: Any = build_node_status(old, build_failed_observation("no connection"), revision="sha256:1", now=later)
    assert lost["status"]["nodeInfo"]["machineID"] == "FOC1"
    ready = conditions(lost)["Ready"]
    assert (ready["status"], ready["reason"], ready["lastTransitionTime"]) == (
        "False",
        "DeviceUnreachable",
        "2026-02-01T13:00:00Z",
    )
    assert conditions(lost)[names.APP_INVENTORY]["reason"] == "Incomplete"


@pytest.mark.parametrize(
    ("apps", "status", "reason", "message"),
    [
        (DeviceReading(HostedApps()), "True", "Empty", "no application"),
        (
            DeviceReading(HostedApps(("probe",), (("probe", "RUNNING"), ("other", "STOPPED")))),
            "True",
            "Present",
            "2 on the device",
        ),
        (DeviceReading(HostedApps(), ("no list",)), "False", "Incomplete", "no list"),
    ],
    ids=["empty", "present", "incomplete"],
)
def test_the_inventory_of_applications_is_a_condition_for_people(apps: Any, status: str, reason: str, message: str):
    result = conditions(build_node_status(node(), an_observation(apps=apps), revision="sha256:1", now=NOW))[
        names.APP_INVENTORY
    ]
    assert (result["status"], result["reason"]) == (status, reason)
    assert message in result["message"]


def test_a_device_without_a_serial_number_is_not_ready():
    look = an_observation(platform=DeviceReading(Platform(), ("no serial number",)))
    ready = conditions(build_node_status(node(), look, revision="sha256:1", now=NOW))["Ready"]
    assert (ready["status"], ready["reason"]) == ("False", "IdentityUnknown")


def test_a_node_is_written_only_when_it_is_bound_to_the_device_and_to_this_pod():
    bound = node(**{names.DEVICE_UID: "d-1", names.APP_WORKER_POD_UID: "pod-1"})
    assert find_writer_problem(bound, device_uid="d-1", pod_uid="pod-1") == ""
    assert find_writer_problem(bound, device_uid="d-2", pod_uid="pod-1")
    assert find_writer_problem(bound, device_uid="d-1", pod_uid="pod-2")
    assert find_writer_problem(node(), device_uid="d-1", pod_uid="pod-1")


def test_a_turn_that_fails_or_has_a_bug_is_not_the_last_one():
    async def scenario() -> None:
        clock, at = LoopClock(), list[float]()

        async def turn() -> float | None:
            at.append(clock.boot_s())
            if len(at) == 1:
                raise Unavailable("away")
            if len(at) == 2:
                raise KeyError("a bug")
            return None

        periodic = PeriodicTask("test", turn, clock=clock, retry_s=5)
        task = asyncio.create_task(periodic.run())
        await clock.sleep(100)
        began, failed, bug = at
        assert (failed - began, bug - failed) == (5, CRASH_RETRY_S)
        periodic.trigger()
        periodic.trigger()
        await clock.sleep(10)
        assert len(at) == 4, "asked twice is one turn"
        periodic.stop()
        await task

    run_virtually(scenario())
