"""Run the Sync controller on the real API server, with a real repository and fabricated accepted revisions.

Verification is deliberately skipped: `SyncHarness.push` publishes the tip as accepted, with the consents that the test
names. Everything after that is production code.
"""

import asyncio
import secrets
from collections import Counter
from collections.abc import AsyncIterator, Mapping, Sequence
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime
from functools import cache
from pathlib import Path
from typing import Any

import pytest
import yaml

from gitops_ctl.api.names import ANNOTATION_REQUESTED_AT, API_VERSION
from gitops_ctl.core.errors import NotFound
from gitops_ctl.core.ids import NamespacedName, ObjectId
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import diff_trees
from gitops_ctl.documents.document_set import DocumentSet
from gitops_ctl.documents.revision_cache import DocumentCache, load_set
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.config import ClusterConfig, load_cluster
from gitops_ctl.kube.runtime.informer import InformerTiming
from gitops_ctl.sync.controller import SyncController, SyncOptions
from gitops_ctl.sync.desired.loader import CheckedLoader
from gitops_ctl.trust.attribution.restored import predates_restore
from gitops_ctl.trust.provenance import AcceptedRevision, AcceptedRevisions, FieldOrigin, Provenance
from tests.doubles.apiserver import FakeApiServer
from tests.support.core.repository.repositories import RepoBuilder
from tests.support.kube.verbs import WRITE_VERBS
from tests.support.waiting import until

CRDS = Path(__file__).resolve().parents[3] / "schemas" / "crds"
DOMAINS = frozenset({"cisco.vk", "ops.cisco.vk", "ichor.maesh.dev", "worker.gpustack.ai"})
"""Groups that sources, syncs and proposals do without; a server in memory takes long over their definitions."""
SOURCE = "network"
DEEP = "/".join(letter * 250 for letter in "deep")
"""A directory whose name takes a kilobyte in each entry of an inventory: 450 objects in it are more than one shard holds."""
TIMING = InformerTiming(absent_s=0.2, absent_cap_s=0.4, backoff_s=0.1, confirm_s=0.5)


@cache
def definitions() -> tuple[dict[str, Any], ...]:
    """Our CustomResourceDefinitions, read once: parsing them takes longer than most tests."""
    return tuple(yaml.load(path.read_text(), Loader=yaml.CSafeLoader) for path in sorted(CRDS.glob("*.yaml")))


_installed: set[tuple[str, frozenset[str]]] = set()
"""UID of a namespace on a real server, and what was omitted there. The CRDs are never removed from it."""


async def install_crds(client: KubeClient, *, but: frozenset[str] = frozenset()) -> None:
    """Our kinds, served when this returns, without those of the groups in `but`; what is there already is not sent again."""
    # The ids of a double, which speaks plain HTTP, come again with the next one.
    if client.config.tls is None:
        await _install_crds(client, but)
        return
    place: Any = await client.get("/api/v1/namespaces/kube-system")
    known = (place["metadata"]["uid"], but)
    if known not in _installed:
        await _install_crds(client, but)
        _installed.add(known)


async def _install_crds(client: KubeClient, but: frozenset[str]) -> None:
    trees = [obj for obj in definitions() if obj["spec"]["group"] not in but]
    for obj in trees:
        path = f"/apis/apiextensions.k8s.io/v1/customresourcedefinitions/{obj['metadata']['name']}"
        result: Any = await client.find(path)
        if result is None or any(result["spec"].get(name) != value for name, value in obj["spec"].items()):
            await client.apply(path, obj, manager="tests", force=True)
    for obj in trees:
        path = f"/apis/{obj['spec']['group']}/v1alpha1/{obj['spec']['names']['plural']}"
        await until(lambda path=path: is_served(client, path), what=path)


async def is_served(client: KubeClient, path: str) -> bool:
    """Whether the collection at that path can be listed."""
    try:
        await client.get(f"{path}?limit=1")
    except NotFound:
        return False
    return True


class Loader:
    """Loads document sets from the object store, as the manager does. `gate` delays a load."""

    def __init__(self) -> None:
        self.cache = DocumentCache()
        self.loads: Counter[str] = Counter()

    def __call__(self, revision: AcceptedRevision, path: str) -> DocumentSet:
        self.loads[path] += 1
        store = ObjectStore.open(revision.store_path)
        try:
            obj = revision.tree or store.links(revision.commit).tree
            return load_set(store, tree=obj, path=path, cache=self.cache)
        finally:
            store.close()


