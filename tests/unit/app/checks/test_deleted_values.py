"""The check fails a pull request that enforces a switch without an answer about the values deleted before."""

import json

import pytest

from gitops_ctl.api.names import ANNOTATION_LEAVE_DELETED
from gitops_ctl.app.controllers import PULL_CHECK_MODULE
from gitops_ctl.git.source.checks.messages import format_comment
from gitops_ctl.git.source.checks.sandbox import CheckSandbox
from tests.support.devices.config.configs import a_config
from tests.support.git.source.checks import CheckHarness

pytestmark = pytest.mark.ci


def declare(policy, vlans, **metadata):
    source = {"inline": {"vlan": {"vlans": [{"id": number} for number in vlans]}}}
    return {"clusters/sw1.json": json.dumps(a_config("sw1", metadata=metadata, driftPolicy=policy, source=source))}


@pytest.mark.parametrize("annotations", [{}, {ANNOTATION_LEAVE_DELETED: "1"}])
async def test_a_deletion_of_an_earlier_commit_needs_an_answer(tmp_path, annotations):
    harness = CheckHarness.make(tmp_path)
    harness.accept(declare("report", [10, 20]))
    harness.accept(declare("report", [10]))

    head = harness.head(declare("revert", [10], annotations=annotations), signer=harness.team["ann"])
    report = await CheckSandbox(PULL_CHECK_MODULE).check(harness.order(head))
    assert report.errors == (0 if annotations else 1)
    assert ("GC2230" in format_comment(report, head=head, base_branch="main")) == (not annotations)
