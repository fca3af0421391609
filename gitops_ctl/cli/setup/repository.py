"""Takes imported documents to a cluster: the repository, its trust policy, a signed commit, a GitSource and a Sync."""

import posixpath
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import asdict, replace

import click
import yaml

from gitops_ctl.api.gitops.git_source import GitSource
from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.api.names import POLICY_PATH
from gitops_ctl.api.view import view_as
from gitops_ctl.cli.connection import ClusterTarget
from gitops_ctl.cli.output import confirm, echo
from gitops_ctl.cli.setup.commit_plan import CommitPlan, CommitPurpose
from gitops_ctl.cli.setup.options import SetupRequest
from gitops_ctl.cli.setup.wait import wait_until_ready
from gitops_ctl.cli.tenant_options import TenantOptions, parse_tenant
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import EMPTY, JsonObject
from gitops_ctl.core.repository.url import parse_url
from gitops_ctl.documents.dumper import DocumentDumper
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.errors import KindNotServed
from gitops_ctl.kube.reconcile_requests import make_request_token, request_comparisons
from gitops_ctl.kube.resources import GIT_SOURCE, SYNC
from gitops_ctl.trust.checkout import open_checkout
from gitops_ctl.workflows.bootstrap.install import build_sync
from gitops_ctl.workflows.bootstrap.job_rights import JobKinds
from gitops_ctl.workflows.bootstrap.permissions import list_resources
from gitops_ctl.workflows.bootstrap.rbac import Resources
from gitops_ctl.workflows.bootstrap.update import ExistingObjects, fetch_existing
from gitops_ctl.workflows.checkout.cluster import CheckoutCluster, read_checkout_cluster, record_checkout_cluster
from gitops_ctl.workflows.checkout.repository import find_user_repository, push_branch
from gitops_ctl.workflows.onboarding.installation import TenantNeeds, apply_tenant