def list_changes(revision: AcceptedRevision, earlier_tree: str) -> list[str]:
    with ObjectStore.open(revision.store_path) as store:
        return [change.path for change in diff_trees(store, earlier_tree, revision.tree)]


@dataclass
class SyncHarness:
    """One tenant namespace with a repository, Syncs and their controller."""

    admin: KubeClient
    manager: KubeClient
    namespace: str
    repo: RepoBuilder
    revisions: AcceptedRevisions = field(default_factory=AcceptedRevisions)
    loader: Loader = field(default_factory=Loader)
    checked: CheckedLoader | None = None
    events: list[tuple[str, str, str]] = field(default_factory=list)
    controller: SyncController | None = None
    running: asyncio.Task[None] | None = None
    consents: dict[tuple[ObjectId, str], FieldOrigin] = field(default_factory=dict)
    void: dict[tuple[ObjectId, str], str] = field(default_factory=dict)

    # -- Git ---------------------------------------------------------------------------------------------------------

    def push(self, files: Mapping[str, str] | None = None, *, delete: Sequence[str] = (), source: str = SOURCE) -> str:
        """Commit and publish the tip as accepted; the commit id."""
        commit = self.repo.commit(files, delete=delete)
        self.publish(commit, source=source)
        return commit

    def publish(self, commit: str, *, source: str = SOURCE, **changes: Any) -> None:
        """Publish a commit as accepted."""
        revision = AcceptedRevision(
            source=NamespacedName(self.namespace, source),
            uid=f"uid-{source}",
            url=self.repo.url,
            ref="refs/heads/main",
            commit=commit,
            tree=self.repo.git("rev-parse", f"{commit}^{{tree}}"),
            store_path=self.repo.git_dir,
            provenance=Provenance(),
            generation=1,
            trusted=True,
            effects_allowed=True,
        )
        if self.consents or self.void:
            revision = replace(revision, provenance=self._provenance(revision))
        self.revisions.publish(replace(revision, **changes))

    def _provenance(self, revision: AcceptedRevision) -> Provenance:
        places = {document.id: document.place for document in Loader()(revision, "").documents}
        return Provenance(
            {(places[name], pointer): by for (name, pointer), by in self.consents.items() if name in places},
            {(places[name], pointer): why for (name, pointer), why in self.void.items() if name in places},
        )

    def consent(self, identity: ObjectId, annotation: str, *, person: str = "change-approver") -> None:
        """From the next push on a person stands behind a consent annotation."""
        now = datetime(2026, 11, 30, 8, tzinfo=UTC)
        pointer = f"/metadata/annotations/{annotation.replace('/', '~1')}"
        self.consents[identity, pointer] = FieldOrigin("c" * 40, person, "consent", person, now, now)

    # -- the controller ----------------------------------------------------------------------------------------------

    async def start(self, *, timing: InformerTiming = TIMING, **options: Any) -> None:
        """Start the controller, as a fresh process would."""
        chosen = SyncOptions(
            namespace=self.namespace,
            emit=lambda _tree, kind, reason, note: self.events.append((kind, reason, note)),
            timing=timing,
            list_changes=list_changes,
            predates_restore=predates_restore,
            **options,
        )
        self.checked = CheckedLoader(self.loader)
        self.controller = SyncController(self.manager, revisions=self.revisions, load=self.checked, options=chosen)
        await self.controller.__aenter__()
        self.running = asyncio.create_task(self.controller.run())

    async def stop(self) -> None:
        """End the controller as SIGTERM does."""
        if self.controller is not None and self.running is not None:
            self.controller.stop()
            await self.running
            await self.controller.__aexit__(None, None, None)
        self.controller = self.running = None

    async def kill(self) -> None:
        """Kill the controller immediately."""
        if self.controller is not None and self.running is not None:
            self.running.cancel()
            await asyncio.gather(self.running, return_exceptions=True)
            await self.controller.__aexit__(None, None, None)
        self.controller = self.running = None

    async def restart(self, **options: Any) -> None:
        """A new process: its memory is empty, the revisions are known again."""
        await self.stop()
        old, self.revisions = self.revisions, AcceptedRevisions()
        for source in (SOURCE, "other"):
            known = old.get(NamespacedName(self.namespace, source))
            if known is not None:
                self.revisions.publish(known)
        self.manager.calls.clear()
        await self.start(**options)

    @property
    def writes(self) -> int:
        """Requests of the manager that changed something, since its calls were cleared."""
        return sum(count for (verb, _), count in self.manager.calls.items() if verb in WRITE_VERBS)

    async def until_idle(self) -> None:
        """Until nothing is in flight or ready; delayed passes may remain."""

        def idle() -> bool:
            gauges = self.controller.queue.collect_gauges() if self.controller is not None else {}
            return all(
                not value for name, value in gauges.items() if name.startswith("depth") or name.startswith("unfinished")
            )

        await until(idle, what="the queue is idle")

    # -- objects -----------------------------------------------------------------------------------------------------

    async def sync(self, name: str = "site", **spec: Any) -> None:
        """Create or change a Sync."""
        body = {
            "apiVersion": API_VERSION,
            "kind": "Sync",
            "metadata": {"name": name, "namespace": self.namespace},
            "spec": {"sourceRef": {"name": SOURCE}, "serviceAccountName": "applier", **spec},
        }
        await self.admin.apply(self.sync_path(name), body, manager="tests", force=True)

    def sync_path(self, name: str = "site") -> str:
        return f"/apis/{API_VERSION}/namespaces/{self.namespace}/syncs/{name}"

    async def status(self, name: str = "site") -> Any:
        obj: Any = await self.admin.get(self.sync_path(name))
        return obj.get("status", {})

    async def condition(self, name: str = "site", kind: str = "Ready") -> Any:
        status = await self.status(name)
        return next((item for item in status.get("conditions", ()) if item["type"] == kind), {})

    async def until_ready(self, name: str = "site", *, commit: str = "", timeout_s: float = 60.0) -> Any:
        """The status once the Sync is Ready at a commit (the published one by default)."""
        revision = self.revisions.get(NamespacedName(self.namespace, SOURCE))
        desired = commit or (revision.commit if revision is not None else "")

        async def ready() -> Any:
            obj: Any = await self.admin.get(self.sync_path(name))
            status = obj.get("status", {})
            good = any(item["type"] == "Ready" and item["status"] == "True" for item in status.get("conditions", ()))
            same = status.get("observedGeneration") == obj["metadata"]["generation"]
            return status if good and same and status.get("lastAppliedRevision") == desired else None

        try:
            return await until(ready, timeout_s=timeout_s, what=f"{name} ready at {desired}")
        except AssertionError as error:
            raise AssertionError(f"{error}; status {await self.status(name)}") from None

    async def until_reason(self, reason: str, *, name: str = "site", kind: str = "Ready") -> Any:
        """The condition once it has that reason."""

        async def has() -> Any:
            result = await self.condition(name, kind)
            return result if result.get("reason") == reason else None

        try:
            return await until(has, what=f"{kind} of {name} is {reason}")
        except AssertionError as error:
            raise AssertionError(f"{error}; status {await self.status(name)}") from None

    async def until_held(self, reason: str, *, name: str = "site", count: int = 1) -> Any:
        """The held objects once so many have that reason."""

        async def held() -> Any:
            result = [item for item in (await self.status(name)).get("held", ()) if item["reason"] == reason]
            return result if len(result) == count else None

        try:
            return await until(held, what=f"{count} held with {reason}")
        except AssertionError as error:
            raise AssertionError(f"{error}; status {await self.status(name)}") from None

    async def request(self, value: str = "", *, name: str = "site") -> None:
        """Ask for a pass now, and wait until it is answered."""
        value = value or secrets.token_hex(4)
        patch: JsonObject = {"metadata": {"annotations": {ANNOTATION_REQUESTED_AT: value}}}
        await self.admin.patch_merge(self.sync_path(name), patch, manager="tests")

        async def answered() -> bool:
            return (await self.status(name)).get("lastHandledReconcileAt") == value

        await until(answered, what="the request is answered")

    def path(self, plural: str, name: str = "", *, group: str = "", namespace: str | None = None) -> str:
        """Path of an object of the tenant; `group` is `<group>/<version>`."""
        root = f"/apis/{group}" if group else "/api/v1"
        where = self.namespace if namespace is None else namespace
        scope = f"/namespaces/{where}" if where else ""
        return f"{root}{scope}/{plural}" + (f"/{name}" if name else "")

    async def get(self, plural: str, name: str, **more: Any) -> Any:
        return await self.admin.find(self.path(plural, name, **more))

    async def inventory(self, name: str = "site") -> list[Any]:
        """All entries of a Sync."""
        page = await self.admin.list_all(f"/apis/{API_VERSION}/namespaces/{self.namespace}/inventories")
        trees: Any = page.items
        return [
            entry for obj in trees if obj["spec"]["owner"]["sync"] == name for entry in obj["spec"].get("entries", ())
        ]

    def config_map(self, name: str, value: str = "1", **annotations: str) -> str:
        """YAML of a ConfigMap of the tenant; annotation names are those of ours, without the group."""
        noted = {f"gitops-ctl.dev/{key.replace('_', '-')}": text for key, text in annotations.items()}
        obj = {
            "apiVersion": "v1",
            "kind": "ConfigMap",
            "metadata": {"name": name, "namespace": self.namespace, "annotations": noted},
            "data": {"key": value},
        }
        return document(obj)

    def config_maps(self, count: int, *, prefix: str = "n") -> dict[str, str]:
        """Files, one ConfigMap each."""
        return {f"{prefix}{number:04}.yaml": self.config_map(f"{prefix}{number:04}") for number in range(count)}


