"""The messages for an invalid policy."""

import pytest

from gitops_ctl.core.errors import Refused
from gitops_ctl.trust.policy.parser import load_policy
from tests.support.trust.scenario import person, policy_text

ROLES = {"author": ["ann"], "approver": ["ann"], "admin": ["ann"]}


def refusal(*keys: dict[str, str]) -> str:
    with pytest.raises(Refused) as caught:
        load_policy(policy_text([person("ann", *keys)], roles=ROLES).encode())
    return caught.value.message


def test_a_key_with_its_comment_is_one_error_that_says_what_to_remove() -> None:
    output = refusal({"ssh": f"ssh-ed25519 {'A' * 68} ann@desk"})
    assert "/people/0/keys/0/ssh: must be <type> <base64>: remove the comment after the key" in output
    assert ";" not in output


def test_a_list_that_is_empty_is_still_too_short() -> None:
    assert "/people/0/keys: Tuple should have at least 1 item" in refusal()


def test_rules_that_are_indented_too_far_are_one_error_that_names_both_lists() -> None:
    text = (
        "apiVersion: gitops-ctl.dev/v1alpha1\nkind: TrustPolicy\nrules:\n- verbs: [merge]\n  roles:\n  - merger\n"
        "  - {verbs: [enforce], roles: [admin]}\n  - {verbs: [topology], roles: [admin]}\n"
    )
    with pytest.raises(Refused) as caught:
        load_policy(text.encode())
    message = caught.value.message
    assert [message.count(part) for part in (":7:5 ", ":8:5 ", "indentation", "`roles`", "`rules`")] == [1] * 5
