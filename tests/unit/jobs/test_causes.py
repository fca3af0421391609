"""The stored verdict names the cause that `status` shows, and asks for no approval that cannot help."""

from tests.unit.jobs.situations import condition
from tests.unit.jobs.test_consents import an_object, read_verdict


def judge_rollout(failed):
    """Return the verdict on a rollout of five switches that is not approved, and whose first ones fail their check."""
    rollout = an_object("IOSXESoftwareRollout", "wait", phase="AwaitingApproval")
    for number, target in enumerate(rollout["status"]["targets"]):
        result = ("WrongVersion", "the image is 17.15.04") if number < failed else ("PreflightPassed", "")
        target |= {"phase": "Planned", "reason": result[0], "message": result[1]}
    return read_verdict(rollout)


def test_a_rollout_whose_checks_all_failed_names_the_cause_and_asks_for_no_approval():
    verdict = judge_rollout(failed=5)
    assert (verdict["ready"], verdict["reason"]) == ("False", "PreflightFailed")
    assert "the image is 17.15.04" in verdict["message"]
    assert ("approv" in verdict["message"], verdict.get("consents", [])) == (False, [])


def test_a_rollout_with_one_failed_check_names_it_and_can_be_approved():
    verdict = judge_rollout(failed=1)
    assert (verdict["ready"], verdict["reason"], len(verdict["consents"])) == ("Unknown", "AwaitingApproval", 1)
    assert "the image is 17.15.04" in verdict["message"]


def test_a_controller_config_that_stays_different_names_why():
    change = {"section": "sites", "change": "Update", "resource": "building A", "message": "its country cannot change"}
    stuck = {"phase": "Drifted", "conditions": [condition("False", "Drifted")], "drift": [change], "driftCount": 1}
    verdict = read_verdict(an_object("NetworkControllerConfig", **stuck))
    assert (verdict["reason"], verdict["message"].count("its country cannot change")) == ("Drifted", 1)


def test_a_new_spec_behind_a_controller_that_cannot_log_in_names_that():
    config = an_object("NetworkControllerConfig", observedGeneration=0)
    controller = an_object("NetworkController", "fail", worker={"readyReplicas": 1})
    verdict = read_verdict(config, controller)
    assert (verdict["ready"], verdict["reason"]) == ("False", "AuthenticationFailed")
    assert "--password-file" in verdict["message"]