def document(obj: Mapping[str, Any]) -> str:
    """One YAML document."""
    return "---\n" + yaml.safe_dump(dict(obj), sort_keys=False)


RIGHTS = {
    "apiVersion": "rbac.authorization.k8s.io/v1",
    "kind": "ClusterRoleBinding",
    "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "cluster-admin"},
}


@asynccontextmanager
async def open_sync_harness(
    admin: KubeClient, manager: KubeClient, namespace: str, directory: Path, *, but: frozenset[str] = frozenset()
) -> AsyncIterator[SyncHarness]:
    """A tenant whose account may do everything; the controller is started, and everything cluster-scoped goes afterwards."""
    await install_crds(admin, but=but)
    account = {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "applier", "namespace": namespace}}
    await admin.create(f"/api/v1/namespaces/{namespace}/serviceaccounts", account)
    binding = {
        **RIGHTS,
        "metadata": {"name": namespace},
        "subjects": [{"kind": "ServiceAccount", "name": "applier", "namespace": namespace}],
    }
    await admin.create("/apis/rbac.authorization.k8s.io/v1/clusterrolebindings", binding)
    made = SyncHarness(admin, manager, namespace, RepoBuilder(directory / "repo"))
    await made.start()
    try:
        yield made
    finally:
        await made.kill()
        await _clean(admin, namespace)


