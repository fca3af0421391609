"""The dependencies of the GitSource reconciler, and the per-source objects built from them."""

from collections.abc import Callable
from dataclasses import dataclass, replace
from typing import Protocol

from gitops_ctl.api.gitops.kinds import GitSource
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.duration import to_seconds
from gitops_ctl.core.http import HttpClient
from gitops_ctl.core.repository.clones.cache import CloneCache, GarbageCollector
from gitops_ctl.core.repository.remote.push import GitPusher
from gitops_ctl.core.repository.remote.transport import FetchLimits, FetchRequest, GitTransport
from gitops_ctl.git.forge import credentials
from gitops_ctl.git.forge.github_app import GithubAppTokens
from gitops_ctl.git.source.delivery import DeliveryLookup
from gitops_ctl.git.source.forge_reviews import PullEvidenceReader, ReviewReaderFactory, ReviewReading, connect_forge
from gitops_ctl.git.source.resolved_files import ResolvedFilesChecker
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import Resource
from gitops_ctl.kube.runtime.events import EventRecorder
from gitops_ctl.trust.chain import RangeRequest
from gitops_ctl.trust.provenance import AcceptedRevisions


class SourceGit(GitTransport, GitPusher, GarbageCollector, Protocol):
    """The Git operations that a GitSource needs: resolve, fetch, push its notes, and garbage collection."""


@dataclass(frozen=True, slots=True)
class GitSourceDependencies:
    """The injected clients and callbacks of the GitSource reconciler."""

    client: KubeClient
    resource: Resource
    git: SourceGit
    clones: CloneCache
    revisions: AcceptedRevisions
    events: EventRecorder
    clock: Clock
    random: Callable[[], float]
    require_leader: Callable[[], None]
    reviews: ReviewReaderFactory
    http: HttpClient
    apps: GithubAppTokens
    resolved_files: ResolvedFilesChecker | None = None
    get_delivery: DeliveryLookup | None = None


async def add_remote_settings(deps: GitSourceDependencies, source: GitSource, local: FetchRequest) -> FetchRequest:
    """Return the fetch request `local` completed with the GitSource's credentials, CA, known hosts and limits.

    With `spec.trust`, it fetches the history down to the trust root. Without it, the fetch is shallow.
    """
    spec = source.spec
    client = deps.client
    return replace(
        local,
        known=spec.trust.root.commit if spec.trust else None,
        credentials=await credentials.read_credentials(client, source=source, apps=deps.apps),
        ca=await credentials.read_ca_bundle(client, source=source),
        known_hosts=await credentials.read_known_hosts(client, source=source),
        limits=FetchLimits(objects=spec.limits.objects, bytes=spec.limits.bytes, timeout_s=to_seconds(spec.timeout)),
        shallow_only=spec.trust is None,
    )


async def read_pull_evidence(
    deps: GitSourceDependencies, source: GitSource, local: FetchRequest, merge: str, request: RangeRequest
) -> ReviewReading:
    """Read from the forge the reviews of the pull request that was merged as `merge`, and inspect its commits.

    `local` names the GitSource's clone, and `request` is the verification that needs the evidence.
    """
    async with connect_forge(deps.client, source, http=deps.http, clock=deps.clock, apps=deps.apps) as adapter:
        remote = await add_remote_settings(deps, source, local)
        return await PullEvidenceReader(adapter, deps.git, deps.clones, remote).read(merge, request=request)
