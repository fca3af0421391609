"""What `review on` and `forge connect` add to the trust policy for upgrades."""

import pytest

from gitops_ctl.api.names import POLICY_PATH
from gitops_ctl.documents.single_upgrade import ROLLOUT
from gitops_ctl.trust.policy.editing import add_person, add_rule, set_review
from gitops_ctl.trust.policy.parser import load_policy
from gitops_ctl.trust.policy.public_keys import NamedKey
from gitops_ctl.trust.policy.template import render_initial_policy
from gitops_ctl.workflows.forge.policy import add_forge_key
from gitops_ctl.workflows.upgrade.rule import (
    SOLE_ADMIN_RULE,
    blocks_pull_request,
    build_missing_rule,
    describe_own_approvals,
    offer_upgrade_rule,
)
from tests.unit.workflows.upgrade.test_proposals import FILE, make_key


def start_alone():
    return render_initial_policy([(NamedKey("author", ""), make_key())], policy_path=POLICY_PATH).encode()


def connect_forge(text):
    return add_forge_key(text, make_key())


def turn_review_on(text):
    roles = load_policy(text, path=POLICY_PATH).list_roles("author")
    return set_review(add_person(text, "colleague", keys=[make_key()], roles=roles), is_required=True)


def offer(text):
    return offer_upgrade_rule(text, policy_path=POLICY_PATH)


@pytest.mark.parametrize("steps", [(connect_forge, turn_review_on), (turn_review_on, connect_forge)])
def test_in_either_order_a_colleague_and_only_they_can_approve_a_plan_at_the_forge(steps):
    text = start_alone()
    for step in steps:
        offered = offer(step(text))
        assert offered.steps
        text = offered.text

    policy = load_policy(text, path=POLICY_PATH)
    assert build_missing_rule(policy, path=FILE) is None
    assert policy.find_rule(path=FILE, verb="approve", kind=ROLLOUT).is_distinct("approve")
    assert not blocks_pull_request(policy)
    assert (offer(text).text, offer(text).steps) == (text, ())


def test_a_rule_for_some_paths_is_not_widened():
    narrow = {"paths": ["clusters/lab/**"], "verbs": ["plan", "approve", "control"], "roles": ["author"]}
    text = turn_review_on(add_rule(start_alone(), narrow, policy_path=POLICY_PATH))
    assert offer(text).text == text


def test_a_second_admin_is_told_of_the_rule_that_onboard_wrote_and_review_ends_its_exception():
    alone = add_rule(start_alone(), SOLE_ADMIN_RULE, policy_path=POLICY_PATH)
    texts = (alone, turn_review_on(alone), offer(turn_review_on(alone)).text)
    before, joined, reviewed = (load_policy(text, path=POLICY_PATH) for text in texts)

    assert len(list(describe_own_approvals(before, joined))) == 1
    assert reviewed.find_rule(path=FILE, verb="approve", kind=ROLLOUT).is_distinct("approve")
