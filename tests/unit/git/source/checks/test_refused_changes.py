"""The check of a pull request fails for a change that its live object cannot take, and names what a Sync must apply."""

import json

import pytest

from gitops_ctl.app.controllers import PULL_CHECK_MODULE
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.git.source.checks.check import check_pull
from gitops_ctl.git.source.checks.sandbox import CheckSandbox
from tests.support.api.network_controllers import a_controller, a_controller_config
from tests.support.api.rollouts import a_plan, a_rollout
from tests.support.git.source.checks import CheckHarness

pytestmark = pytest.mark.ci

FILE = "clusters/object.json"
UNSIGNED = {"requestedBy": None, "requestedAt": None}


@pytest.mark.parametrize(
    ("old", "new"),
    [
        (a_rollout(plan=a_plan(**UNSIGNED)), a_rollout(plan=a_plan(**UNSIGNED, targetVersion="17.18.04"))),
        (a_controller(), a_controller(endpoint="https://other.example.net")),
        (a_controller_config(), a_controller_config(scope="other")),
    ],
    ids=["rollout", "controller", "config"],
)
def test_an_immutable_field_adds_an_error_only_if_the_object_is_live(tmp_path, old, new):
    harness = CheckHarness.make(tmp_path)
    harness.accept({FILE: json.dumps(old)})
    head = harness.head({FILE: json.dumps(new)}, signer=harness.team["ann"])

    first = check_pull(harness.order(head))
    assert (old["kind"], old["metadata"]["namespace"], old["metadata"]["name"]) in first.wanted_objects
    assert check_pull(harness.order(head, live_state=json.dumps({"objects": [old]}))).errors == first.errors + 1


async def test_the_report_of_the_child_process_has_each_new_object_with_its_file(tmp_path):
    harness = CheckHarness.make(tmp_path)
    service = {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "chat", "namespace": "serving"}}
    head = harness.head({FILE: json.dumps(service)}, signer=harness.team["ann"])

    report = await CheckSandbox(PULL_CHECK_MODULE).check(harness.order(head))
    assert report.applied == ((ObjectId.from_object(service), FILE),)
