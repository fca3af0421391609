"""Read the cluster, the forge and the checkout, and plan all that `forge connect` will change. It changes nothing."""

from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from pathlib import Path
from urllib.parse import urlsplit

from gitops_ctl.api.gitops.git_source import GitSource
from gitops_ctl.api.names import SYSTEM_NAMESPACE
from gitops_ctl.api.view import view_as
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import NotFound, Refused
from gitops_ctl.core.http import HttpClient
from gitops_ctl.core.json_value import EMPTY, get_str
from gitops_ctl.core.repository.git_cli import run_git
from gitops_ctl.core.repository.history import is_ancestor
from gitops_ctl.git.forge.address import find_address
from gitops_ctl.git.forge.credentials import read_ca_bundle
from gitops_ctl.git.forge.errors import ForbiddenOrMissing, TokenRejected
from gitops_ctl.git.forge.project import get_active_project
from gitops_ctl.git.forge.rest import validate_token
from gitops_ctl.git.forge.settings.problems import SettingProblem, find_problems, list_unlisted_keys
from gitops_ctl.git.forge.settings.readers import SettingsReader
from gitops_ctl.git.source.checks.messages import CONTEXT
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.trust.checkout import Checkout
from gitops_ctl.trust.committing import find_local_signer
from gitops_ctl.trust.policy.editing import add_person
from gitops_ctl.trust.policy.parser import load_policy
from gitops_ctl.trust.policy.public_keys import NamedKey, parse_key_entries
from gitops_ctl.trust.review_branches import get_branch
from gitops_ctl.workflows.checkout.sources import list_checkout_sources
from gitops_ctl.workflows.doctor.check import find_manager
from gitops_ctl.workflows.forge import policy as policy_edits
from gitops_ctl.workflows.forge.access import ForgeAccess, find_connected_address, read_stored_token
from gitops_ctl.workflows.forge.proposer import PROPOSER, Proposer, prepare_proposer
from gitops_ctl.workflows.forge.remote import RemoteUpdate
from gitops_ctl.workflows.forge.source import SourceUpdate
from gitops_ctl.workflows.upgrade.rule import UpgradeRuleOffer, offer_upgrade_rule


@dataclass(frozen=True, slots=True, kw_only=True)
class ConnectRequest:
    """The options of `forge connect`. An empty `url` or `token` stands for that of the connected forge.

    Attributes:
        accounts: the person of the trust policy, by login. An empty name means the user.
        ask_token: is called if there is no token for this project yet.
        upgrade_rule: whether to prepare the policy for upgrades. None means: along with the first key of a forge.
    """

    url: str
    provider: str
    base_url: str
    token: str = field(repr=False)
    ask_token: Callable[[], str]
    ca_file: Path | None
    forge_key: str
    accounts: Mapping[str, str]
    allow_squash: bool
    upgrade_rule: bool | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class ConnectPlan:
    """All that `forge connect` will change, and the forge's settings that are left to the user."""

    branch: str
    policy_path: str
    policy_before: bytes
    policy_after: bytes
    upgrade_steps: tuple[str, ...]
    needs_review: bool
    is_pushed: bool
    remote: RemoteUpdate
    cluster: SourceUpdate
    problems: tuple[SettingProblem, ...]

    @property
    def changes_policy(self) -> bool:
        return self.policy_after != self.policy_before

    def describe(self) -> Iterator[str]:
        """Yield a phrase for each change, to show the user."""
        commits = self.changes_policy and not self.needs_review
        if commits:
            yield f"sign and commit this change of {self.policy_path}"
        if commits or not self.is_pushed:
            yield f"push {self.branch} with its history to {self.remote.url}"
        yield from self.remote.describe()
        yield from self.cluster.describe()
        if self.cluster.proposer:
            yield from self.cluster.proposer.describe_registration()
        if self.changes_policy and self.needs_review:
            yield f"propose this change of {self.policy_path} for review"


