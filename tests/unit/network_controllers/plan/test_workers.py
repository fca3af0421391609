"""A worker's objects: what they hold, how they are repaired and removed, and the status that follows from them."""

import copy
import json
from dataclasses import replace
from datetime import UTC, datetime, timedelta

import hypothesis.strategies as st
import kubernetes_validate
import pytest
from hypothesis import given

from gitops_ctl.api.cisco.network_controller_config import IntentSecretRef
from gitops_ctl.network_controllers import names
from gitops_ctl.network_controllers.model import ConfigState, ControllerIdentity
from gitops_ctl.network_controllers.plan.lifecycle import decide_worker
from gitops_ctl.network_controllers.plan.manifests import build_manifests, list_worker_objects
from gitops_ctl.network_controllers.plan.workers import WorkerPlan, is_owned, plan_worker, plan_worker_removal
from gitops_ctl.network_controllers.status import build_status
from tests.support.api.documents import a_condition
from tests.support.api.network_controllers import ALIAS, CA, SECRET_REF
from tests.support.network_controllers.manager import DESCRIPTORS, OPTIONS, WRITER, a_stored_controller

pytestmark = pytest.mark.ci

NOW = datetime(2026, 11, 30, tzinfo=UTC)
TARGETS = BOOTSTRAP, ACCOUNT, BINDING, MUTATION, DEPLOYMENT = list_worker_objects("campus")
IDENTITY = ControllerIdentity.from_object(a_stored_controller())
CONFIG = ConfigState(name="wifi", controller="campus", applies=True, secret_refs=(IntentSecretRef(**SECRET_REF),))
DAMAGE = {
    BOOTSTRAP: {"data": {"controller.yaml": "other"}},
    ACCOUNT: {"automountServiceAccountToken": False},
    BINDING: {"roleRef": {"name": "cluster-admin"}},
    MUTATION: {"subjects": []},
    DEPLOYMENT: {"spec": {"selector": {"matchLabels": {"app": "other"}}}},
}


def admit(*configs, **spec):
    controller = a_stored_controller(**spec)
    return decide_worker(controller, owner=controller, configs=configs, descriptors=DESCRIPTORS)


def manifests(*configs, **spec):
    return build_manifests(admit(*configs, **spec).worker, OPTIONS)


def in_state(target, state):
    obj = copy.deepcopy(manifests(CONFIG)[target])
    if state == "foreign":
        obj["metadata"]["annotations"][names.ANNOTATION_CONTROLLER_UID] = "an-earlier-controller"
    if state == "with an owner":
        obj["metadata"]["ownerReferences"] = [{"kind": "NetworkController", "name": "campus"}]
    return obj | DAMAGE[target] if state == "damaged" else obj


def execute(plan, live):
    for action in plan.actions:
        assert (action.target in live) == (action.verb != "create")
        assert action.verb == "create" or is_owned(live[action.target], IDENTITY)
        live[action.target] = action.body
        if action.verb == "delete":
            del live[action.target]


STATES = st.dictionaries(st.sampled_from(TARGETS), st.sampled_from(["right", "damaged", "foreign", "with an owner"]))


def test_the_pod_is_valid_confined_and_gets_secrets_only_as_live_mounts():
    objects = manifests(CONFIG, tls={"caConfigMapRef": CA}, intentSecretSources=[ALIAS])
    for obj in objects.values():
        kubernetes_validate.validate(obj, "1.36", strict=True)
    spec = objects[DEPLOYMENT]["spec"]
    pod = spec["template"]["spec"]
    [container] = pod["containers"]
    assert spec["strategy"] == {"type": "Recreate"}
    assert pod["securityContext"]["runAsNonRoot"] is container["securityContext"]["readOnlyRootFilesystem"] is True
    assert {mount["mountPath"] for mount in container["volumeMounts"] if mount.get("readOnly")} == {
        "/etc/cisco-vk/controller",
        "/var/run/secrets/cisco-vk/controller/credentials",
        "/var/run/secrets/cisco-vk/controller-ca",
        "/var/run/secrets/cisco-vk/controller-intent",
    }
    assert f"--controller-descriptor-digest={WRITER.digest}" in container["args"]
    for word in ("subPath", '"env', "login", "nac-secrets", "example.net"):
        assert word not in json.dumps([container, objects[BOOTSTRAP]])


