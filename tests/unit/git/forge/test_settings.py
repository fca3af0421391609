"""The settings of GitHub and GitLab that would stop a source. Those of Gitea are read from a real server."""

import json
from urllib.parse import urlsplit

import pytest

from gitops_ctl.core.errors import Refused
from gitops_ctl.core.http import HttpResponse
from gitops_ctl.git.forge.address import ForgeAddress, find_address, parse_project_url
from gitops_ctl.git.forge.settings.model import BranchProtection, ForgeSettings, MergeMethod
from gitops_ctl.git.forge.settings.problems import find_problems, list_unlisted_keys
from gitops_ctl.git.forge.settings.readers import build_settings_reader
from gitops_ctl.trust.policy.editing import add_person
from gitops_ctl.trust.policy.parser import load_policy
from gitops_ctl.trust.policy.public_keys import NamedKey, read_key_entries
from gitops_ctl.trust.policy.template import render_initial_policy
from gitops_ctl.workflows.forge import policy as edits
from tests.support.trust.emergency import build_policy
from tests.support.trust.scenario import POLICY_PATH, usual_team

CHECK = "gitops-ctl/check"
HOST = "https://git.example.net"


class Pages:
    """An `HttpClient` with a fixed answer for each path."""

    def __init__(self, pages, status=200):
        self.pages = pages
        self.status = status

    async def request(self, _method, url, **_options):
        body = self.pages.get(urlsplit(url).path)
        return HttpResponse(404 if body is None else self.status, {}, json.dumps(body).encode())


def read_key(name):
    return read_key_entries(NamedKey(name, f"{usual_team()[name].path}.pub"), warn=print)[0]


@pytest.fixture
def policy():
    text = render_initial_policy([(NamedKey("lead", ""), read_key("alice"))], policy_path=POLICY_PATH).encode()
    return edits.add_forge_key(add_person(text, "lead", accounts=["lead#1"]), read_key("bob"))


async def list_problems(provider, pages, policy):
    """Return whether each named setting is blocking."""
    reader = build_settings_reader(ForgeAddress(provider, HOST, "net/a"), token="good", http=Pages(pages), ca=None)
    settings = await reader.read("main", check=CHECK)
    assert await reader.read_methods("main") == settings.methods
    problems = find_problems(settings, load_policy(policy, path=POLICY_PATH), check=CHECK)
    return {problem.setting: problem.is_blocking for problem in problems}


@pytest.mark.parametrize(
    ("approvals", "methods", "count"),
    [(0, ["merge"], 0), (1, ["merge"], 1), (None, ["merge"], 1), (0, ["merge", "squash"], 1)],
)
def test_what_would_block_an_emergency_revert_is_named(approvals, methods, count):
    settings = ForgeSettings(
        methods={name: MergeMethod(name) for name in methods},
        signing_key="",
        signs_merges=True,
        signing_fix="",
        protection=BranchProtection(approvals=approvals, requires_check=True),
        may_push=True,
    )
    problems = find_problems(settings, load_policy(build_policy().encode()), check=CHECK)
    assert [problem.setting for problem in problems] == ["emergency"] * count


REVIEWS = {
    "required_approving_review_count": 1,
    "dismiss_stale_reviews_on_push": True,
    "allowed_merge_methods": ["merge"],
}
RULES = {"pull_request": REVIEWS, "required_status_checks": {"required_status_checks": [{"context": CHECK}]}}


@pytest.mark.parametrize(
    ("rules", "expected"),
    [
        ({}, {"rebase": False, "squash": False, "check": False, "approvals": False}),
        (RULES, {}),
        ({**RULES, "pull_request": {**REVIEWS, "dismiss_stale_reviews_on_push": False}}, {"approvals": False}),
        ({**RULES, "required_linear_history": {}}, {"merge methods": True}),
        ({**RULES, "merge_queue": {"merge_method": "REBASE"}}, {"rebase": False, "merge methods": True}),
    ],
)
async def test_the_rules_of_a_github_server_that_hides_its_key(policy, rules, expected):
    pages = {
        "/api/v3/repos/net/a": dict.fromkeys(("allow_merge_commit", "allow_squash_merge", "allow_rebase_merge"), True),
        "/api/v3/repos/net/a/rules/branches/main": [{"type": kind, "parameters": item} for kind, item in rules.items()],
    }
    assert await list_problems("github", pages, policy) == {"signing": False, **expected}


@pytest.mark.parametrize(
    ("role", "changed", "key", "expected"),
    [
        (40, {}, "bob", {}),
        (30, {}, "bob", {"token": False}),
        (20, {}, "bob", {"token": True}),
        (40, {}, "", {"signing": False}),
        (40, {}, "carol", {"key": True}),
        (40, {"web_based_commit_signing_enabled": False}, "bob", {"signing": False}),
        (40, {"squash_option": "default_off"}, "bob", {"squash": False}),
        (40, {"merge_method": "ff"}, "bob", {"fast-forward": False, "merge methods": True}),
    ],
)
async def test_the_role_the_key_and_the_methods_of_gitlab(policy, role, changed, key, expected):
    project = {"merge_method": "merge", "squash_option": "never", "only_allow_merge_if_pipeline_succeeds": True}
    pages = {
        "/api/v4/projects/net%2Fa": {**project, **changed, "permissions": {"group_access": {"access_level": role}}},
        "/api/v4/web_commits/public_key": {"public_key": read_key(key)["ssh"]} if key else None,
    }
    assert await list_problems("gitlab", pages, policy) == expected


def test_what_a_forge_publishes_as_its_key_is_never_a_path(policy):
    with pytest.raises(Refused):
        list_unlisted_keys(f"{usual_team()['carol'].path}.pub", load_policy(policy, path=POLICY_PATH))


def test_a_repeated_edit_leaves_the_policy_as_it_is(policy):
    def edit(text):
        return edits.add_proposer(edits.allow_squash(text), "bot", key=read_key("carol"), paths=["data/**"])

    parsed = load_policy(edit(policy), path=POLICY_PATH)
    assert (parsed.merges.allow_squash, list(parsed.proposers), edit(edit(policy))) == (True, ["bot"], edit(policy))


@pytest.mark.parametrize(
    ("url", "api", "expected"),
    [
        (f"{HOST}/git/net/a.git", "/git/api/v1/version", ("gitea", f"{HOST}/git", "net/a")),
        (f"{HOST}/net/eu/a/", "/api/v4/version", ("gitlab", HOST, "net/eu/a")),
        (f"{HOST}/net/a", "/api/v3/meta", ("github", HOST, "net/a")),
        ("https://example.ghe.com/net/a", "", ("github", "https://example.ghe.com", "net/a")),
    ],
)
async def test_the_kind_of_forge_is_found_without_a_login(url, api, expected):
    http = Pages({api: {"message": "Unauthorized"}}, status=401)
    address = await find_address(parse_project_url(url), provider="", base_url="", http=http, ca=None)
    assert (address, address.web_url) == (ForgeAddress(*expected), expected[1])


@pytest.mark.parametrize(
    "url", ["git@git.example.net:net/a.git", f"{HOST}/net", "https://me:secret@git.example.net/net/a"]
)
def test_another_url_is_refused_and_not_repeated(url):
    with pytest.raises(Refused) as raised:
        parse_project_url(url)
    assert "secret" not in raised.value.message
