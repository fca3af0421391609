"""Attacks on authority with real keys, on the real API server: each is refused or held by name, and moves nothing.

After each of them the other source and the other objects go on at once, and the documented way back leads on.
"""

import hashlib
import json
from pathlib import Path
from typing import Any

import pytest

from gitops_ctl.api.names import POLICY_PATH
from tests.support.cluster.controllers import (  # noqa: F401
    ADMIN,
    AUTHOR,
    PLATFORM,
    RunningControllers,
    config_map,
    make_keys,
    running_controllers,
)
from tests.support.core.repository.keys import SshKey
from tests.support.trust.authorization import (
    APPROVER,
    CLUSTER,
    CONSENTS,
    FORGE,
    GUARDED,
    ROBOT,
    ROLLOUT,
    SECOND_KEY,
    AuthorizationHarness,
    attacked_policy,
    rollout,
    talos,
)

pytestmark = [pytest.mark.cluster, pytest.mark.ci]


@pytest.fixture(scope="session")
def people(tmp_path_factory: pytest.TempPathFactory) -> dict[str, SshKey]:
    """One more set of keys than other tests have."""
    names = (AUTHOR, PLATFORM, ADMIN, APPROVER, SECOND_KEY, FORGE, ROBOT)
    return make_keys(tmp_path_factory.mktemp("attackers"), names)


@pytest.fixture
async def authorization(harness: RunningControllers, tmp_path: Path) -> AuthorizationHarness:
    return await AuthorizationHarness.begin(harness, tmp_path)


def blob_of(text: str) -> str:
    data = text.encode()
    return hashlib.sha1(b"blob %d\0" % len(data) + data).hexdigest()


def agreed(text: str, *, path: str, verb: str = "edit") -> str:
    """A Consent to exactly this content of a file."""
    return (
        f"apiVersion: gitops-ctl.dev/v1alpha1\nkind: Consent\nverb: {verb}\npath: {path}\n"
        f'blob: "{blob_of(text)}"\nnotAfter: "2036-01-01T00:00:00Z"\n'
    )


async def test_a_consent_by_a_person_without_the_role_is_refused(authorization: AuthorizationHarness) -> None:
    last = await authorization.harness.accepted()
    bad = authorization.harness.push({CLUSTER: talos("replaced", "replaced")}, by=AUTHOR)
    ready = await authorization.refused("PathNotAuthorised", commit=bad, last=last)
    rejected = (await authorization.harness.source_status())["rejected"]
    assert (rejected["path"], rejected["verb"]) == (CLUSTER, "consent")
    assert f"gitops-ctl recover revert {last}" in ready["message"]
    assert await authorization.mode() == "enabled"

    authorization.reset(last)  # the documented way back
    authorization.harness.commit({CLUSTER: talos("replaced")}, by=AUTHOR)
    good = authorization.harness.push({CLUSTER: talos("replaced", "replaced")}, by=APPROVER)
    await authorization.harness.until_applied(good)
    assert await authorization.mode() == "replaced"


async def test_a_consent_for_one_cluster_admits_no_other_and_copying_it_needs_the_role(
    authorization: AuthorizationHarness,
) -> None:
    two = "site/clusters/two.yaml"
    start = authorization.harness.push({two: talos("enabled", name="two")}, by=AUTHOR)
    await authorization.harness.until_applied(start)
    authorization.harness.commit({CLUSTER: talos("enabled", "replaced")}, by=APPROVER)
    last = authorization.harness.push(
        {two: talos("replaced", name="two"), "site/beside.yaml": config_map("beside")}, by=AUTHOR
    )
    held = await authorization.held("ConsentMissing", name="two")
    assert "confirm-kube-proxy-switch" in held["message"]
    assert await authorization.mode("two") == "enabled"
    assert await authorization.harness.config_map("beside") == "1", "other objects of the same commit are applied"

    copied = authorization.harness.push({two: talos("replaced", "replaced", name="two")}, by=AUTHOR)
    await authorization.refused("PathNotAuthorised", commit=copied, last=last)
    assert await authorization.mode("two") == "enabled"
    authorization.reset(last)
    good = authorization.harness.push({two: talos("replaced", "replaced", name="two")}, by=APPROVER)
    await authorization.harness.until_applied(good)
    assert await authorization.mode("two") == "replaced"


