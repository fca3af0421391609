"""`gitops-ctl demo controllers`, with a real API server and the worker as a child process."""

from pathlib import Path

import pytest

from tests.support.clusters.operations.demo import assert_printed, kept_demo
from tests.support.runner.processes import processes_of

pytestmark = [pytest.mark.e2e, pytest.mark.ci, pytest.mark.timeout(600)]

STORY = (
    "the NetworkController is Ready",
    "network-author: Declare the headquarters",
    "sites: Drifted",
    "Add building Global/Europe/Netherlands/Headquarters",
    "received 0 changes",
    "+  mode: apply",
    "change-approver: ",
    "sites: InSync",
    "received 8 changes",
    "Global/Europe/Netherlands/Headquarters: hq-users, hq-voice",
    "4. A second apply",
    "received 8 changes",
    "network_settings: Drifted",
    "Update ip_pool_reservation hq-voice /dhcp_servers",
    "sites: InSync",
    "is rejected",
    "All steps passed.",
)
"""The expected output lines, in order."""


def test_a_report_is_approved_and_applied_and_the_demo_leaves_nothing(tmp_path: Path) -> None:
    with kept_demo(tmp_path, name="controllers") as demo:
        demo.until_over(timeout_s=480)
        assert_printed(demo.printed, STORY)
        assert demo.interrupt() == 130
    assert (processes_of(str(tmp_path)), demo.home.exists()) == ([], False)
