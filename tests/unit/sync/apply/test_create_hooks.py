"""The first of the two applies that create a managed queue, with other writers acting in between."""

from collections.abc import Mapping
from typing import Any

import pytest

from gitops_ctl.clusters.scheduling.validation.queues import (
    build_adoption_apply,
    build_initial_apply,
    build_release_apply,
    is_managed_queue,
)
from gitops_ctl.core.errors import TransientError
from gitops_ctl.core.ids import GroupKind
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.kube.errors import FieldConflict
from gitops_ctl.sync.apply.create_hooks import (
    CreateHook,
    get_create_hook,
    prepare_existing_object,
    prepare_new_object,
    register_create_hook,
)
from gitops_ctl.sync.desired.build import SyncScope
from gitops_ctl.sync.model import DesiredManifest
from tests.support.sync.builders import OWNER, config_map, desired

QUEUE = """\
apiVersion: kueue.x-k8s.io/v1beta2
kind: ClusterQueue
metadata:
  name: pool
  labels: {resource.gpustack.ai/type: instancetypes, feature.gpustack.ai/acceleratable: "false"}
spec: {namespaceSelector: {}}
"""
CREATION = CreateHook(
    "gitops-ctl-scheduling", is_managed_queue, build_initial_apply, build_release_apply, build_adoption_apply
)

TRIAL = GroupKind("trial.example.net", "Trial")


def expected() -> DesiredManifest:
    return desired(QUEUE, unit=SyncScope(OWNER, target_namespace="lab"))


def entry(manager: str, **members: Any) -> dict[str, Any]:
    return {"manager": manager, "fieldsV1": {"f:spec": {"f:stopPolicy": {}}}, **members}


class Server:
    """Answers an apply with an object that has these entries of managers, or with an error."""

    def __init__(self, *entries: dict[str, Any], error: Exception | None = None) -> None:
        self.entries, self.error = list(entries), error
        self.sent: list[tuple[str, Mapping[str, Any]]] = []

    async def __call__(self, body: JsonObject, manager: str) -> JsonObject:
        self.sent.append((manager, body))
        if self.error is not None:
            raise self.error
        return {"metadata": {"managedFields": self.entries}}


async def test_a_queue_that_this_apply_created_keeps_its_hold():
    server = Server(entry("gitops-ctl-scheduling"))
    await prepare_new_object(CREATION, expected(), send=server)
    assert server.sent == [("gitops-ctl-scheduling", build_initial_apply(expected().manifest))]


async def test_a_repeated_apply_keeps_the_hold_of_a_queue_that_kueue_has_seen_in_between():
    """The reply of the first attempt was lost; Kueue puts its finalizer and a status on every new queue."""
    finalizers = {"f:metadata": {"f:finalizers": {".": {}, 'v:"kueue.x-k8s.io/resource-in-use"': {}}}}
    status = entry("kueue", subresource="status", fieldsV1={"f:status": {"f:conditions": {}}})
    server = Server(entry("gitops-ctl-scheduling"), entry("kueue", fieldsV1=finalizers), status)
    await prepare_new_object(CREATION, expected(), send=server)
    assert len(server.sent) == 1


@pytest.mark.parametrize(
    "fields", [{"f:spec": {}}, {"f:metadata": {"f:finalizers": {}, "f:labels": {}}}, {"f:metadata": {"f:labels": {}}}]
)
async def test_a_queue_that_somebody_created_in_between_gets_both_fields_back(fields):
    server = Server(entry("gitops-ctl-scheduling"), entry("somebody", fieldsV1=fields))
    await prepare_new_object(CREATION, expected(), send=server)
    assert [body.get("spec") for _, body in server.sent] == [{"stopPolicy": "Hold"}, None]
    assert server.sent[1] == (
        "gitops-ctl-scheduling",
        {"apiVersion": "kueue.x-k8s.io/v1beta2", "kind": "ClusterQueue", "metadata": {"name": "pool"}},
    )


async def test_a_queue_whose_policy_somebody_holds_is_left_as_it_is():
    server = Server(error=FieldConflict("taken", causes=()))
    await prepare_new_object(CREATION, expected(), send=server)
    assert len(server.sent) == 1


def standing(*entries: dict[str, Any], **spec: Any) -> dict[str, Any]:
    """The queue as it was before it became managed."""
    metadata = {"name": "pool", "uid": "u", "managedFields": list(entries)}
    return {"apiVersion": "kueue.x-k8s.io/v1beta2", "kind": "ClusterQueue", "metadata": metadata, "spec": spec}


def applied(manager: str, *fields: str) -> dict[str, Any]:
    owned = {f"f:{name}": {} for name in fields}
    return {"manager": manager, "operation": "Apply", "fieldsV1": {"f:spec": owned}}


async def test_what_the_document_lets_go_of_is_kept_under_the_other_manager():
    server = Server()
    live = standing(applied("gitops-ctl", "stopPolicy", "namespaceSelector"), stopPolicy="Hold", namespaceSelector={})
    await prepare_existing_object(CREATION, live, send=server)
    ((manager, body),) = server.sent
    assert manager == "gitops-ctl-scheduling"
    assert body["spec"] == {"stopPolicy": "Hold"}
    assert body["metadata"] == {
        "name": "pool",
        "uid": "u",
        "annotations": {"topology.gpustack.ai/applied-stop-policy": "Hold"},
    }


async def test_a_hold_that_somebody_wrote_with_kubectl_stays_and_stays_theirs():
    """The take-over makes the field ours, and the document would let go of it."""
    server = Server()
    live = standing({**applied("kubectl-client-side-apply", "stopPolicy"), "operation": "Update"}, stopPolicy="Hold")
    await prepare_existing_object(CREATION, live, send=server)
    ((_, body),) = server.sent
    assert (body["spec"], body["metadata"]) == ({"stopPolicy": "Hold"}, {"name": "pool", "uid": "u"})


@pytest.mark.parametrize(
    "entries",
    [
        (applied("gitops-ctl", "namespaceSelector"),),
        (applied("somebody", "stopPolicy"),),
        (applied("gitops-ctl", "stopPolicy"), applied("gitops-ctl-scheduling", "stopPolicy")),
        ({**applied("gitops-ctl", "stopPolicy"), "subresource": "status"},),
        (),
    ],
    ids=["nothing is let go of", "of somebody else", "kept already", "of a status", "nobody applied it"],
)
async def test_nothing_is_kept_that_does_not_go(entries):
    server = Server()
    await prepare_existing_object(CREATION, standing(*entries, stopPolicy="Hold"), send=server)
    assert server.sent == []


async def test_a_policy_that_somebody_has_set_in_the_meantime_is_theirs():
    server = Server(error=FieldConflict("taken", causes=()))
    await prepare_existing_object(
        CREATION, standing(applied("gitops-ctl", "stopPolicy"), stopPolicy="Hold"), send=server
    )
    assert len(server.sent) == 1


async def test_a_server_that_does_not_answer_leaves_the_document_unsent():
    with pytest.raises(TransientError):
        await prepare_new_object(CREATION, expected(), send=Server(error=TransientError("lost")))


def test_only_what_asks_for_it_is_created_so():
    assert get_create_hook(desired(config_map())) is None
    register_create_hook(TRIAL, CREATION)
    with pytest.raises(ValueError, match="already has a create hook"):
        register_create_hook(TRIAL, CREATION)