@pytest.mark.slow
@given(STATES, st.booleans())
def test_any_state_converges_without_a_write_to_a_foreign_object(states, may_mutate):
    desired = manifests(replace(CONFIG, applies=may_mutate))
    live = {target: in_state(target, state) for target, state in states.items()}
    foreign = {target: live[target] for target, state in states.items() if state == "foreign"}
    for _ in TARGETS:
        execute(plan_worker(IDENTITY, desired, live), live)
    plan = plan_worker(IDENTITY, desired, live)
    assert (plan.actions, plan.is_waiting) == ((), False)
    assert (plan.collision is not None) == bool(foreign.keys() & desired.keys())
    assert foreign.items() <= live.items() if foreign else live.keys() == desired.keys()
    if plan.collision is None:
        for target, manifest in desired.items():
            assert not live[target]["metadata"].pop("ownerReferences", None)
            assert live[target] == manifest


@given(STATES)
def test_the_deployment_is_gone_before_anything_else_is_removed(states):
    live = {target: in_state(target, state) for target, state in states.items()}
    if states.get(DEPLOYMENT, "foreign") != "foreign":
        assert [action.target for action in plan_worker_removal(IDENTITY, live).actions] == [DEPLOYMENT]
        live[DEPLOYMENT]["metadata"]["deletionTimestamp"] = "2026-11-30T08:00:00Z"
        assert plan_worker_removal(IDENTITY, live) == WorkerPlan(is_waiting=True)
        del live[DEPLOYMENT]
    execute(plan_worker_removal(IDENTITY, live), live)
    assert plan_worker_removal(IDENTITY, live) == WorkerPlan()
    assert live.keys() == {target for target, state in states.items() if state == "foreign"}


def test_a_pause_stops_the_worker_despite_a_collision():
    live = manifests() | {ACCOUNT: in_state(ACCOUNT, "foreign")}
    plan = plan_worker(IDENTITY, manifests(paused=True), live)
    assert (plan.collision, [(action.verb, action.target) for action in plan.actions]) == (
        ACCOUNT,
        [("delete", DEPLOYMENT)],
    )


def test_only_a_pod_of_the_current_template_counts_as_ready():
    def count(desired, **status):
        live = manifests()
        live[DEPLOYMENT]["metadata"]["generation"] = 2
        live[DEPLOYMENT]["status"] = {"observedGeneration": 2, "readyReplicas": 1, "updatedReplicas": 1, **status}
        return plan_worker(IDENTITY, desired, live).ready_replicas

    rotated = manifests(credentialSecretRef={"name": "other"})
    assert count(manifests()) == 1
    assert count(rotated) == count(manifests(), observedGeneration=1) == count(manifests(), updatedReplicas=0) == 0


def test_the_worker_keeps_its_part_of_the_status_and_an_unchanged_status_is_not_rewritten():
    def advance(status, *, ready, later_s=0):
        controller, now = {**a_stored_controller(), "status": status}, NOW + timedelta(seconds=later_s)
        return build_status(controller, admit(), WorkerPlan(ready_replicas=ready), now=now)

    def reasons(status):
        return status["phase"], {item["type"]: item["reason"] for item in status["conditions"]}["Ready"]

    pending = advance({}, ready=0)
    connecting = advance(pending, ready=1)
    assert (reasons(pending), reasons(connecting)) == (("Pending", "WorkerUnavailable"), ("Connecting", "Connecting"))
    managers = [item for item in connecting["conditions"] if item["type"] != "Ready"]
    conditions = [a_condition(reason="Connected"), *managers, a_condition(type="Authenticated")]
    reported = {**connecting, "phase": "Ready", "controllerVersion": "2.3.7", "conditions": conditions}
    assert advance(reported, ready=1, later_s=60) == reported
    crashed = advance(reported, ready=0)
    assert (reasons(crashed), crashed["controllerVersion"]) == (("Pending", "WorkerUnavailable"), "2.3.7")
    assert crashed["conditions"][-1] == conditions[-1]
