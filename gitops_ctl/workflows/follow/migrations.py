"""Poll kube-proxy migrations until each has ended or needs a person, and report each step."""

from collections.abc import Callable, Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from gitops_ctl.clusters.operations.summary import find_migration, is_requested, is_unfinished
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import NotFound, Refused
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_str
from gitops_ctl.core.repository.git_cli import run_git
from gitops_ctl.core.repository.store import EMPTY_TREE, ObjectStore
from gitops_ctl.core.repository.tree import diff_trees
from gitops_ctl.kube.resources import PROPOSAL, TALOS_CLUSTER, TALOS_OPERATION
from gitops_ctl.workflows.changes.migrations import find_changed_migrations, read_migration_settings
from gitops_ctl.workflows.follow.follower import FollowRequest
from gitops_ctl.workflows.follow.migration_steps import MigrationProgress, assess_migration
from gitops_ctl.workflows.follow.polling import poll_until
from gitops_ctl.workflows.follow.steps import FollowResult
from gitops_ctl.workflows.status.objects import list_installed_objects, list_visible_objects

if TYPE_CHECKING:
    from gitops_ctl.kube.client import KubeClient


async def select_migrations(
    client: KubeClient, request: FollowRequest, *, any_commit: bool, warn: Callable[[str], None]
) -> list[NamespacedName]:
    """Return the clusters whose migration the commit starts or controls. Name the other unfinished migrations.

    With `any_commit`, return the clusters with an unfinished migration, or else all that have had or await one.
    """
    # A cluster that the commit changes has its own step, which says if it cannot be read.
    list_objects = list_installed_objects if any_commit else list_visible_objects
    clusters = await list_objects(client, TALOS_CLUSTER.path(request.namespace))
    if not clusters and not any_commit:
        return []

    operations = await list_objects(client, TALOS_OPERATION.path(request.namespace))
    unfinished = [obj for obj in clusters if is_unfinished(find_migration(obj, operations))]
    requested = [obj for obj in clusters if is_requested(obj, find_migration(obj, operations))]
    if any_commit:
        followed = unfinished or [obj for obj in clusters if obj in requested or find_migration(obj, operations)]
        if not followed:
            raise NotFound("there is no migration to follow", hint="start one with `gitops-ctl cni kube-proxy`")
    else:
        followed = select_steered(request.checkout.store, request.base, request.commit, requested)

    for name in (get_str(obj, "metadata", "name") for obj in unfinished if obj not in followed):
        warn(f"note: the migration of {name} has not finished; see `gitops-ctl follow --migration`")
    return list(map(NamespacedName.from_object, followed))


def select_steered(store: ObjectStore, base: str, commit: str, clusters: Sequence[JsonObject]) -> list[JsonObject]:
    """Return the clusters whose mode, consent or controls changed from `base`, by default the first parent.

    A used consent can stay in Git, so another edit of the document is not about its migration.
    """
    base = base or next(iter(store.links(commit).parents), "")
    files = diff_trees(store, store.links(base).tree if base else EMPTY_TREE, store.links(commit).tree)
    changed = find_changed_migrations(store, files)

    keyed = ((NamespacedName.from_object(obj), obj) for obj in clusters)
    return [obj for key, obj in keyed if key in changed or NamespacedName("", key.name) in changed]


def require_committed_steering(directory: Path) -> None:
    """Refuse if an uncommitted edit starts or controls a migration. The result of HEAD would be taken for its own."""
    names = run_git(
        "diff", "-z", "--name-only", "--diff-filter=M", "HEAD", "--", "*.yaml", "*.yml", directory=directory
    )
    for name in filter(None, names.split("\0")):
        edited = read_migration_settings(name, (directory / name).read_bytes())
        if not edited:
            continue
        committed = run_git("show", f"HEAD:{name}", directory=directory).encode()
        if edited != read_migration_settings(name, committed):
            message = "the edit that starts or controls a migration is not committed, so it has no effect yet"
            hint = "run `gitops-ctl commit --push`; to follow the last commit anyway, run `gitops-ctl follow HEAD`"
            raise Refused(message, code=ErrorCode.USAGE, subject=name, hint=hint)


class MigrationFollower:
    """Follows migrations for at most `timeout_s`, or without a limit if that is None."""

    def __init__(self, client: KubeClient, report: Callable[[str], None], *, timeout_s: float | None) -> None:
        self._client = client
        self._report = report
        self._timeout_s = timeout_s
        self._shown: dict[NamespacedName, list[str]] = {}
        self._since_s: dict[NamespacedName, tuple[tuple[str, str], float]] = {}

    async def follow(self, clusters: Sequence[NamespacedName]) -> list[MigrationProgress]:
        """Return the last progress of each cluster's migration."""

        async def read() -> list[MigrationProgress]:
            return [await self._read(key) for key in clusters]

        def is_done(migrations: list[MigrationProgress]) -> bool:
            for progress in migrations:
                self._show(progress)
            open_migrations = [progress for progress in migrations if self._goes_on(progress)]
            return not open_migrations

        return await poll_until(self._client.clock, read, is_done, timeout_s=self._timeout_s)

    async def _read(self, key: NamespacedName) -> MigrationProgress:
        cluster = await self._client.get(TALOS_CLUSTER.path(*key))
        operations = await self._client.list_all(TALOS_OPERATION.path(key.namespace))
        operation = find_migration(cluster, operations.items)

        name = f"{get_str(operation, 'metadata', 'name')}-values"
        proposals = await list_visible_objects(self._client, PROPOSAL.path(key.namespace))
        proposal = next((item for item in proposals if get_str(item, "metadata", "name") == name), EMPTY)
        return assess_migration(cluster, operation, proposal)

    def _show(self, progress: MigrationProgress) -> None:
        lines = list(progress.describe())
        for line in lines:
            if line not in self._shown.get(progress.cluster, ()):
                self._report(line)
        self._shown[progress.cluster] = lines

    def _goes_on(self, progress: MigrationProgress) -> bool:
        now_s = self._client.clock.boot_s()
        state = (progress.result, progress.reason)
        known = self._since_s.get(progress.cluster)
        if known is None or known[0] != state:
            known = self._since_s[progress.cluster] = (state, now_s)
        return progress.result is FollowResult.TIMED_OUT or now_s - known[1] < progress.settle_s