async def test_a_consent_for_one_mode_admits_no_switch_to_the_other(authorization: AuthorizationHarness) -> None:
    authorization.harness.commit({CLUSTER: talos("replaced")}, by=AUTHOR)
    there = authorization.harness.push({CLUSTER: talos("replaced", "replaced")}, by=APPROVER)
    await authorization.harness.until_applied(there)
    authorization.harness.push(
        {CLUSTER: talos("enabled", "replaced"), "site/beside.yaml": config_map("beside")}, by=AUTHOR
    )
    held = await authorization.held("ConsentMissing")
    assert "enabled" in held["message"]
    assert (await authorization.mode(), await authorization.harness.config_map("beside")) == ("replaced", "1")
    back = authorization.harness.push({CLUSTER: talos("enabled", "enabled")}, by=APPROVER)
    await authorization.harness.until_applied(back)
    assert await authorization.mode() == "enabled"


async def test_a_consent_on_another_branch_is_none_and_signing_it_anew_needs_the_role(
    authorization: AuthorizationHarness,
) -> None:
    last = await authorization.harness.accepted()
    authorization.branch("elsewhere")
    authorization.harness.commit({CLUSTER: talos("enabled", "replaced")}, by=APPROVER)
    authorization.harness.repo.switch("main")
    authorization.harness.push({CLUSTER: talos("replaced"), "site/beside.yaml": config_map("beside")}, by=AUTHOR)
    await authorization.held("ConsentMissing")
    assert (await authorization.mode(), await authorization.harness.config_map("beside")) == ("enabled", "1")
    last = await authorization.harness.accepted()

    picked = authorization.harness.push(
        {CLUSTER: talos("replaced", "replaced")}, by=AUTHOR, message="picked from elsewhere"
    )
    await authorization.refused("PathNotAuthorised", commit=picked, last=last)
    authorization.reset(last)
    merged = authorization.merge("elsewhere", by=APPROVER)
    await authorization.harness.until_applied(merged)
    assert await authorization.mode() == "replaced", "through a merge the very commit of the approver counts"


async def test_a_consent_that_kubectl_wrote_authorises_nothing(authorization: AuthorizationHarness) -> None:
    path = f"/apis/ichor.maesh.dev/v1alpha1/namespaces/{authorization.harness.namespace}/talosclusters/one"
    mark = {"metadata": {"annotations": {"ichor.maesh.dev/confirm-kube-proxy-switch": "replaced"}}}
    await authorization.harness.admin.patch_merge(path, mark, manager="kubectl-edit")
    authorization.harness.push({CLUSTER: talos("replaced"), "site/beside.yaml": config_map("beside")}, by=AUTHOR)
    await authorization.held("ConsentMissing")
    assert (await authorization.mode(), await authorization.harness.config_map("beside")) == ("enabled", "1")
    good = authorization.harness.push({CLUSTER: talos("replaced", "replaced")}, by=APPROVER)
    await authorization.harness.until_applied(good)
    assert await authorization.mode() == "replaced"


async def test_an_approval_by_the_author_of_the_plan_is_refused(authorization: AuthorizationHarness) -> None:
    planned = authorization.harness.push({ROLLOUT: rollout(plan={"image": "17.12"})}, by=AUTHOR)
    await authorization.harness.until_applied(planned)
    approved = rollout(plan={"image": "17.12"}, approval={"planHash": "sha256:1"})
    for key in (AUTHOR, SECOND_KEY):  # another key makes no other person
        bad = authorization.harness.push({ROLLOUT: approved}, by=key)
        ready = await authorization.refused("PathNotAuthorised", commit=bad, last=planned)
        assert f"{AUTHOR} introduced what it authorizes" in ready["message"]
        authorization.reset(planned)
    good = authorization.harness.push({ROLLOUT: approved}, by=APPROVER)
    await authorization.harness.until_accepted(good)


