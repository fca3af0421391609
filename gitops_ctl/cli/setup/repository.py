"""Takes imported documents to a cluster: the repository, its trust policy, a signed commit, a GitSource and a Sync."""

import posixpath
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import asdict, dataclass, replace

import click
import yaml

from gitops_ctl.api import patterns
from gitops_ctl.api.gitops.git_source import GitSource
from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.api.names import GROUP, POLICY_PATH
from gitops_ctl.api.view import view_as
from gitops_ctl.cli.commit.checks import TrustCheck
from gitops_ctl.cli.connection import ClusterTarget
from gitops_ctl.cli.output import confirm, echo
from gitops_ctl.cli.setup.commit_plan import CommitPlan, CommitPurpose
from gitops_ctl.cli.setup.options import SetupRequest
from gitops_ctl.cli.setup.wait import wait_until_ready
from gitops_ctl.cli.tenant_options import TenantOptions, parse_tenant
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list, pluralize
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import EMPTY, JsonObject
from gitops_ctl.core.repository.git_cli import run_git
from gitops_ctl.core.repository.url import parse_url
from gitops_ctl.documents.dumper import DocumentDumper
from gitops_ctl.documents.edit.location import scan_documents
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.errors import KindNotServed
from gitops_ctl.kube.reconcile_requests import make_request_token, request_comparisons
from gitops_ctl.kube.resources import GIT_SOURCE, SYNC
from gitops_ctl.trust.checkout import open_checkout
from gitops_ctl.trust.committing import draft_files
from gitops_ctl.trust.review_branches import find_remote
from gitops_ctl.workflows.bootstrap.install import build_sync
from gitops_ctl.workflows.bootstrap.job_rights import JobKinds
from gitops_ctl.workflows.bootstrap.permissions import list_resources
from gitops_ctl.workflows.bootstrap.rbac import Resources
from gitops_ctl.workflows.bootstrap.update import ExistingObjects, fetch_existing
from gitops_ctl.workflows.changes.cluster_view import get_accepted_commit
from gitops_ctl.workflows.checkout.cluster import CheckoutCluster, read_checkout_cluster, record_checkout_cluster
from gitops_ctl.workflows.checkout.repository import find_user_repository, push_branch
from gitops_ctl.workflows.joining.followed import FollowedBranch, build_overlap_error, require_granted_account
from gitops_ctl.workflows.joining.rules import JobNeeds
from gitops_ctl.workflows.joining.second_source import SecondSource
from gitops_ctl.workflows.onboarding.installation import TenantNeeds, apply_tenant


@dataclass(frozen=True, slots=True, kw_only=True)
class ImportedJob:
    """What an import sets up.

    Attributes:
        name, namespace: the defaults for its GitSource and its Sync.
        rights: the kinds that its Sync may apply under any name.
        kinds: those of its documents. In a verified repository, only these documents bring rights.
        verbs: what it needs in an existing trust policy beyond `edit` and `delete`.
        rules: what a new trust policy gets after the initial rules.
    """

    name: str
    namespace: str
    rights: JobKinds
    kinds: Collection[str]
    verbs: Sequence[str]
    rules: Sequence[JsonObject] = ()


