"""The steps of `onboard` that switches and network controllers share: the system, its GitSource and its Sync."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Final

import click

from gitops_ctl.api.gitops.git_source import GitSource
from gitops_ctl.api.names import POLICY_PATH
from gitops_ctl.api.view import view_as
from gitops_ctl.cli.connection import connect
from gitops_ctl.cli.onboard.system import TargetSystem, require_usable
from gitops_ctl.cli.output import echo
from gitops_ctl.cli.setup.commit_plan import CommitPlan
from gitops_ctl.cli.tenant_options import GitAccess, TenantOptions, parse_tenant
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.repository.url import parse_url
from gitops_ctl.server.cluster_install import plan_device_crds
from gitops_ctl.server.options import SystemOptions
from gitops_ctl.workflows.bootstrap.install import Tenant
from gitops_ctl.workflows.checkout.cluster import choose_cluster, read_checkout_cluster, record_checkout_cluster
from gitops_ctl.workflows.checkout.repository import push_branch
from gitops_ctl.workflows.doctor.packing import does_packing_pay, measure_data
from gitops_ctl.workflows.onboarding.installation import LiveState
from gitops_ctl.workflows.onboarding.layout import RepositoryLayout
from gitops_ctl.workflows.onboarding.repository import DraftRepository, read_contents

_LOCAL_INTERVAL: Final = "5s"
"""A fetch from the same machine costs almost nothing."""


@dataclass(frozen=True, slots=True, kw_only=True)
class SetupRequest:
    """The options for the repository and the cluster. `git_access` has the cluster's credentials for `url`."""

    key: Path | None
    timeout_s: float
    path: str | None
    namespace: str
    kubeconfig: Path | None
    context: str | None
    url: str
    image: str
    git_access: GitAccess


class SystemSetup:
    """The system that will follow the repository: what it has now, and how it reads the commits.

    Attributes:
        live: empty until `inspect` has run.
        turns_packing_on: the result of `choose_storage`.
    """

    def __init__(
        self, repository: DraftRepository, request: SetupRequest, system: TargetSystem, layout: RepositoryLayout
    ) -> None:
        self._repository = repository
        self._request = request
        self.system = system
        self.layout = layout
        self.tenant = self._build_tenant()
        self.live = LiveState()
        self.turns_packing_on = False

    def _build_tenant(self) -> Tenant:
        layout = self.layout
        request = self._request
        is_here = self.system.local is not None and not request.url
        url = self._repository.checkout.as_uri() if is_here else request.url
        if request.url:
            parse_url(url, allow_file=True)
        options = TenantOptions(
            namespace=layout.namespace,
            name=layout.sync,
            url=url,
            branch=self._repository.branch,
            path=layout.path,
            service_account=layout.service_account,
            policy_path=POLICY_PATH,
        )
        tenant = replace(parse_tenant(options, request.git_access), source=layout.source)
        return replace(tenant, interval=_LOCAL_INTERVAL) if is_here else tenant

    @property
    def place(self) -> str:
        """What the user calls the system."""
        return "the local system" if self.system.local else f"the cluster {self.live.host}"

    @property
    def needs_installing(self) -> bool:
        return self.system.local is None and bool(self._request.image) and not self.live.has_manager_deployment

    @property
    def _needs_push(self) -> bool:
        return self.tenant.url != self._repository.checkout.as_uri()

    async def inspect(self) -> None:
        """Read what the system has, and refuse one that cannot follow this repository."""
        await self.system.start_if_stopped(self.layout.namespace)
        self.live = await self.system.fetch_state(self.tenant)
        followed = view_as(GitSource, self.live.existing.source).spec.url
        # The local system can follow another checkout, to which nothing may be pushed.
        is_ours = followed in self._repository.list_remotes() or (self.system.local is None and self._is_recorded())
        if not self._request.url and followed and is_ours:
            self.tenant = replace(self.tenant, url=followed)
        if not self.tenant.url:
            raise click.UsageError("a cluster needs --url, the address at which it reads this repository")
        require_usable(self.system, self.live, self.tenant, self.layout, self._request.image)
        if self.needs_installing:
            async with connect(self.system.target) as client:
                await plan_device_crds(client)

    def _is_recorded(self) -> bool:
        return read_checkout_cluster(self._repository.checkout) == self.system.build_record(self.layout.namespace)

    def choose_storage(self) -> None:
        """Plan packed storage for a new installation, if it pays for the configurations of the draft.

        One that is in use, or has an option for it, keeps its setting.
        """
        if (local := self.system.local) is None:
            is_unset = self.needs_installing or self.live.is_storage_unset
        else:
            is_unset = SystemOptions.load(local).packed_storage is None  # it may not run yet
        if is_unset and self.live.is_new:
            sizes = [measure_data(config.tree) for config in read_contents(self._repository.draft).configs]
            self.turns_packing_on = does_packing_pay(sizes)

    def describe_commit(self, commits: CommitPlan, files: Mapping[str, bytes]) -> Iterator[str]:
        """Yield a phrase for each step up to the commit of `files`."""
        yield from commits.describe()
        if files:
            places = sorted({name.partition("/")[0] + "/" * ("/" in name) for name in files})
            yield commits.describe_commit(f"{len(files)} files ({format_list(places)})")
        if adopted := sorted(self._repository.adopted & files.keys()):
            yield f"include your uncommitted {format_list(adopted)}"

    def describe_system(self) -> Iterator[str]:
        """Yield a phrase for each step by which the system comes to follow the commit."""
        if self._needs_push:
            remote = "" if self._repository.has_remote() else ", which becomes the remote origin"
            yield f"push that branch to {self.tenant.url}{remote}"
        yield from self.system.describe_start()
        if self.needs_installing:
            yield f"install gitops-ctl into {self.place}, from {self._request.image}"
        if self.turns_packing_on:
            yield (
                "turn packed storage on, which makes changes of this much data faster; kubectl then shows "
                "`spec.source.inline` compressed (docs/performance.md#packed-storage)"
            )
        if not self.live.existing.source:
            directory = self.layout.path or "the repository"
            yield f"have {self.place} trust the last commit, and apply {directory} from then on"
            if enforced := list(self._repository.contents.list_enforced()):
                yield f"enforce the committed data on {format_list(enforced)}, as their driftPolicy says"

    def record(self) -> None:
        """Make the system that of the commands in this checkout."""
        record_checkout_cluster(self._repository.checkout, self.system.build_record(self.layout.namespace))

    def push(self) -> None:
        """Push the branch, unless the system reads the checkout itself."""
        if self._needs_push:
            push_branch(self._repository, self.tenant.url)

    def warn_of_other_kubeconfig(self) -> None:
        if choose_cluster(self._repository.checkout, None, None).recorded is None:
            echo("warning: KUBECONFIG names another cluster; unset it for the commands in this directory", err=True)
