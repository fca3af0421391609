"""A team of two with review on replaces a leaked key, as docs/howto/trust.md says. Also the hints on the way."""

import pytest
import yaml

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.trust.chain import judge_range
from gitops_ctl.trust.checkout import open_checkout
from gitops_ctl.trust.verify.approval import format_approval_message
from tests.support.trust.scenario import POLICY_PATH, ssh_line, usual_team
from tests.unit.devices.config.commands.test_review import (  # noqa: F401 - fixtures
    ann_without_review,
    get_public_key,
    remote,
)
from tests.unit.devices.config.commands.test_team import extend_policy, get_fingerprint, push_all

pytestmark = pytest.mark.slow

NEW_KEY = "adm"
"""The key of the test team that bob gets as his new one."""
NEW_ROOT = "docs/howto/trust.md#pin-a-new-root"
REVOKED = ErrorCode.REVOKED_SIGNER.label


@pytest.fixture
def pair(ann_without_review, remote):  # noqa: F811
    """The checkouts of ann and bob, with review on."""
    ann_without_review.run("review", "on", "bob", "--key", get_public_key("bob"), "--yes")
    return ann_without_review, ann_without_review.clone(remote, "bob")


def ask_controller(person, *, root=None):
    """Return the controller's verdict on the pushed main branch, and whether it writes."""
    person.git("fetch", "-q")
    with open_checkout(person.checkout.root) as checkout:
        request = checkout.build_range_request("origin/main", root=root)
        verdict = judge_range(checkout.store, request=request, cache=checkout.build_verdict_cache())
    return verdict.verdict, verdict.effects_allowed


def propose_revocation_by_hand(ann, name):
    extend_policy(ann, revoked=[{"fingerprint": get_fingerprint(name), "after": ann.git("rev-parse", "HEAD")}])
    ann.propose_by_hand()
    ann.git("push", "-q", "origin", "review/by-hand")


def use_new_key(bob):
    bob.git("config", "user.signingKey", str(usual_team()[NEW_KEY].path))


def add_new_key_by_review(ann, bob):
    ann.run("trust", "add-key", "bob", get_public_key(NEW_KEY), code=2)
    ann.run("commit", "--push", "--yes")
    bob.run("review", "approve", "--yes")
    ann.git("pull", "-q")


def repair_as_hinted(ann, hint):
    """Give bob a new key, follow the Git commands of a hint, and return the commit to pin."""
    assert ("trust add-key" in hint, NEW_ROOT in hint) == (True, True)
    added = ann.run("trust", "add-key", "bob", get_public_key(NEW_KEY), code=2).out
    refused = ann.refuse("commit", "--push", "--yes").err
    assert (NEW_ROOT in added, NEW_ROOT in refused) == (True, True)
    ann.follow_hint(hint, "git commit")
    ann.follow_hint(hint, "git push")
    return ann.run("trust", "show", "-o", "json").json["root"]["commit"]


def test_revoking_the_only_approvers_key_leads_to_a_new_root(pair):
    ann, bob = pair
    first_root = ann.git("rev-parse", "HEAD")
    done = ann.run("trust", "revoke-key", "bob", code=1)
    assert ann.git("ls-remote", "--heads", "origin").split() == [first_root, "refs/heads/main"]
    root = repair_as_hinted(ann, done.err)
    assert ask_controller(ann) == ("ReviewRequired", True)
    assert ask_controller(ann, root=root) == ("Accepted", True)

    bob.git("pull", "-q")
    ann.propose("users", "staff")
    assert REVOKED in bob.refuse("review", "approve", "--yes").err
    use_new_key(bob)
    bob.run("review", "approve", "--yes")
    assert ask_controller(ann, root=root) == ("Accepted", True)

    ann.git("pull", "-q")
    assert "--root" in ann.refuse("verify", "HEAD").err
    ann.run("verify", "HEAD", "--root", root)
    assert "--root" in ann.refuse("recover", "ratify").err