class RepositorySetup:
    """The steps that commit documents and have a cluster apply them, in the order of the methods.

    Nothing changes before `commit`. Each step skips what is done already, so a second run completes the first.

    Attributes:
        directory: that of the documents. A Sync that was there before may apply more.
    """

    def __init__(self, request: SetupRequest, job: ImportedJob) -> None:
        self._request = request
        self._job = job
        self._existing = ExistingObjects(EMPTY, EMPTY, EMPTY)
        self._followed: FollowedBranch | None = None
        self._second: SecondSource | None = None
        self._more: Resources = {}
        self.repository = find_user_repository(request.directory)
        self.checkout = self.repository.checkout
        self.files: dict[str, bytes] = {}

        if request.url:
            parse_url(request.url, allow_file=True)
        elif self.has_own_login:
            raise click.UsageError("the --git-* options need --url")
        options = TenantOptions(
            namespace=request.namespace or job.namespace,
            name=job.name,
            url=request.url or self.checkout.as_uri(),
            branch=self.repository.branch,
            path=request.path,
            service_account=f"gitops-ctl-sync-{job.name}",
            policy_path=POLICY_PATH,
        )
        self.tenant = parse_tenant(options, request.git_access)
        self.directory = self.tenant.path

        self._require_committed(POLICY_PATH)
        policy = self.repository.read_committed(POLICY_PATH) or b""
        self._commits = CommitPlan(self.repository, CommitPurpose("cluster", job.rules), policy=policy, key=request.key)

    @property
    def has_own_login(self) -> bool:
        """True if the user gave the cluster's access to the repository."""
        return any(asdict(self._request.git_access).values())

    @property
    def has_source(self) -> bool:
        """True if the cluster has the tenant's GitSource already."""
        return bool(self._existing.source)

    @property
    def needs_push(self) -> bool:
        """True unless the cluster reads the checkout itself, or has accepted all that it will have."""
        has_all = self._accepted == self.repository.head and not self.files and not self._commits.changes_policy
        return not (self._followed and has_all) and self.tenant.url != self.checkout.as_uri()

    @property
    def _sync_file(self) -> str:
        return posixpath.join(self.directory, "sync.yaml")

    async def inspect(self, client: KubeClient) -> None:
        """Read what an earlier run set up. Refuse a cluster that follows another repository, branch or directory."""
        try:
            self._existing = await fetch_existing(client, self.tenant)
        except KindNotServed:  # gitops-ctl is not installed yet
            return
        if self._existing.source and self._followed is None:
            self._adopt_source(view_as(GitSource, self._existing.source))

        path = patterns.normalize_directory(view_as(Sync, self._existing.sync).spec.path)
        if self._existing.sync and path != self.tenant.path:
            message = f"the Sync {self.tenant.namespace}/{self.tenant.sync} applies the directory {path or '.'}"
            raise Refused(message, code=ErrorCode.USAGE, hint=f"pass --path {path or '.'}")

    async def join(self, client: KubeClient, followed: FollowedBranch) -> None:
        """Use the GitSource that verifies this branch as it is, and the Sync that applies the directory, if one does."""
        if self._request.url not in ("", followed.source.spec.url) or self.has_own_login:
            source = f"{followed.namespace}/{followed.name}"
            echo(f"note: --url and --git-* have no effect, because the GitSource {source} reads this branch", err=True)

        self._followed = followed
        self.tenant = replace(
            self.tenant,
            namespace=followed.namespace,
            source=followed.name,
            url=followed.source.spec.url,
            credentials={},
            ca="",
            known_hosts="",
        )
        if sync := followed.find_sync(self.directory):
            await require_granted_account(client, sync)
            path = patterns.normalize_directory(sync.spec.path)
            account = sync.spec.service_account_name
            self.tenant = replace(self.tenant, sync=sync.metadata.name, path=path, service_account=account)
        await self.inspect(client)

    def add_second_source(self, second: SecondSource) -> None:
        """Verify the branch with a copy of a GitSource that is in another cluster or namespace."""
        if sync := second.first.find_sync(self.directory):
            raise build_overlap_error(sync, self.directory)
        self._followed = second.first
        self._second = second
        self.tenant = replace(self.tenant, url=second.first.source.spec.url)

    def _adopt_source(self, source: GitSource) -> None:
        """Keep the URL of the GitSource, unless --url moves it. Its trust root must be a commit of this checkout."""
        spec = source.spec
        known = (self.checkout.as_uri(), self._request.url, *self.repository.list_remotes())
        is_ours = spec.url in known or (self.repository.has_remote() and not spec.url.startswith("file:"))
        has_root = spec.trust is not None and self._has_commit(spec.trust.root.commit)
        if not is_ours or not has_root or spec.ref.branch != self.tenant.branch:
            raise Refused(
                f"the cluster already follows the branch {spec.ref.branch or ''} of {spec.url}",
                code=ErrorCode.USAGE,
                subject=f"GitSource/{self.tenant.namespace}/{self.tenant.source}",
                hint="run the command in a checkout of that branch, with that address as --url; to start anew, "
                f"run `kubectl delete gitsource {self.tenant.source} -n {self.tenant.namespace}`",
            )
        self.tenant = replace(self.tenant, url=self._request.url or spec.url)

    def _has_commit(self, commit: str) -> bool:
        if not self.repository.head:
            return False
        with open_checkout(self.checkout) as checkout:
            return checkout.store.contains(commit)

    def require_same_cluster(self, cluster: CheckoutCluster) -> None:
        """Refuse to set up a second cluster from a directory that was set up for another, as after `use-context`."""
        if self._existing.source or self._second or self.repository.read_committed(self._sync_file) is None:
            return
        recorded = read_checkout_cluster(self.checkout) or cluster
        if (recorded.kubeconfig, recorded.context) != (cluster.kubeconfig, cluster.context):
            raise Refused(
                f"these documents are for the context {recorded.context!r} of {recorded.kubeconfig}",
                code=ErrorCode.USAGE,
                hint="choose it with --kubeconfig and --context, or give this cluster its own --path; "
                "`git config --remove-section gitops-ctl` forgets the earlier one",
            )

    def plan_files(self, files: Mapping[str, bytes], *, more: Resources | None = None) -> None:
        """Keep those of `files` that differ from HEAD, and add the Sync's own document if it is missing.

        The Sync will also be allowed to apply the objects `more`.
        """
        self._more = more or {}
        is_new = not (self._existing.sync if self._followed else self._existing.source)
        if is_new and self.repository.read_committed(self._sync_file) is None:
            text = yaml.dump(build_sync(self.tenant), Dumper=DocumentDumper, sort_keys=False)
            files = {self._sync_file: text.encode(), **files}

        self.files = {name: data for name, data in files.items() if data != self.repository.read_committed(name)}
        for name in self.files:
            self._require_committed(name)
        if is_new and self._followed:
            self._require_own_directory()

    def _require_own_directory(self) -> None:
        """Refuse a new Sync for a directory with other documents, such as those that Flux deploys."""
        own = {*self._job.kinds, *(kind.gvk.kind for kind in self._job.rights.kinds), "Service"}
        sync = ObjectId(GROUP, "Sync", self.tenant.namespace, self.tenant.sync)
        declared = self._list_declared()
        if others := [str(item) for item in declared if item.kind not in own and item not in (sync, *self._more)]:
            message = f"a Sync for this directory would also apply {format_list(others, limit=3)}"
            hint = "choose a new directory with --path"
            raise Refused(message, code=ErrorCode.USAGE, subject=self.directory, hint=hint)

    def _list_declared(self) -> Resources:
        """Return the objects of the directory as it will be after the commit."""
        with open_checkout(self.checkout) as checkout:
            tree = draft_files(checkout, checkout.commit("HEAD"), self.files)
            return list_resources(checkout.store, tree, path=self.directory, target_namespace="")

    def _list_granted(self) -> Resources:
        declared = self._list_declared().items()
        return {**{item: resource for item, resource in declared if item.kind in self._job.kinds}, **self._more}

    def plan_trust(self, *, proposed: Sequence[str] = ()) -> None:
        """Plan the rules that an existing trust policy lacks. The controller's pull requests will change `proposed`.

        Raises:
            Refused: the policy rejects a commit of the branch. The import would wait behind it, or make it trusted.
        """
        followed = self._followed
        if self.repository.read_committed(POLICY_PATH) is None or (self.has_source and followed is None):
            return
        self._require_accepted_history()
        if followed is None and self._has_forge():
            echo(
                "note: this cluster accepts no merge at the forge until you run `gitops-ctl forge connect` for it",
                err=True,
            )

        kinds = [kind.gvk.group_kind for kind in self._job.rights.kinds]
        is_first = not any(next(scan_documents(self.checkout, kind.kind), None) for kind in kinds)
        proposer = followed.source.spec.proposer if followed else None
        needs = JobNeeds(
            directory=self.directory,
            kinds=kinds,
            verbs=self._job.verbs,
            shares_rights=is_first and self.has_source,
            proposer=proposer.name if proposer else "",
            proposed=proposed if proposer else (),
        )
        self._commits.permit_job(needs)

    def _has_forge(self) -> bool:
        with open_checkout(self.checkout) as checkout:
            return checkout.load_policy(self.repository.head, POLICY_PATH).has_forge

    def _require_accepted_history(self) -> None:
        with open_checkout(self.checkout) as checkout:
            check = TrustCheck.build(checkout, self.repository.head, policy_path=POLICY_PATH)
            assert check.request is not None
            try:
                check.require_accepted_history(self._accepted or check.request.root.commit)
            except Refused as error:
                if not self._accepted:
                    error.hint = "to trust this history all the same, pin a root with `gitops-ctl bootstrap` first"
                raise

    @property
    def _accepted(self) -> str:
        return get_accepted_commit(self._followed.obj) if self._followed else ""

    def _require_committed(self, name: str) -> None:
        file = self.checkout / name
        if file.exists() and file.read_bytes() not in (self.repository.read_committed(name), self.files.get(name)):
            message = "this file has uncommitted changes; nothing was written"
            hint = "commit them, or move the file away, and run this command again"
            raise Refused(message, code=ErrorCode.USAGE, subject=str(file), hint=hint)

    def describe(self, where: str) -> Iterator[str]:
        """Yield a phrase for each thing that `commit` and `follow` will do. `where` names the cluster."""
        tenant = self.tenant
        yield from self._commits.describe()
        if self.files or self._commits.changes_policy:
            yield self._commits.describe_commit(", ".join(sorted(self.files)) or POLICY_PATH)
        if self.needs_push:
            yield f"push the branch {tenant.branch} to {self._push_url}{self._describe_earlier_commits()}"
        if tenant.credentials:
            yield f"store the Git login in {where}"

        if self._followed:
            yield from self._describe_joining(where)
        elif not self._existing.source:
            yield f"have {where} trust the last commit, and apply {tenant.path or 'the repository'} from then on"
            yield f"let the ServiceAccount {tenant.namespace}/{tenant.service_account} apply those documents"
            if self.repository.head:
                yield f"stop at any later commit on {tenant.branch} that the trust policy rejects, such as a bot's"
        elif view_as(GitSource, self._existing.source).spec.url != tenant.url:
            yield f"have {where} read the repository at {tenant.url}"

    def _describe_earlier_commits(self) -> str:
        if not self._accepted:
            return ""
        count = int(
            run_git("rev-list", "--count", "--first-parent", f"{self._accepted}..HEAD", directory=self.checkout)
        )
        return f", with {pluralize(count, 'earlier commit')} that the controller has not accepted yet" if count else ""

    def _describe_joining(self, where: str) -> Iterator[str]:
        tenant = self.tenant
        if self._second:
            yield from self._second.describe(tenant, where)
        sync = f"{'' if self._existing.sync else 'new '}Sync {tenant.namespace}/{tenant.sync}"
        yield f"have the {sync} apply {self.directory} from the GitSource {tenant.source}"

        granted = self._list_granted()
        kinds = sorted(
            {*(item.kind for item in granted), *(kind.gvk.kind for kind in self._job.rights.kinds), "Service"}
        )
        namespaces = sorted({tenant.namespace, *(item.namespace for item in granted)} - {""})
        yield f"let its ServiceAccount {tenant.service_account} apply {', '.join(kinds)} in {', '.join(namespaces)}"

    @property
    def _push_url(self) -> str:
        """The user's own remote, which may have another address than the one at which the cluster reads it."""
        if self._followed is None and self._request.url:
            return self._request.url
        if self.tenant.url.startswith("file:") or self.tenant.url in self.repository.list_remotes():
            return self.tenant.url
        with open_checkout(self.checkout) as checkout:
            return find_remote(checkout, self.tenant.branch) or self.tenant.url

    def confirm(self, steps: Iterable[str]) -> None:
        """Show the steps, if there are any, and ask unless the user passed --yes."""
        if lines := [f"  - {step}" for step in steps]:
            echo("", "This will:", *lines, "", err=True)
            if not self._request.confirmed:
                confirm("Go on?", hint="in a script, pass --yes", err=True)

    def commit(self, message: str, *, cluster: CheckoutCluster) -> None:
        """Sign a commit of the planned files, and push it if needed. Do not call it in an event loop.

        `cluster` becomes the default of later commands in this checkout, unless it has one already.
        """
        target = ClusterTarget(cluster.kubeconfig, cluster.context or None, "")
        self._commits.commit(self.files, message=message, target=target)
        if read_checkout_cluster(self.checkout) is None:
            record_checkout_cluster(self.checkout, cluster)
        if self.needs_push:
            push_branch(self.repository, self._push_url)

    async def follow(self, client: KubeClient, *, secrets: Sequence[JsonObject] = ()) -> None:
        """Apply the GitSource, the Sync, its permissions and `secrets`, and wait until HEAD is applied."""
        tenant = self.tenant
        if self._second:
            await self._second.apply(client, tenant)
            self._existing = await fetch_existing(client, tenant)

        needs = TenantNeeds(self._list_granted(), self._job.rights, secrets)
        with open_checkout(self.checkout) as checkout:
            head = checkout.commit("HEAD")
            await apply_tenant(client, checkout, tenant, self._existing, needs)

        paths = (GIT_SOURCE.path(tenant.namespace, tenant.source), SYNC.path(tenant.namespace, tenant.sync))
        await request_comparisons(client, paths, make_request_token(client.clock))
        deadline_s = client.clock.boot_s() + self._request.timeout_s
        await wait_until_ready(client, tenant, deadline_s=deadline_s, revision=head)
