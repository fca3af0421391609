"""A forge that requires signed commits: the proposer's key and address, and what names the rule. Gitea is in tests/peers."""

import json
from base64 import b64encode
from unittest.mock import AsyncMock
from urllib.parse import urlsplit

import pysequoia
import pytest

from gitops_ctl.api.gitops.git_source import GitSource
from gitops_ctl.api.view import view_as
from gitops_ctl.core.http import HttpResponse
from gitops_ctl.git.forge.address import ForgeAddress
from gitops_ctl.git.forge.marker import Marker, format_marker
from gitops_ctl.git.proposal.model import ProposalAction, ProposalDecision, ProposalRecord
from gitops_ctl.git.proposal.request import ProposalOutcome
from gitops_ctl.git.proposal.status import ProposalResult, build_conditions
from gitops_ctl.trust.policy.parser import load_policy
from gitops_ctl.workflows.doctor.signed_commits import find_signature_problem
from gitops_ctl.workflows.forge.access import ForgeAccess
from gitops_ctl.workflows.forge.proposer import prepare_proposer
from tests.support.clocks import JumpingClock
from tests.support.trust.scenario import POLICY_PATH, person, usual_team

HOST = "https://git.example.net"
OWN_SECRET = "main-forge-proposer"
USERS = {
    "github": {"id": 41, "login": "bot", "email": None},
    "gitlab": {"id": 41, "username": "bot", "email": "login@example.net", "commit_email": "bot@example.net"},
    "gitea": {"id": 41, "login": "bot", "email": "bot@example.net"},
}
MARK = format_marker(Marker("cni/site-1/replaced", "op-1", f"sha256:{'0' * 64}", "a" * 40, "b" * 40))


class Account:
    """An `HttpClient` with the account of a token, and GitLab's push rule."""

    def __init__(self, provider, *, refuses=()):
        self.provider = provider
        self.refuses = refuses
        self.keys = []
        self.posted = []
        self.push_rule = None

    async def request(self, method, url, *, body=b"", **_options):
        path = urlsplit(url).path.split("/", 3)[3]
        if method in self.refuses:
            return HttpResponse(403, {}, b"{}")
        if method == "POST":
            self.posted.append(path)
            self.keys.append(json.loads(body))
        answers = {"user": USERS[self.provider], "push_rule": self.push_rule, "merge_requests": []}
        return HttpResponse(200, {}, json.dumps(answers.get(path.rpartition("/")[2], self.keys)).encode())


def build_source(email="", secret=OWN_SECRET):
    spec = {"ref": {"branch": "main"}}
    if email:
        spec["proposer"] = {"name": "gitops-ctl", "email": email, "signingKeySecretRef": {"name": secret}}
    return view_as(GitSource, {"metadata": {"name": "main", "namespace": "network"}, "spec": spec})


def build_cluster(proposer=None):
    secret = proposer and {"data": {name: b64encode(value).decode() for name, value in proposer.data.items()}}
    return AsyncMock(clock=JumpingClock(), **{"find.return_value": secret, "get.return_value": secret})


def build_access(provider, *, url=HOST, is_stored=False):
    return ForgeAccess(ForgeAddress(provider, url, "net/fabric"), "good", None, is_stored=is_stored)


@pytest.mark.parametrize(
    ("provider", "email", "path", "fields"),
    [
        ("github", "41+bot@users.noreply.git.example.net", "user/ssh_signing_keys", {"title", "key"}),
        ("gitlab", "bot@example.net", "user/keys", {"title", "key", "usage_type"}),
        ("gitea", "bot@example.net", "user/gpg_keys", {"armored_public_key"}),
    ],
)
async def test_the_account_gives_the_address_and_gets_only_the_public_key_once(provider, email, path, fields):
    forge = Account(provider)
    access = build_access(provider)
    proposer = await prepare_proposer(build_cluster(), build_source(), access, forge)
    assert (proposer.email, len(list(proposer.describe_registration())), forge.posted) == (email, 1, [])

    assert await proposer.register(access, forge) is None
    (added,) = forge.keys
    assert (forge.posted, set(added), added.get("usage_type", "signing")) == ([path], fields, "signing")
    assert (proposer.key.public.strip() in added.values(), "PRIVATE" in str(added)) == (True, False)

    if provider == "gitea":
        added["key_id"] = proposer.key.fingerprint[-16:]
    again = await prepare_proposer(build_cluster(proposer), build_source(email), access, forge)
    assert (again.key.public, list(again.describe_registration())) == (proposer.key.public, [])
    assert (await again.register(access, forge), forge.posted) == (None, [path])


@pytest.mark.parametrize(
    ("provider", "page"),
    [("github", "/settings/ssh/new"), ("gitlab", "/-/user_settings/ssh_keys"), ("gitea", "/user/settings/keys")],
)
async def test_a_token_that_may_not_add_a_key_gets_the_page_and_the_key(provider, page):
    forge = Account(provider, refuses=["POST"])
    access = build_access(provider)
    proposer = await prepare_proposer(build_cluster(), build_source(), access, forge)
    problem = await proposer.register(access, forge)
    assert (problem.setting, problem.is_blocking) == ("signed commits", False)
    assert HOST + page in problem.fix
    assert problem.fix.endswith(f"\n{proposer.key.public.strip()}")

    stored = build_access(provider, is_stored=True)
    again = await prepare_proposer(build_cluster(proposer), build_source(proposer.email), stored, forge)
    assert (list(again.describe_registration()), (await again.register(stored, forge)).fix) == ([], problem.fix)


