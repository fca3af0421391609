"""NetworkControllers and their configs in `status` and `explain`."""

import pytest

from gitops_ctl.network_controllers.summary import (
    explain_controller_object,
    format_controller_details,
    format_controller_explanation,
    summarize_controller_config,
)
from gitops_ctl.workflows.status.objects import is_acceptable
from tests.support.api.documents import a_condition, with_status
from tests.support.api.network_controllers import a_controller, a_controller_config, a_full_controller_config


def in_phase(obj, phase, reason, status="False", **more):
    obj["metadata"]["generation"] = 1
    return with_status(obj, phase=phase, conditions=[a_condition(status=status, reason=reason)], **more)


RUNNING = in_phase(a_controller(), "Ready", "Connected", "True", worker={"readyReplicas": 1})
IN_SYNC = in_phase(a_controller_config(), "InSync", "InSync", "True")


@pytest.mark.parametrize(
    ("config", "controller", "shown"),
    [
        (IN_SYNC, RUNNING, ("True", "InSync", True)),
        (in_phase(a_controller_config(), "Drifted", "Drifted"), RUNNING, ("False", "Drifted", False)),
        (in_phase(a_controller_config(), "Waiting", "TaskRunning"), RUNNING, ("Unknown", "TaskRunning", True)),
        (IN_SYNC, in_phase(a_controller(), "Paused", "Paused"), ("Unknown", "Paused", True)),
        (IN_SYNC, in_phase(a_controller(), "Error", "DuplicateEndpoint"), ("False", "DuplicateEndpoint", False)),
        (a_controller_config(), None, ("Unknown", "Pending", False)),
    ],
)
def test_a_config_is_shown_with_its_own_result_only_while_a_worker_refreshes_it(config, controller, shown):
    summary = summarize_controller_config(config, controller)
    assert (summary["ready"], summary["reason"], is_acceptable(summary)) == shown


def test_differences_beyond_those_listed_are_counted_and_the_journal_is_never_shown():
    config = a_full_controller_config()
    config["status"]["driftCount"] = 70
    *_, first, rest = format_controller_details(summarize_controller_config(config, RUNNING))
    assert (first, "69 more" in rest) == ("  sites: Add area North /name: missing", True)
    explanation = explain_controller_object(config)
    assert "journal" not in explanation
    differences = [text for label, text in format_controller_explanation(explanation) if label == "difference"]
    assert differences[-1] == "and 69 more"
