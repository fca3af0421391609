"""The dependencies of the Proposal reconciler, and the per-source objects built from them."""

from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from gitops_ctl.api.fields import find_condition
from gitops_ctl.api.gitops.kinds import GitSource, Proposal
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.duration import to_seconds
from gitops_ctl.core.errors import Unavailable
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.repository.clones.cache import CloneCache, get_proposal_tenant
from gitops_ctl.core.repository.commit_builder import GitIdentity
from gitops_ctl.core.repository.remote.transport import FetchLimits, FetchRequest, Ref
from gitops_ctl.core.repository.url import parse_url
from gitops_ctl.core.timestamps import from_rfc3339
from gitops_ctl.git.forge import credentials
from gitops_ctl.git.forge.file_edits import ProposedChange, Resolve, parse_change
from gitops_ctl.git.forge.github_app import GithubAppTokens
from gitops_ctl.git.forge.registry import AdapterFactory
from gitops_ctl.git.proposal.branch import Authorship, ProposalBranch, ProposalGit
from gitops_ctl.git.proposal.judge import JudgedChange, Judgement, ProposalJudge
from gitops_ctl.git.proposal.plan import OPEN
from gitops_ctl.git.proposal.resolve import ResolveReader
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import Resource
from gitops_ctl.kube.runtime.events import EventRecorder
from gitops_ctl.trust.signatures.signing import load_signer

MAX_FETCH_BYTES: Final = 500 * 2**20
MAX_FETCH_S: Final = 120.0
"""Caps the fetch timeout of the GitSource."""


@dataclass(frozen=True, slots=True)
class ProposalDependencies:
    """The injected clients and callbacks of the Proposal reconciler."""

    client: KubeClient
    resource: Resource
    git: ProposalGit
    clones: CloneCache
    events: EventRecorder
    clock: Clock
    require_leader: Callable[[], None]
    adapter: AdapterFactory
    apps: GithubAppTokens
    judge: ProposalJudge | None = None
    resolver: ResolveReader | None = None


async def load_change(deps: ProposalDependencies, proposal: Proposal, *, is_ended: bool) -> ProposedChange:
    """Return the change of a Proposal. For `spec.resolve`, that has the files of the source's accepted revision."""
    change = parse_change(proposal.spec)
    if not isinstance(change, Resolve) or is_ended:
        return change
    if deps.resolver is None:
        raise Unavailable("this manager resolves no data")
    return await deps.resolver.read(NamespacedName(proposal.metadata.namespace, proposal.spec.source_ref.name))


async def open_branch(deps: ProposalDependencies, source: GitSource, *, allow_file: bool) -> ProposalBranch:
    """Return a `ProposalBranch` for one reconcile, with the GitSource's credentials and limits. Nothing is fetched.

    `allow_file` accepts a `file://` URL.
    """
    spec = source.spec
    client = deps.client
    request = FetchRequest(
        url=parse_url(spec.url, allow_file=allow_file),
        repository=Path(),
        ref=Ref("branch", spec.ref.branch or ""),
        credentials=await credentials.read_credentials(client, source=source, apps=deps.apps),
        ca=await credentials.read_ca_bundle(client, source=source),
        known_hosts=await credentials.read_known_hosts(client, source=source),
        limits=FetchLimits(
            objects=spec.limits.objects,
            bytes=min(spec.limits.bytes, MAX_FETCH_BYTES),
            timeout_s=min(to_seconds(spec.timeout), MAX_FETCH_S),
        ),
    )
    push = await credentials.read_push_credentials(client, source=source, apps=deps.apps)
    tenant = get_proposal_tenant(source.metadata.namespace, source=source.metadata.name)
    return ProposalBranch(deps.git, deps.clones, request, push_credentials=push, tenant=tenant)


async def load_authorship(deps: ProposalDependencies, source: GitSource, proposal: Proposal) -> Authorship:
    """Return the author, date and signer of a proposal commit.

    Author and key are those of the GitSource's `spec.proposer`. The date is the Proposal's creation time.
    """
    secret = await credentials.read_signing_key(deps.client, source=source)
    proposer = source.spec.proposer
    assert proposer is not None
    signer = load_signer(secret.data, subject=secret.subject, clock=deps.clock)
    created = proposal.metadata.creation_timestamp or ""
    return Authorship(GitIdentity(proposer.name, proposer.email), from_rfc3339(created), signer, signer.public)


async def judge_proposal(
    deps: ProposalDependencies,
    source: GitSource,
    proposal: Proposal,
    edits: ProposedChange,
    authorship: Authorship,
    parent: str,
) -> Judgement:
    """Return what the source's trust policy says about a proposal. A source without one accepts any.

    Raises:
        Unavailable: the source has not accepted the files that the proposal edits.
    """
    if deps.judge is None or source.spec.trust is None:
        return Judgement()
    key = NamespacedName(source.metadata.namespace, source.metadata.name)
    has_forge = source.spec.forge is not None and source.spec.forge.provider != "plain"
    if judgement := await deps.judge.judge(key, JudgedChange(edits, authorship, has_forge, parent)):
        return judgement

    # A restart of the manager must not turn each open pull request into a failure.
    ready = find_condition(proposal.status.conditions, "Ready")
    if ready is not None and ready.reason == OPEN:
        return Judgement()
    raise Unavailable("the change is proposed once the source has accepted its branch", subject=f"GitSource/{key}")