async def test_a_github_app_is_told_to_use_an_account():
    forge = Account("github", refuses=["GET", "POST"])
    access = build_access("github")
    proposer = await prepare_proposer(build_cluster(), build_source(), access, forge)
    fix = (await proposer.register(access, forge)).fix
    assert (proposer.account, "GitHub App" in fix, "--token-file" in fix) == (None, True, True)


async def test_an_earlier_ssh_key_is_kept_and_never_becomes_a_login_at_gitea():
    earlier = await prepare_proposer(build_cluster(), build_source(), build_access("github"), Account("github"))
    forge = Account("gitea")
    access = build_access("gitea", is_stored=True)
    proposer = await prepare_proposer(build_cluster(earlier), build_source("gitops-ctl@git.example.net"), access, forge)
    fix = (await proposer.register(access, forge)).fix
    assert (proposer.key.public, proposer.email, forge.posted) == (earlier.key.public, "bot@example.net", [])
    assert "TRUSTED_SSH_KEYS" in fix


@pytest.mark.parametrize("known", [{"forgeAccounts": ["Bot#41"]}, {"emails": ["bot@example.net"]}], ids=str)
async def test_the_account_of_a_person_gives_no_address_and_gets_no_key(known):
    team = usual_team()
    people = [person("ann", team["ann"], **known), *(person(name, team[name]) for name in ("bob", "eve", "adm"))]
    policy = load_policy(team.policy(people=people).encode(), path=POLICY_PATH)
    forge = Account("gitea")
    access = build_access("gitea")
    first = await prepare_proposer(build_cluster(), build_source(), access, forge, policy)
    fix = (await first.register(access, forge)).fix
    assert (first.person, first.email, forge.posted) == ("ann", "gitops-ctl@git.example.net", [])
    assert "--token-file" in fix

    # With an account of its own, the same key names that account's address.
    second = await prepare_proposer(build_cluster(first), build_source(first.email), access, forge)
    assert await second.register(access, forge) is None
    added = pysequoia.Cert.from_bytes(forge.keys[0]["armored_public_key"].encode())
    assert added.fingerprint.upper() == first.key.fingerprint
    assert "gitops-ctl <bot@example.net>" in map(str, added.user_ids)


async def test_what_the_user_has_chosen_stays():
    forge = Account("gitlab")
    access = build_access("gitlab", is_stored=True)
    assert await prepare_proposer(build_cluster(), build_source("noc@example.net", "own"), access, forge) is None
    proposer = await prepare_proposer(build_cluster(), build_source("noc@example.net"), access, forge)
    assert (proposer.email, list(proposer.describe_registration())) == ("noc@example.net", [])


async def test_doctor_names_the_push_rule_of_gitlab_until_the_account_has_key_and_address():
    forge = Account("gitlab")
    access = build_access("gitlab")
    proposer = await prepare_proposer(build_cluster(), build_source(), access, forge)

    async def check(email):
        return await find_signature_problem(build_cluster(proposer), build_source(email), access, forge)

    assert await check(proposer.email) is None
    forge.push_rule = {"reject_unsigned_commits": True}
    forge.keys = [{"key": f"{proposer.key.public} a comment", "usage_type": "auth"}]
    assert proposer.key.public in (await check(proposer.email)).fix
    forge.keys[0]["usage_type"] = "auth_and_signing"
    assert proposer.email in (await check("gitops-ctl@git.example.net")).fix
    assert await check(proposer.email) is None


@pytest.mark.ci
@pytest.mark.parametrize(
    ("rule", "is_verified", "reason", "is_blocking"),
    [
        ("ruleset", False, "SignatureRequired", True),
        ("classic", False, "SignatureUnverified", False),
        ("classic", True, "Blocked", None),
        ("none", False, "Blocked", None),
    ],
)
async def test_the_proposal_and_doctor_name_the_rule_of_github(github, rule, is_verified, reason, is_blocking):
    github.user = ""  # an App
    pull = github.open("gitops-ctl/cilium", body=MARK, mergeable_state="blocked")
    github.rules = [{"type": "required_signatures"}] if rule == "ruleset" else []
    github.protected = {"main"} if rule == "classic" else set()
    result = "valid" if is_verified else "unknown_key"
    github.verifications[pull.sha] = {"verified": is_verified, "reason": result, "signature": "s", "payload": "p"}

    access = build_access("github", url="https://github.com")
    adapter = access.build_adapter(github, JumpingClock())
    merge = await adapter.get_merge_state(await adapter.get(1))
    outcome = ProposalOutcome(ProposalDecision(ProposalAction.NOTHING, "Open", "Open", ""), merge=merge)
    ready, mergeable = build_conditions(ProposalResult(ProposalRecord(number=1), outcome))
    assert (mergeable.status, mergeable.reason) == ("False", reason)
    assert ("doctor" in ready.message) is (is_blocking is not None)

    proposer = await prepare_proposer(build_cluster(), build_source(), access, github)
    problem = await find_signature_problem(build_cluster(proposer), build_source(proposer.email), access, github)
    assert (problem and problem.is_blocking) is is_blocking
