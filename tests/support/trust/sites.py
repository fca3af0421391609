"""Two sites in one repository, and a cluster in memory that the manager's own code fills from it.

`ann` may only edit and delete in `app/a`. `bob` has every device verb in `app/b`. `adm` has the rest, and `trust`.
"""

import json
from collections.abc import Mapping
from contextlib import AbstractContextManager
from dataclasses import replace
from pathlib import Path
from typing import Any

from gitops_ctl.api.gitops.kinds import parse_sync
from gitops_ctl.api.names import ANNOTATION_OWNER_ID
from gitops_ctl.app.registry import register_domains
from gitops_ctl.app.revision_reader import RevisionReader
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.ids import NamespacedName, ObjectId
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import TreeLimits
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.git.source.verify import SourceCaches, verify_source
from gitops_ctl.sync.desired.build import SyncScope, build_desired_state
from gitops_ctl.sync.desired.index import DesiredStateIndex
from gitops_ctl.sync.desired.loader import CheckedLoader
from gitops_ctl.sync.lister import SyncLister
from gitops_ctl.trust.attribution.declared import DeclarationReader
from gitops_ctl.trust.chain import RangeRequest, VerdictCache
from gitops_ctl.trust.provenance import AcceptedRevision, AcceptedRevisions
from tests.support.devices.config.configs import a_config
from tests.support.trust.scenario import URL, TrustScenario, usual_team

NAMESPACE = "campus"
SOURCE = NamespacedName(NAMESPACE, "main")
DEVICE_VERBS = ["edit", "delete", "topology", "endpoint", "enforce", "secret", "cli", "prune"]
ROLES = {"ann": ["ann"], "bob": ["bob"], "admin": ["adm"]}
RULES = (
    {"paths": ["app/a/**"], "verbs": ["edit", "delete"], "roles": ["ann", "admin"]},
    {"paths": ["app/b/**"], "verbs": DEVICE_VERBS, "roles": ["bob"]},
    {"paths": ["**"], "verbs": [*DEVICE_VERBS, "trust", "consent"], "roles": ["admin"]},
    {"verbs": ["merge"], "roles": ["ann", "bob", "admin"]},
)


def an_object(api_version: str, kind: str, name: str, **members: Any) -> dict[str, Any]:
    return {"apiVersion": api_version, "kind": kind, "metadata": {"name": name, "namespace": NAMESPACE}, **members}


def a_secret(name: str, secret_type: str = "Opaque", **values: str) -> dict[str, Any]:
    return an_object("v1", "Secret", name, type=secret_type, stringData=values)


def a_sync(name: str, path: str, **spec: Any) -> dict[str, Any]:
    spec = {"sourceRef": {"name": "main"}, "serviceAccountName": "sync", "path": path, **spec}
    return an_object("gitops-ctl.dev/v1alpha1", "Sync", name, spec=spec)


def a_source(name: str, **spec: Any) -> dict[str, Any]:
    trust = {"root": {"commit": "1" * 40, "policyDigest": "sha256:" + "1" * 64}}
    return an_object(
        "gitops-ctl.dev/v1alpha1",
        "GitSource",
        name,
        spec={"url": URL, "ref": {"branch": "main"}, "trust": trust, **spec},
    )


def a_binding(name: str, role: str) -> dict[str, Any]:
    group = "rbac.authorization.k8s.io"
    return an_object(f"{group}/v1", "RoleBinding", name, roleRef={"apiGroup": group, "kind": "Role", "name": role})


def a_device(name: str, **spec: Any) -> dict[str, Any]:
    least = {"driver": "XE", "address": "192.0.2.1", "credentialSecretRef": {"name": f"{name}-login"}}
    return an_object("cisco.vk/v1alpha1", "CiscoDevice", name, spec={**least, "physicalIdentity": name.upper(), **spec})


def a_switch_config(name: str, device: str, policy: str = "revert", **members: Any) -> dict[str, Any]:
    return a_config(name, metadata={"namespace": NAMESPACE}, deviceRef={"name": device}, driftPolicy=policy, **members)


class _Reader(RevisionReader):
    def open_store(self, revision: AcceptedRevision) -> AbstractContextManager[ObjectStore]:
        return ObjectStore.open(revision.store_path)


