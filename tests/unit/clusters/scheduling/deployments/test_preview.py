"""The preview of a ModelDeployment names the replicas that stop."""

import re
from datetime import UTC, datetime

import pytest

from gitops_ctl.clusters.scheduling.job import ModelDescription
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.jobs.change import DeclaredChange
from gitops_ctl.jobs.state import LiveObjects
from gitops_ctl.kube.resources import MODEL_DEPLOYMENT

NAME = ObjectId(*MODEL_DEPLOYMENT.gvk.group_kind, "models", "chat")


def build(*, decode=3, image="server:1", queue="gpu", **more):
    roles = [
        {"name": "prefill", "template": {"spec": {"containers": [{"image": "server:1"}]}}},
        {"name": "decode", "replicas": decode, "template": {"spec": {"containers": [{"image": image}]}}},
    ]
    return {"metadata": {"name": "chat"}, "spec": {"queueName": queue, "roles": roles, **more}}


def preview(new):
    old = {NAME: build()}
    after = {NAME: new} if new else {}
    change = DeclaredChange(
        old, after, lambda *_: old, lambda *_: after, "", LiveObjects(datetime(2031, 1, 1, tzinfo=UTC))
    )
    plans = [plan for plan in ModelDescription(MODEL_DEPLOYMENT).plan_change(change) if not plan.is_listing]
    return [line for plan in plans for line in plan.risks], [line for plan in plans for line in plan.effects]


def list_replicas(lines):
    return re.findall(r"\w+-\d", " ".join(lines))


@pytest.mark.parametrize(
    ("new", "stopping", "starting"),
    [
        (build(decode=1), ["decode-1", "decode-2"], []),
        (build(decode=4), [], ["decode-3"]),
        (build(image="server:2"), ["decode-0", "decode-1", "decode-2"], []),
        (build(queue="other"), ["prefill-0", "decode-0", "decode-1", "decode-2"], []),
        (build(modelDigests=["sha256:0"]), [], []),
        (None, ["prefill-0", "decode-0", "decode-1", "decode-2"], []),
    ],
)
def test_it_names_the_replicas_that_stop_and_start(new, stopping, starting):
    risks, effects = preview(new)
    assert (list_replicas(risks), list_replicas(effects)) == (stopping, starting)


def test_it_warns_only_of_an_update_that_leaves_a_role_without_a_replica():
    assert any("serves nothing" in line for line in preview(build(decode=1, image="server:2"))[0])
    assert not any("serves nothing" in line for line in preview(build(image="server:2"))[0])
