"""Creation, adoption, labels, binding and taints of a device's Node."""

from datetime import timedelta
from typing import Any

import pytest

from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.projection import LabelProjection
from gitops_ctl.devices.nodes.lifecycle.plan.node import (
    EXCLUSION_LABELS,
    BoundWorker,
    DesiredNode,
    build_node,
    check_ownership,
    check_reclassification,
    check_status_writer,
    is_bound,
    is_projected,
    plan_node_patch,
)
from gitops_ctl.devices.nodes.lifecycle.plan.taints import GUARD, MAINTENANCE
from gitops_ctl.devices.nodes.reasons import DeviceReason
from tests.doubles.apiserver.patches import merge_patched
from tests.support.devices.nodes.objects import DEVICE_UID, NODE_UID, NOW, bound, device, node

APP, NETWORK = BoundWorker("system:app"), BoundWorker("system:network")
PROJECTION = LabelProjection(labels={names.NODE_TYPE: names.TYPE_VIRTUAL, names.ZONE: "hall-1"}, hash="sha256:1")
OTHER = LabelProjection(labels={names.NODE_TYPE: names.TYPE_VIRTUAL, names.REGION: "north"}, hash="sha256:2")


def desired(**members: Any) -> DesiredNode:
    return DesiredNode(
        **{"projection": PROJECTION, "app": APP, "network": NETWORK, "guard": True, "maintenance": False, **members}
    )


def patched(obj: Any, patch: Any) -> Any:
    assert patch is not None
    return merge_patched(obj, patch)


def made() -> Any:
    """A Node that was made and bound."""
    obj: Any = build_node(device(), PROJECTION, app=APP, network=NETWORK)
    obj["metadata"] |= {"uid": NODE_UID, "resourceVersion": "20"}
    return patched(obj, plan_node_patch(device(), obj, desired()))


def test_a_new_node_is_guarded_and_carries_binding_and_projection() -> None:
    obj: Any = build_node(device(), PROJECTION, app=APP, network=NETWORK)
    assert obj["spec"]["taints"] == [GUARD.to_json()]
    annotations = obj["metadata"]["annotations"]
    assert annotations[names.DEVICE_UID] == DEVICE_UID
    assert annotations[names.PROJECTED_KEYS] == "topology.kubernetes.io/zone,type"
    assert annotations[names.PROJECTION_HASH] == "sha256:1"
    assert annotations[names.MANAGED_TAINTS] == ""
    assert annotations[names.WORKER_USERNAME] == annotations[names.APP_WORKER_USERNAME] == "system:app"
    assert annotations[names.WORKER_PROTOCOL] == "rollout-v1"
    assert names.NODE_UID not in annotations


def test_the_nodes_own_uid_is_bound_by_the_next_write_and_then_nothing_is_written() -> None:
    obj = made()
    assert obj["metadata"]["annotations"][names.NODE_UID] == NODE_UID
    assert is_bound(device(), obj)
    assert is_projected(obj, PROJECTION)
    assert plan_node_patch(device(), obj, desired()) is None


def test_another_projection_replaces_labels_keys_and_hash_and_leaves_foreign_labels() -> None:
    obj = made()
    obj["metadata"]["labels"]["example.net/rack"] = "7"
    after = patched(obj, plan_node_patch(device(), obj, desired(projection=OTHER)))
    assert after["metadata"]["labels"] == {**EXCLUSION_LABELS, **OTHER.labels, "example.net/rack": "7"}
    assert is_projected(after, OTHER)
    assert not is_projected(after, PROJECTION)


def test_a_label_that_someone_changed_is_put_back() -> None:
    obj = made()
    obj["metadata"]["labels"][names.ZONE] = "elsewhere"
    assert not is_projected(obj, PROJECTION)
    assert is_projected(patched(obj, plan_node_patch(device(), obj, desired())), PROJECTION)


def test_without_a_projection_labels_stay_and_the_guard_is_put_up() -> None:
    obj = made()
    obj["spec"]["taints"] = []
    after = patched(obj, plan_node_patch(device(), obj, desired(projection=None)))
    assert after["metadata"]["labels"] == obj["metadata"]["labels"]
    assert after["spec"]["taints"] == [GUARD.to_json()]


def test_every_patch_is_bound_to_the_version_that_was_read() -> None:
    patch: Any = plan_node_patch(device(), node(), desired())
    assert {"uid": NODE_UID, "resourceVersion": "20"}.items() <= patch["metadata"].items()


def test_guarantee_03_guards_come_and_go_and_taints_of_others_stay() -> None:
    obj = made()
    foreign = {"key": "node.kubernetes.io/not-ready", "effect": "NoSchedule", "timeAdded": "2026-02-01T00:00:00Z"}
    obj["spec"]["taints"].append(foreign)
    after = patched(obj, plan_node_patch(device(), obj, desired(guard=False, maintenance=True)))
    assert after["spec"]["taints"] == [foreign, MAINTENANCE.to_json()]
    again = patched(after, plan_node_patch(device(), after, desired(guard=False)))
    assert again["spec"]["taints"] == [foreign]


def test_static_taints_of_the_device_are_managed_and_removed_with_it() -> None:
    obj, mine = made(), device()
    mine["spec"]["taints"] = [{"key": "example.net/lab", "value": "yes", "effect": "NoExecute"}]
    after = patched(obj, plan_node_patch(mine, obj, desired(guard=False)))
    assert after["metadata"]["annotations"][names.MANAGED_TAINTS] == "example.net/lab|NoExecute"
    assert after["spec"]["taints"] == mine["spec"]["taints"]
    assert patched(after, plan_node_patch(device(), after, desired(guard=False)))["spec"]["taints"] == []