class RepositorySetup:
    """The steps that commit documents and have a cluster apply them, in the order of the methods.

    Nothing changes before `commit`. Each step skips what is done already, so a second run completes the first.
    """

    def __init__(self, request: SetupRequest, *, name: str, rules: Sequence[JsonObject] = ()) -> None:
        """`name` is that of the GitSource and the Sync. A new trust policy gets `rules` after the initial ones."""
        self._request = request
        self._repository = find_user_repository(request.directory)
        self._existing = ExistingObjects(EMPTY, EMPTY, EMPTY)
        self.checkout = self._repository.checkout
        self.files: dict[str, bytes] = {}

        if request.url:
            parse_url(request.url, allow_file=True)
        elif any(asdict(request.git_access).values()):
            raise click.UsageError("the --git-* options need --url")
        options = TenantOptions(
            namespace=request.namespace,
            name=name,
            url=request.url or self.checkout.as_uri(),
            branch=self._repository.branch,
            path=request.path,
            service_account=f"gitops-ctl-sync-{name}",
            policy_path=POLICY_PATH,
        )
        self.tenant = parse_tenant(options, request.git_access)

        self._require_committed(POLICY_PATH)
        policy = self._repository.read_committed(POLICY_PATH) or b""
        self._commits = CommitPlan(self._repository, CommitPurpose("cluster", rules), policy=policy, key=request.key)

    @property
    def needs_push(self) -> bool:
        """True unless the cluster reads the checkout itself."""
        return self.tenant.url != self.checkout.as_uri()

    @property
    def _sync_file(self) -> str:
        return posixpath.join(self.tenant.path, "sync.yaml")

    async def inspect(self, client: KubeClient) -> None:
        """Read what an earlier run set up. Refuse a cluster that follows another repository, branch or directory."""
        try:
            self._existing = await fetch_existing(client, self.tenant)
        except KindNotServed:  # gitops-ctl is not installed yet
            return
        if self._existing.source:
            self._adopt_source(view_as(GitSource, self._existing.source))

        path = view_as(Sync, self._existing.sync).spec.path
        if self._existing.sync and path != self.tenant.path:
            message = f"the Sync {self.tenant.namespace}/{self.tenant.sync} applies the directory {path or '.'}"
            raise Refused(message, code=ErrorCode.USAGE, hint=f"pass --path {path or '.'}")

    def _adopt_source(self, source: GitSource) -> None:
        """Keep the URL of the GitSource, unless --url moves it. Its trust root must be a commit of this checkout."""
        spec = source.spec
        is_ours = spec.url in (self.checkout.as_uri(), self._request.url, *self._repository.list_remotes())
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
        if not self._repository.head:
            return False
        with open_checkout(self.checkout) as checkout:
            return checkout.store.contains(commit)

    def require_same_cluster(self, cluster: CheckoutCluster) -> None:
        """Refuse to set up a second cluster from a directory that was set up for another, as after `use-context`."""
        if self._existing.source or self._repository.read_committed(self._sync_file) is None:
            return
        recorded = read_checkout_cluster(self.checkout) or cluster
        if (recorded.kubeconfig, recorded.context) != (cluster.kubeconfig, cluster.context):
            raise Refused(
                f"these documents are for the context {recorded.context!r} of {recorded.kubeconfig}",
                code=ErrorCode.USAGE,
                hint="choose it with --kubeconfig and --context, or give this cluster its own --path; "
                "`git config --remove-section gitops-ctl` forgets the earlier one",
            )

    def plan_files(self, files: Mapping[str, bytes]) -> None:
        """Keep those of `files` that differ from HEAD, and add the Sync's own document if it is missing."""
        if not self._existing.source and self._repository.read_committed(self._sync_file) is None:
            text = yaml.dump(build_sync(self.tenant), Dumper=DocumentDumper, sort_keys=False)
            files = {self._sync_file: text.encode(), **files}

        self.files = {name: data for name, data in files.items() if data != self._repository.read_committed(name)}
        for name in self.files:
            self._require_committed(name)

    def _require_committed(self, name: str) -> None:
        file = self.checkout / name
        if file.exists() and file.read_bytes() not in (self._repository.read_committed(name), self.files.get(name)):
            message = "this file has uncommitted changes; nothing was written"
            hint = "commit them, or move the file away, and run this command again"
            raise Refused(message, code=ErrorCode.USAGE, subject=str(file), hint=hint)

    def describe(self, where: str) -> Iterator[str]:
        """Yield a phrase for each thing that `commit` and `follow` will do. `where` names the cluster."""
        tenant = self.tenant
        yield from self._commits.describe()
        if self.files:
            yield self._commits.describe_commit(", ".join(sorted(self.files)))
        if self.needs_push:
            yield f"push the branch {tenant.branch} to {tenant.url}"
        if tenant.credentials:
            yield f"store the Git login in {where}"

        if not self._existing.source:
            yield f"have {where} trust the last commit, and apply {tenant.path or 'the repository'} from then on"
            yield f"let the ServiceAccount {tenant.namespace}/{tenant.service_account} apply those documents"
            if self._repository.head:
                yield f"stop at any later commit on {tenant.branch} that the trust policy rejects, such as a bot's"
        elif view_as(GitSource, self._existing.source).spec.url != tenant.url:
            yield f"have {where} read the repository at {tenant.url}"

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
            push_branch(self._repository, self.tenant.url)

    async def follow(
        self,
        client: KubeClient,
        *,
        job: JobKinds,
        secrets: Sequence[JsonObject] = (),
        kinds: Collection[str] = (),
        more: Resources | None = None,
    ) -> None:
        """Apply the GitSource, the Sync, its permissions and `secrets`, and wait until HEAD is applied.

        An existing Sync gets further permissions only for objects of `kinds`, because HEAD is not verified yet,
        for the objects `more`, and for the kinds of the `job`.
        """
        tenant = self.tenant
        with open_checkout(self.checkout) as checkout:
            head = checkout.commit("HEAD")
            tree = checkout.store.links(head).tree
            declared = list_resources(checkout.store, tree, path=tenant.path, target_namespace="")
            resources = {item: resource for item, resource in declared.items() if item.kind in kinds}
            await apply_tenant(
                client, checkout, tenant, self._existing, TenantNeeds({**resources, **(more or {})}, job, secrets)
            )

        paths = (GIT_SOURCE.path(tenant.namespace, tenant.source), SYNC.path(tenant.namespace, tenant.sync))
        await request_comparisons(client, paths, make_request_token(client.clock))
        deadline_s = client.clock.boot_s() + self._request.timeout_s
        await wait_until_ready(client, tenant, deadline_s=deadline_s, revision=head)