class Sites:
    """The repository, and the objects that the Sync `main` of `app` has applied from it."""

    def __init__(self, directory: Path, rules: Any = RULES, **sync_spec: Any) -> None:
        register_domains(SchedulingOptions())
        self.scenario = TrustScenario.begin(
            directory, usual_team().policy(ROLES, rules=rules), files={"app/README.md": ""}
        )
        self.repo, self.revisions = self.scenario.repo, AcceptedRevisions()
        self.clock = SystemClock()
        self.live: dict[ObjectId, Any] = {}
        self.held: dict[str, str] = {}
        self.authority_since: str | None = None
        self._inventory: set[ObjectId] = set()
        self.sync = a_sync("main", "app", **sync_spec)
        self.sync["metadata"]["uid"] = "uid-of-the-sync"
        self._accepted: str | None = None
        self.restart()

    def restart(self) -> None:
        self._caches = SourceCaches(VerdictCache(), DocumentCache())
        self._read = _Reader(DocumentCache(), clones=None)

    def commit(self, by: str, files: Mapping[str, Any] | None = None, **more: Any) -> dict[str, str]:
        """Commit documents, text or None for a deletion. Return the reason of each held object by its name."""
        self.sign(by, files, **more)
        assert self.apply(), "the commit is rejected"
        return self.held

    def sign(self, by: str, files: Mapping[str, Any] | None = None, **more: Any) -> str:
        texts = {path: _format(content) for path, content in (files or {}).items() if content is not None}
        removed = [path for path, content in (files or {}).items() if content is None]
        return self.repo.commit(texts, delete=removed, signer=usual_team()[by], **more)

    def apply(self) -> bool:
        """Verify the tip and apply it. Return False if it is rejected."""
        scenario, tip = self.scenario, self.repo.head("main")
        request = RangeRequest(URL, "main", scenario.root, self._accepted, tip, scenario.first_seen, scenario.now)
        request = replace(request, authority_since=self.authority_since)
        result = verify_source(self.repo.git_dir, request=request, caches=self._caches, limits=TreeLimits())
        if result.verdict.accepted != tip:
            return False
        self._accepted = tip
        revision = AcceptedRevision(
            SOURCE, "uid", URL, "main", tip, result.tree, self.repo.git_dir, result.provenance, 1, True, True
        )
        self.revisions.publish(revision)
        self._sync_objects(revision)
        return True

    def _sync_objects(self, revision: AcceptedRevision) -> None:
        sync = parse_sync(self.sync)
        index = DesiredStateIndex(
            revisions=self.revisions,
            load=CheckedLoader(self._read),
            cluster_uid="cluster",
            syncs=SyncLister.from_syncs([sync]),
            recorded=None,
            are_in_one_cluster=None,
        )
        state = build_desired_state(
            index.load_documents(sync, revision=revision),
            sync_scope=SyncScope(index.get_owner(sync), sync.spec.target_namespace or ""),
            provenance=revision.provenance,
            is_namespaced=lambda gvk: gvk.kind != "Namespace",
        )
        for name in self._inventory - state.declared_ids if state.complete else ():
            self.live.pop(name, None)
            self._inventory.remove(name)
        for name, desired in state.objects.items():
            self.put(desired.manifest, is_marked=True)
            self._inventory.add(name)
        self.held = {item.id.name: item.code.reason for item in (*state.held, *state.broken_files.values())}

    def put(self, document: Any, *, is_marked: bool = False, created: str = "2026-06-01T00:00:00Z") -> None:
        """Create or replace an object as the API server does."""
        obj = json.loads(json.dumps(document))
        metadata = obj["metadata"]
        metadata.setdefault("namespace", NAMESPACE)
        name = ObjectId.from_object(obj)
        before = self.live.get(name, {"metadata": {"generation": 0, "creationTimestamp": created}})
        metadata |= {"uid": f"uid-{name}", "creationTimestamp": before["metadata"]["creationTimestamp"]}
        metadata["generation"] = before["metadata"]["generation"] + (before.get("spec") != obj.get("spec"))
        if is_marked:
            owner = f"cluster/{NAMESPACE}/main/main:{name.group}/{name.kind}:{name.namespace}/{name.name}"
            metadata["annotations"] = {**metadata.get("annotations", {}), ANNOTATION_OWNER_ID: owner}
        self.live[name] = {**obj, "status": before.get("status", {})}

    def get(self, kind: str, name: str) -> Any:
        return next((obj for item, obj in self.live.items() if (item.kind, item.name) == (kind, name)), None)

    def list_objects(self, kind: str) -> list[Any]:
        return [obj for name, obj in self.live.items() if name.kind == kind]

    def build_reader(self) -> DeclarationReader:
        return DeclarationReader(self, revisions=self.revisions, read=self._read)

    async def find(self, path: str) -> Any:
        """Answer the requests of a `DeclarationReader`, and those for a ConfigMap."""
        plural, name = path.split("/")[-2:]
        entries = [item._asdict() for item in self._inventory]
        inventory = {"spec": {"owner": {"uid": self.sync["metadata"]["uid"]}, "entries": entries}}
        known = {("syncs", "main"): self.sync, ("inventories", "main-0"): inventory}
        return self.get("ConfigMap", name) if plural == "configmaps" else known.get((plural, name))


def _format(content: Any) -> str:
    if isinstance(content, str):
        return content
    return "".join(f"---\n{json.dumps(item)}\n" for item in (content if isinstance(content, list) else [content]))