def test_an_unknown_pod_leaves_the_binding_of_the_last_one() -> None:
    obj = made()
    first = patched(
        obj, plan_node_patch(device(), obj, desired(network=BoundWorker("system:network", "pod-1", "uid-1")))
    )
    assert plan_node_patch(device(), first, desired()) is None
    other = patched(
        first, plan_node_patch(device(), first, desired(network=BoundWorker("system:network", "pod-2", "uid-2")))
    )
    assert other["metadata"]["annotations"][names.NETWORK_WORKER_POD_UID] == "uid-2"


def problem(obj: Any, seen: Any, *, is_others: bool = False) -> DeviceReason | None:
    result = check_ownership(obj, seen, belongs_to_other=is_others)
    return result.reason if result is not None else None


def test_a_node_is_made_when_none_was_bound_and_missed_when_one_was() -> None:
    assert problem(device(), None) is None
    assert problem(bound(device()), None) is DeviceReason.NODE_MISSING


def test_a_node_with_another_uid_than_the_recorded_one_is_no_replacement() -> None:
    assert problem(bound(device()), node(uid="other", **{names.DEVICE_UID: DEVICE_UID})) is DeviceReason.NODE_REPLACED


def test_a_node_of_ours_needs_no_adoption() -> None:
    assert problem(device(), node(**{names.DEVICE_UID: DEVICE_UID})) is None


def test_a_foreign_node_is_adopted_by_its_exact_uid_only() -> None:
    assert problem(device(), node()) is DeviceReason.NODE_OCCUPIED
    assert problem(device(annotations={names.ADOPT_NODE_UID: "another"}), node()) is DeviceReason.NODE_OCCUPIED
    assert problem(device(annotations={names.ADOPT_NODE_UID: NODE_UID}), node()) is None


def test_a_node_that_is_not_virtual_is_never_adopted() -> None:
    real = node()
    real["metadata"]["labels"] = {}
    assert problem(device(annotations={names.ADOPT_NODE_UID: NODE_UID}), real) is DeviceReason.NODE_OCCUPIED


def test_the_node_of_another_live_device_is_never_adopted() -> None:
    seen = node(**{names.DEVICE_UID: "other", names.DEVICE_NAMESPACE: "campus", names.DEVICE_NAME: "two"})
    obj = device(annotations={names.ADOPT_NODE_UID: NODE_UID})
    result = check_ownership(obj, seen, belongs_to_other=True)
    assert result is not None
    assert "campus/two" in result.message
    assert problem(obj, seen) is None


def test_another_projection_needs_approval_of_the_one_that_is_left() -> None:
    stored = {"topologyProjection": {"effectiveLabelHash": "sha256:2"}}
    assert check_reclassification(device(), PROJECTION) is None
    result = check_reclassification(device(status=stored), PROJECTION)
    assert result is not None
    assert f"{names.APPROVE_RECLASSIFICATION}: sha256:2" in result.message
    approved = device(status=stored, annotations={names.APPROVE_RECLASSIFICATION: "sha256:2"})
    assert check_reclassification(approved, PROJECTION) is None


@pytest.mark.parametrize(("given", "named"), [("2", "lacks the prefix sha256:"), ("sha256:3", "'sha256:3'")])
def test_an_approval_with_a_wrong_value_is_named(given, named) -> None:
    stored = {"topologyProjection": {"effectiveLabelHash": "sha256:2"}}
    wrong = device(status=stored, annotations={names.APPROVE_RECLASSIFICATION: given})
    assert named in check_reclassification(wrong, PROJECTION).message


def test_an_approved_projection_waits_while_a_rollout_holds_the_device() -> None:
    stored = {
        "topologyProjection": {"effectiveLabelHash": "sha256:2"},
        "topologyLock": {"campaignNamespace": "campus", "campaignName": "spring"},
    }
    approved = device(status=stored, annotations={names.APPROVE_RECLASSIFICATION: "sha256:2"})
    result = check_reclassification(approved, PROJECTION)
    assert result is not None
    assert "campus/spring" in result.message


def written(**condition: Any) -> Any:
    return {
        **node(),
        "status": {
            "conditions": [
                {
                    "type": names.MANAGED_WRITER,
                    "status": "True",
                    "reason": names.MANAGED_WRITER_REASON,
                    "lastHeartbeatTime": to_rfc3339(NOW),
                    **condition,
                }
            ]
        },
    }


@pytest.mark.parametrize(
    ("seen", "says"),
    [
        (node(), "no condition"),
        (written(status="False"), "False"),
        (written(reason="Other"), "Other"),
        (written(lastHeartbeatTime=to_rfc3339(NOW - timedelta(seconds=1))), "since the projection"),
        (written(lastHeartbeatTime="soon"), "since the projection"),
        (written(), ""),
    ],
    ids=["absent", "false", "reason", "older", "unreadable", "answered"],
)
def test_the_managed_writer_has_to_answer_after_the_projection(seen: Any, says: str) -> None:
    result = check_status_writer(seen, projected_at=NOW)
    assert says in result if says else result == ""


def test_no_writer_answers_a_projection_that_is_not_recorded() -> None:
    assert check_status_writer(written(), projected_at=None)


def test_a_binding_that_someone_changed_is_put_back_on_the_recorded_node() -> None:
    obj, mine = made(), bound(device())
    obj["metadata"]["annotations"] |= {names.DEVICE_UID: "other", names.NODE_UID: "other"}
    assert problem(mine, obj) is None
    assert not is_bound(mine, obj)
    assert is_bound(mine, patched(obj, plan_node_patch(mine, obj, desired())))
