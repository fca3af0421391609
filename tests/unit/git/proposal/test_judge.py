"""A pull request is opened only if the trust policy would accept its merge."""

from datetime import UTC, datetime

import pytest

from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.git.forge.proposal_request import get_rejection
from gitops_ctl.git.proposal.job import ProposalDescription
from gitops_ctl.jobs.state import LiveObjects
from gitops_ctl.kube.resources import PROPOSAL
from gitops_ctl.trust.chain import RangeRequest, Root
from gitops_ctl.trust.provenance import AcceptedRevision, Provenance
from gitops_ctl.trust.verify.first_seen import FirstSeen
from tests.support.git.proposal.controller import ready_of
from tests.support.git.proposal.harness import VALUES
from tests.support.trust.scenario import POLICY_PATH, person, ssh_line, usual_team
from tests.support.waiting import until

pytestmark = pytest.mark.ci

REJECTED = ErrorCode.WOULD_BE_REJECTED.reason
MERGE = {"verbs": ["merge"], "roles": ["author"]}
EDIT = {"paths": ["clusters/**"], "verbs": ["edit"], "roles": ["author"]}
TRUST = {"paths": [POLICY_PATH], "verbs": ["trust"], "roles": ["admin"]}


def build_policy(lab, *, paths=("clusters/**",), rules=(EDIT,), accounts=True, key=None, authors=("ann",), forge=True):
    team = usual_team()
    people = [person(name, team[name], forgeAccounts=[name] * accounts) for name in ("ann", "bob", "adm")]
    proposer = {"name": "robot", "keys": [{"ssh": ssh_line(key or lab.key)}], "paths": list(paths)}
    merges = {"merges": {"forgeKeys": [{"ssh": ssh_line(team["forge"])}]}} if forge else {}
    roles = {"author": list(authors), "admin": ["adm"]}
    return team.policy(roles, people=people, rules=[TRUST, *rules, MERGE], proposers=[proposer], **merges)


async def accept_policy(lab, **members):
    """Commit a policy, and let the source accept it. The first one is the pinned root."""
    lab.remote.commit({POLICY_PATH: build_policy(lab, **members)})
    commit = lab.remote.head("main")
    key = NamespacedName(lab.namespace, "network")
    earlier = lab.revisions.get(key)
    root = earlier.provenance.request.root if earlier else Root(commit, f"sha256:{'0' * 64}")
    trust = {"root": {"commit": root.commit, "policyDigest": root.policy_digest}}
    await lab.admin.patch_merge(lab.path("gitsources", "network"), {"spec": {"trust": trust}})

    request = RangeRequest(lab.remote.url, "refs/heads/main", root, commit, commit, FirstSeen(), SystemClock().wall())
    place = {"url": request.url, "ref": request.ref, "commit": commit, "tree": "", "store_path": lab.remote.path}
    state = {"provenance": Provenance(request=request), "generation": 1, "trusted": True, "effects_allowed": True}
    lab.revisions.publish(AcceptedRevision(key, "u", **place, **state))


async def begin(lab, **members):
    await lab.stop()
    await accept_policy(lab, **members)
    await lab.start()
    await lab.ask()


@pytest.mark.parametrize(
    ("members", "words"),
    [
        pytest.param({"paths": ["network/**"]}, (VALUES, "`paths` of robot"), marks=pytest.mark.quick),
        ({"rules": []}, (VALUES, "trust add-rule --verb edit")),
        ({"key": usual_team()["eve"]}, ("not listed", "`proposers`")),
        ({"rules": [], "forge": False}, (VALUES, "trust add-rule --verb edit")),
    ],
    ids=["proposer's paths", "no rule", "unknown key", "no rule and no key of the forge"],
)
async def test_a_rejected_proposal_names_what_is_missing_and_goes_on_once_that_is_added(lab, members, words):
    await begin(lab, **members)
    rejected = await lab.until_reason(REJECTED)

    assert (lab.forge.pulls, lab.git.pushes) == ({}, [])
    assert [word for word in words if word not in ready_of(rejected)["message"]] == []
    assert get_rejection(rejected) == ready_of(rejected)["message"]
    (finding,) = ProposalDescription(PROPOSAL).list_findings(rejected, LiveObjects(datetime.now(UTC)))
    assert (finding.is_failure, [step.url for step in finding.steps]) == (True, [""])

    await accept_policy(lab)
    assert (await lab.until_reason("Open"))["status"]["number"] == 1


async def test_an_open_one_that_only_a_workstation_can_merge_is_not_ready(lab):
    await begin(lab, accounts=False)
    rejected = await lab.until_reason(REJECTED)
    assert (rejected["status"]["phase"], "forge connect --account" in ready_of(rejected)["message"]) == ("Open", True)

    await accept_policy(lab)
    assert (await lab.until_reason("Open"))["status"]["number"] == 1


async def test_a_commit_that_was_pushed_unjudged_is_rebuilt_on_the_mended_policy(lab):
    await lab.stop()
    await accept_policy(lab, paths=["network/**"])
    await lab.admin.patch_merge(lab.path("gitsources", "network"), {"spec": {"trust": None}})
    await lab.start()
    await lab.ask()
    await lab.until_reason("Open")

    await accept_policy(lab)

    await until(lambda: len(lab.git.pushes) == 2, what="the commit is rebuilt")
    assert lab.git.pushes[-1].base == lab.remote.head("main")


async def test_a_change_of_the_policy_that_does_not_matter_voids_no_approval(lab):
    await begin(lab)
    head = (await lab.until_reason("Open"))["status"]["headCommit"]

    await accept_policy(lab, paths=["network/**"])
    await lab.until_reason(REJECTED)
    await accept_policy(lab, paths=["clusters/**", "network/**"])

    assert (await lab.until_reason("Open"))["status"]["headCommit"] == head


async def test_a_rule_for_two_people_waits_for_their_consents_on_the_branch(lab):
    await begin(lab, rules=[{**EDIT, "threshold": 2}], authors=["ann", "bob"], forge=False)
    assert "workstation" in ready_of(await lab.until_reason("Open"))["message"]


async def test_nothing_is_opened_before_the_source_has_a_revision(lab):
    await lab.stop()
    await accept_policy(lab)
    lab.revisions.withdraw(NamespacedName(lab.namespace, "network"))
    await lab.start()
    await lab.ask()

    await lab.until_reason("Unavailable")
    assert lab.git.pushes == []