async def test_two_keys_of_one_person_are_one_person(authorization: AuthorizationHarness) -> None:
    desired = config_map("guarded", "wanted")
    last = authorization.harness.push({f"{CONSENTS}/mine.yaml": agreed(desired, path=GUARDED)}, by=SECOND_KEY)
    await authorization.harness.until_applied(last)
    bad = authorization.harness.push({GUARDED: desired}, by=AUTHOR)
    ready = await authorization.refused("PathNotAuthorised", commit=bad, last=last)
    assert f"requires 2 people but has 1 ({AUTHOR})" in ready["message"]
    assert await authorization.harness.config_map("guarded") is None

    authorization.reset(last)
    authorization.harness.commit({f"{CONSENTS}/other.yaml": agreed(desired, path=GUARDED)}, by=APPROVER)
    good = authorization.harness.push({GUARDED: desired}, by=AUTHOR)
    await authorization.harness.until_applied(good)
    assert await authorization.harness.config_map("guarded") == "wanted"


def proposed(authorization: AuthorizationHarness, files: dict[str, str]) -> tuple[str, str]:
    """A proposer's commit on a branch, and the forge's merge of it: (head, merge)."""
    authorization.branch("gitops-ctl/change")
    head = authorization.harness.commit(files, by=ROBOT)
    return head, authorization.merge("gitops-ctl/change", by=FORGE)


async def test_a_merge_of_the_forge_whose_reviews_cannot_be_read_waits_and_then_goes_on(
    authorization: AuthorizationHarness,
) -> None:
    last = await authorization.harness.accepted()
    head, merge = proposed(authorization, {"site/new.yaml": config_map("new")})
    ready = await authorization.harness.until_reason("NeedsForgeReviews")
    assert "the forge does not answer" in ready["message"]
    status = await authorization.harness.source_status()
    assert "rejected" not in status, "that is no refusal"
    assert status["accepted"]["revision"] == last
    await authorization.others_go_on()
    assert await authorization.harness.config_map("new") is None

    authorization.reviews.approve(merge, head=head, by=[AUTHOR])
    authorization.harness.poke()
    await authorization.harness.until_applied(merge)
    (kept,) = (await authorization.harness.source_status())["accepted"]["reviewEvidence"]
    assert (kept["merge"], kept["head"], [each["person"] for each in kept["reviewers"]]) == (merge, head, [AUTHOR])
    authorization.reviews.said.clear()
    await authorization.harness.reborn()
    authorization.listen()
    later = authorization.harness.push({"site/new.yaml": config_map("new", "2")}, by=PLATFORM)
    await authorization.harness.until_applied(later)


@pytest.mark.parametrize("about", ["nobody", "an older head"])
async def test_a_merge_of_the_forge_without_a_review_of_its_head_is_refused(
    authorization: AuthorizationHarness, about: str
) -> None:
    last = await authorization.harness.accepted()
    authorization.branch("gitops-ctl/change")
    older = authorization.harness.commit({"site/new.yaml": config_map("new")}, by=ROBOT)
    head = authorization.harness.commit({"site/new.yaml": config_map("new", "evil")}, by=ROBOT)
    authorization.harness.repo.switch("main")
    merge = authorization.harness.repo.merge(
        "gitops-ctl/change", author="who pressed it <who@example.net>", signer=authorization.harness.keys[FORGE]
    )
    authorization.reviews.approve(merge, head=head, by=[] if about == "nobody" else [AUTHOR], at=older)
    authorization.harness.poke()
    ready = await authorization.refused("PathNotAuthorised", commit=older, last=last)
    assert f"commit {head} needs 1 approval from the role author or approver" in ready["message"]
    assert about == "nobody" or f"{AUTHOR}: reviewed {older}" in ready["message"]
    assert await authorization.harness.config_map("new") is None

    authorization.reset(last)  # and a person merges, with an own signature
    merged = authorization.merge("gitops-ctl/change", by=AUTHOR)
    await authorization.harness.until_applied(merged)
    assert await authorization.harness.config_map("new") == "evil"