async def fetch_followed_source(client: KubeClient, checkout: Checkout, *, namespace: str) -> GitSource:
    """Return the one GitSource that verifies the checkout's current branch."""
    listed = [view_as(GitSource, obj) for obj in await list_checkout_sources(client, checkout, namespace=namespace)]
    sources = [source for source in listed if source.spec.trust and source.spec.ref.branch]
    if not sources:
        hint = "run `gitops-ctl onboard` or `gitops-ctl bootstrap` first"
        raise NotFound("the controller follows no branch of this repository", hint=hint)

    current = [source for source in sources if source.spec.ref.branch == get_branch(checkout)]
    if not current:
        hint = f"run `git switch {sources[0].spec.ref.branch}`"
        raise Refused("the controller does not follow the current branch", code=ErrorCode.USAGE, hint=hint)
    if len(current) > 1:
        names = format_list([f"{source.metadata.namespace}/{source.metadata.name}" for source in current])
        raise Refused(f"several sources follow this branch: {names}", code=ErrorCode.USAGE, hint="choose one with -n")
    return current[0]


def require_accepted_commit(checkout: Checkout, source: GitSource, *, head: str) -> None:
    """Refuse a checkout that is behind the commit which `source` has accepted."""
    accepted = source.status.accepted
    if accepted and not _is_in_history(checkout, accepted.revision, head):
        message = f"this branch lacks {accepted.revision[:12]}, which the controller has accepted"
        raise Refused(message, code=ErrorCode.USAGE, hint="run `git pull`")


def _is_in_history(checkout: Checkout, commit: str, head: str) -> bool:
    return checkout.store.contains(commit) and is_ancestor(checkout.store, commit, head)