async def _clean(admin: KubeClient, namespace: str) -> None:
    page = await admin.list_all(f"/apis/{API_VERSION}/namespaces/{namespace}/syncs")
    for obj in page.items:
        name = obj["metadata"]["name"]  # type: ignore[index,call-overload]
        path = f"/apis/{API_VERSION}/namespaces/{namespace}/syncs/{name}"
        await admin.patch_merge(path, {"metadata": {"finalizers": None}})
        await admin.delete(path)
    await admin.delete(f"/apis/rbac.authorization.k8s.io/v1/clusterrolebindings/{namespace}")


@pytest.fixture(name="site")
async def sync_site(
    control_plane: Any, kube_admin: KubeClient, namespace: str, tmp_path: Path
) -> AsyncIterator[SyncHarness]:
    """A tenant with a running controller; import it into a test module to use it."""
    async with AsyncExitStack() as stack:
        config = await load_cluster(control_plane.kubeconfig, allow_exec=False)
        manager = await stack.enter_async_context(KubeClient(config, component="sync-tests"))
        yield await stack.enter_async_context(open_sync_harness(kube_admin, manager, namespace, tmp_path))


@asynccontextmanager
async def fake_harness(
    server: FakeApiServer, directory: Path, *, domains: Sequence[str] = ()
) -> AsyncIterator[SyncHarness]:
    """The same tenant on the double, whose store the test can look into, snapshot and restore.

    `domains`: the groups among `DOMAINS` whose definitions are there too.
    """
    async with AsyncExitStack() as stack:
        config = ClusterConfig(server.url)
        admin = await stack.enter_async_context(KubeClient(config, component="tests"))
        manager = await stack.enter_async_context(KubeClient(config, component="sync-tests"))
        for name in ("lab", "kube-system"):
            if await admin.find(f"/api/v1/namespaces/{name}") is None:
                await admin.create("/api/v1/namespaces", {"metadata": {"name": name}})
        yield await stack.enter_async_context(
            open_sync_harness(admin, manager, "lab", directory, but=DOMAINS.difference(domains))
        )