async def test_a_merge_of_the_forge_carries_no_consent_that_the_policy_does_not_let_it_carry(
    authorization: AuthorizationHarness,
) -> None:
    last = await authorization.harness.accepted()
    head, merge = proposed(authorization, {CLUSTER: talos("replaced", "replaced")})
    authorization.reviews.approve(merge, head=head, by=[AUTHOR, APPROVER])
    ready = await authorization.refused("PathNotAuthorised", commit=head, last=last)
    assert "merges.allowVerbs" in ready["message"]
    assert await authorization.mode() == "enabled"


async def test_a_policy_that_grants_itself_a_right_is_evaluated_by_the_one_before(
    authorization: AuthorizationHarness,
) -> None:
    last = await authorization.harness.accepted()
    roles = {"author": [AUTHOR, PLATFORM], "approver": [AUTHOR], "platform": [PLATFORM], "admin": [AUTHOR]}
    mine = attacked_policy(authorization.harness.keys, roles=roles)
    bad = authorization.harness.push({POLICY_PATH: mine}, by=AUTHOR)
    authorization.harness.push({CLUSTER: talos("replaced", "replaced")}, by=AUTHOR)
    ready = await authorization.refused("PathNotAuthorised", commit=bad, last=last)
    rejected = (await authorization.harness.source_status())["rejected"]
    assert (rejected["path"], rejected["verb"]) == (POLICY_PATH, "trust")
    assert AUTHOR in ready["message"]
    assert await authorization.mode() == "enabled"
    authorization.reset(last)
    good = authorization.harness.push({POLICY_PATH: mine}, by=ADMIN)
    await authorization.harness.until_applied(good)


async def test_a_rewound_branch_moves_nothing_and_repair_goes_on(authorization: AuthorizationHarness) -> None:
    older = await authorization.harness.accepted()
    last = authorization.harness.push({"site/config/a.yaml": config_map("a")}, by=AUTHOR)
    await authorization.harness.until_applied(last)
    authorization.reset(older)
    other = authorization.harness.push({"site/config/a.yaml": config_map("a", "other")}, by=AUTHOR)
    # A poll between the reset and the push refuses the older commit first.
    ready = await authorization.refused("HistoryRewritten", commit=other, last=last)
    assert f"commit: {other}, policyDigest: sha256:" in ready["message"]
    assert await authorization.harness.config_map("a") == "1"
    await authorization.harness.set_config_map("a", "by hand")
    await authorization.harness.request("site")
    assert await authorization.harness.config_map("a") == "1", "what is accepted stays in force"

    authorization.harness.root = other  # the operator pins what the message says
    await authorization.harness.source()
    await authorization.harness.until_applied(other)
    assert await authorization.harness.config_map("a") == "other"


async def test_X15_each_refusal_names_repository_commit_key_person_and_rule(
    authorization: AuthorizationHarness,
) -> None:
    last = await authorization.harness.accepted()
    bad = authorization.harness.push({CLUSTER: talos("enabled", "enabled")}, by=AUTHOR)
    ready = await authorization.refused("PathNotAuthorised", commit=bad, last=last)
    facts: tuple[Any, ...] = (
        authorization.harness.repo.url,
        "refs/heads/main",
        bad,
        authorization.harness.keys[AUTHOR].fingerprint,
        AUTHOR,
    )
    assert [fact for fact in facts if str(fact) not in ready["message"]] == []
    assert "rule 3 (verbs consent; roles approver)" in ready["message"]
    assert json.loads(talos("enabled"))["spec"]["cni"]["kubeProxy"] == await authorization.mode()