class ConnectPreparation:
    """Plans one run of `forge connect`. What an earlier run has done is not planned again."""

    def __init__(
        self, client: KubeClient, http: HttpClient, checkout: Checkout, source: GitSource, request: ConnectRequest
    ) -> None:
        assert source.spec.trust is not None
        self._client = client
        self._http = http
        self._checkout = checkout
        self._source = source
        self._request = request
        self._branch = get_branch(checkout)
        self._head = checkout.commit("HEAD")
        self._policy_path = source.spec.trust.policy_path
        self._policy = checkout.load_policy(self._head, self._policy_path)

    async def plan(self) -> ConnectPlan:
        self._require_current_checkout()
        system_namespace = get_str(await find_manager(self._client) or EMPTY, "metadata", "namespace")
        system_namespace = system_namespace or SYSTEM_NAMESPACE

        # Read the forge, as the controller will.
        access = await self._choose_access(system_namespace)
        tip = await self._read_forge_tip(access)
        reader = access.build_reader(self._http)
        settings = await reader.read(self._branch, check=CONTEXT)
        if self._request.forge_key:
            settings = replace(settings, signing_key=self._request.forge_key)

        # Extend the trust policy.
        before = self._checkout.read_policy(self._head, self._policy_path)
        after = await self._add_accounts(before, reader)
        with_accounts = load_policy(after, path=self._policy_path)
        proposer = await prepare_proposer(self._client, self._source, access, self._http, with_accounts)
        after = self._add_keys(after, settings.signing_key, proposer)
        offer = self._offer_upgrade_rule(after, is_changed=after != before)
        problems = find_problems(settings, load_policy(offer.text, path=self._policy_path), check=CONTEXT)

        ca_file = self._request.ca_file
        remote = RemoteUpdate.plan(self._checkout, access.address, ca_file=ca_file)
        url = self._source.spec.url if access.is_stored else remote.url
        return ConnectPlan(
            branch=self._branch,
            policy_path=self._policy_path,
            policy_before=before,
            policy_after=offer.text,
            upgrade_steps=offer.steps,
            needs_review=self._policy.requires_review,
            is_pushed=tip == self._head,
            remote=remote,
            cluster=SourceUpdate(self._source, access, url, proposer, ca_file is not None, system_namespace),
            problems=(*problems, *self._check_move(access)),
        )

    def _has_commit(self, commit: str) -> bool:
        return _is_in_history(self._checkout, commit, self._head)

    def _require_current_checkout(self) -> None:
        require_accepted_commit(self._checkout, self._source, head=self._head)
        if run_git("status", "--porcelain", "--", self._policy_path, directory=self._checkout.path):
            message = "the trust policy has edits that are not committed"
            raise Refused(message, code=ErrorCode.USAGE, subject=self._policy_path, hint="run `gitops-ctl commit`")

    async def _choose_access(self, system_namespace: str) -> ForgeAccess:
        """Return the access that the options give. A stored token is used only for the project that it was given for."""
        request = self._request
        address = find_connected_address(self._source)
        if address and request.url and f"{request.url}.git" != address.clone_url:
            address = None
        if address is None and not request.url:
            raise Refused("no forge is connected yet", code=ErrorCode.USAGE, hint="pass the URL of the project")

        ca = None
        if request.ca_file:
            ca = request.ca_file.read_bytes()
        elif address or urlsplit(request.url).hostname == urlsplit(self._source.spec.url).hostname:
            ca = await read_ca_bundle(self._client, source=self._source)

        if address and not request.token:
            token = await read_stored_token(
                self._client, self._source, http=self._http, system_namespace=system_namespace
            )
            return ForgeAccess(address, token, ca, is_stored=True)
        address = address or await find_address(
            request.url, provider=request.provider, base_url=request.base_url, http=self._http, ca=ca
        )
        return ForgeAccess(address, validate_token(request.token or request.ask_token()), ca, is_stored=False)

    async def _read_forge_tip(self, access: ForgeAccess) -> str:
        """Return the tip of the branch at the forge, or "" if it is not there. Refuse a tip that the checkout lacks."""
        address = access.address
        adapter = access.build_adapter(self._http, self._client.clock)
        try:
            await get_active_project(adapter)
        except ForbiddenOrMissing as error:
            error.hint = "create the project, without any file, and give the token's account write access to it"
            raise
        except TokenRejected as error:
            error.hint = "create a new token, and pass it with --token-file"
            raise

        branch = await adapter.get_branch(self._branch)
        if branch and not self._has_commit(branch.sha):
            message = f"{self._branch} at the forge has the commit {branch.sha[:12]}, which this checkout lacks"
            hint = "pull it; if the forge made it for a README, create the project again without any file"
            raise Refused(message, code=ErrorCode.USAGE, subject=address.clone_url, hint=hint)
        return branch.sha if branch else ""

    async def _add_accounts(self, text: bytes, reader: SettingsReader) -> bytes:
        people = self._policy.people
        for login, given in self._request.accounts.items():
            name = given or self._find_user()
            if name not in people:
                hint = f"pass --account PERSON={login} with one of {format_list(list(people))}"
                raise Refused(f"the trust policy does not list {name or 'you'}", code=ErrorCode.USAGE, hint=hint)

            account = await reader.find_account(login)
            if account is None:
                raise NotFound(f"the forge has no account {login}", hint="pass the login, not the name or the email")
            if account.login.lower() not in map(str.lower, people[name].accounts):
                text = add_person(text, name, accounts=[account.label])
        return text

    def _find_user(self) -> str:
        signer = find_local_signer(self._checkout, self._policy)
        return signer.key.owner.name if signer else ""

    def _add_keys(self, text: bytes, forge_key: str, proposer: Proposer | None) -> bytes:
        for key in list_unlisted_keys(forge_key, self._policy):
            text = policy_edits.add_forge_key(text, key)

        if self._request.allow_squash:
            if not forge_key and self._policy.merges is None:
                hint = "run this without it, and follow the warning about signing"
                raise Refused("--allow-squash needs a forge that signs its merges", code=ErrorCode.USAGE, hint=hint)
            text = policy_edits.allow_squash(text)

        if proposer:
            names = run_git("ls-tree", "-dz", "--name-only", self._head, directory=self._checkout.path).split("\0")
            paths = [f"{name}/**" for name in names if name and not name.startswith(".")]
            (key,) = parse_key_entries(
                proposer.key.public, NamedKey(PROPOSER, proposer.secret), warn=lambda _text: None
            )
            text = policy_edits.add_proposer(text, PROPOSER, key=key, paths=paths or ["*"])
        return text

    def _offer_upgrade_rule(self, text: bytes, *, is_changed: bool) -> UpgradeRuleOffer:
        # A later run, such as for a new token, must not propose again what the team has declined.
        is_wanted = self._request.upgrade_rule
        if is_wanted is None:
            is_wanted = is_changed and not self._policy.has_forge
        return offer_upgrade_rule(text, policy_path=self._policy_path) if is_wanted else UpgradeRuleOffer(text)

    def _check_move(self, access: ForgeAccess) -> Iterator[SettingProblem]:
        former = find_connected_address(self._source)
        if former and former.clone_url != access.address.clone_url and self._policy.merges:
            message = f"the trust policy's accounts and the reviews of earlier merges are those of {former.clone_url}"
            fix = "unless the project was only renamed, remove the old accounts and pin a new root with `bootstrap`"
            yield SettingProblem("former forge", message, fix)