def test_a_key_that_its_owner_still_has_is_replaced_by_two_reviews(pair):
    ann, bob = pair
    add_new_key_by_review(ann, bob)
    ann.run("trust", "revoke-key", get_fingerprint("bob"), "--push", "--yes")
    assert REVOKED in bob.refuse("review", "approve", "--yes").err
    use_new_key(bob)
    bob.run("review", "approve", "--yes")
    assert ask_controller(ann) == ("Accepted", True)

    shown = bob.run("trust", "show").out
    assert f"{get_fingerprint('bob')} (revoked)" in shown
    assert shown.count("(revoked)") == 1


@pytest.mark.parametrize("revoked", ["bob", "ann"], ids=["approver", "author"])
def test_a_proposal_that_revokes_one_of_its_own_signatures_is_not_approved(pair, revoked):
    ann, bob = pair
    propose_revocation_by_hand(ann, revoked)
    assert REVOKED in bob.refuse("review", "approve", "--yes").err
    assert ask_controller(ann) == ("Accepted", True)


def test_a_third_person_approves_the_revocation(pair):
    ann, bob = pair
    ann.run("review", "on", "eve", "--key", get_public_key("eve"), "--yes")
    bob.run("review", "approve", "--yes")
    ann.git("pull", "-q")
    assert "Who can approve it: eve." in ann.run("trust", "revoke-key", "bob", "--yes").out
    assert REVOKED in bob.refuse("review", "approve", "--yes").err
    bob.approve_as("eve")
    assert ask_controller(ann) == ("Accepted", True)


def test_a_review_at_the_forge_needs_no_key_and_can_approve_the_revocation(ann_without_review, remote):  # noqa: F811
    ann = ann_without_review
    extend_policy(ann, merges={"forgeKeys": [{"ssh": ssh_line(usual_team()["forge"])}], "allowVerbs": ["trust"]})
    push_all(ann)
    ann.run("review", "on", "bob", "--key", get_public_key("bob"), "--forge-account=bob", "--yes")
    assert "open a pull request" in ann.run("trust", "revoke-key", "bob", "--yes").out
    assert REVOKED in ann.clone(remote, "bob").refuse("review", "approve", "--yes").err


def test_verify_and_recover_lead_out_of_a_revocation_that_has_stopped_all_writes(pair):
    ann, bob = pair
    propose_revocation_by_hand(ann, "bob")
    head = ann.git("rev-parse", "review/by-hand")
    bob.git("fetch", "-q")
    bob.git("merge", "-qS", "--no-ff", "-m", format_approval_message("Revoke", head=head), head)
    bob.git("push", "-q")
    ann.git("pull", "-q")
    assert ask_controller(ann) == ("RevokedSigner", False)

    hint = ann.refuse("verify", "HEAD").err
    assert "recover revert" not in hint
    for accepted in ((), ("HEAD",)):
        refusal = ann.refuse("recover", "revert", *accepted).err
        assert (REVOKED in refusal, NEW_ROOT in refusal) == (True, True)
    assert ask_controller(ann, root=repair_as_hinted(ann, hint)) == ("Accepted", True)


def test_a_revocation_in_a_rejected_commit_needs_only_a_recovery(pair):
    ann, _ = pair
    extend_policy(ann, revoked=[{"fingerprint": get_fingerprint("ann"), "from": ann.git("rev-parse", "HEAD")}])
    ann.git("commit", "-qam", "Unsigned")
    hint = ann.refuse("verify", "HEAD").err
    assert NEW_ROOT not in hint
    ann.follow_hint(hint, "gitops-ctl recover revert")
    assert "revoked" not in yaml.safe_load(ann.read(POLICY_PATH))


def test_without_a_name_in_git_a_proposal_is_shown_and_signing_says_what_to_set(pair):
    ann, bob = pair
    ann.propose("users", "staff")
    bob.git("config", "user.useConfigOnly", "true")
    bob.git("config", "--unset", "user.name")
    bob.run("review", "show")
    assert "git config user.name NAME" in bob.refuse("review", "approve", "--yes").err

    bob.git("-c", "user.name=stranger", "commit", "-q", "--allow-empty", "-m", "Unsigned")
    assert "git config user.name NAME" in bob.refuse("recover", "revert").err


def test_the_help_of_revoke_key_promises_no_message_about_devices(ann_without_review):  # noqa: F811
    assert "names the devices" not in " ".join(ann_without_review.run("trust", "revoke-key", "--help").out.split())
