"""The Sync scenarios and their shared repository, whose signed commits are created once."""

import json
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from gitops_ctl.api.names import API_VERSION, POLICY_PATH
from gitops_ctl.core.canonical import digest_bytes
from tests.doubles.apiserver.api import ApiServer, Snapshot
from tests.doubles.apiserver.request import Request
from tests.support.cluster.controllers import ADMIN, AUTHOR, PLATFORM, make_keys, policy_text
from tests.support.core.repository.repositories import RepoBuilder
from tests.support.simulation.environment import NAMESPACE, SOURCE, SyncSimulation
from tests.support.simulation.git import SignedCommits
from tests.support.simulation.loop import BEGIN
from tests.support.sync.harness import RIGHTS, definitions

CORE = f"/api/v1/namespaces/{NAMESPACE}"
SYNC_PATH = f"/apis/{API_VERSION}/namespaces/{NAMESPACE}/syncs"


def config_map(name: str, value: str = "1") -> str:
    return f'---\napiVersion: v1\nkind: ConfigMap\nmetadata: {{name: {name}, namespace: lab}}\ndata: {{value: "{value}"}}\n'


STAGES = """---
apiVersion: v1
kind: Namespace
metadata: {name: edge}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: reader, namespace: edge}
rules: [{apiGroups: [""], resources: [configmaps], verbs: [get]}]
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: reader, namespace: edge}
"""

DEFINITION = """---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: links.example.net}
spec:
  group: example.net
  names: {kind: Link, plural: links, singular: link, listKind: LinkList}
  scope: Namespaced
  versions:
    - name: v1
      served: true
      storage: true
      schema: {openAPIV3Schema: {type: object, properties: {spec: {type: object, properties: {speed: {type: integer}}}}}}
"""

LINK = """---
apiVersion: example.net/v1
kind: Link
metadata: {name: uplink, namespace: lab}
spec: {speed: 100}
"""


def make_signed_commits(directory: Path) -> SignedCommits:
    """The repository: one root, and branches from it that the scenarios walk."""
    keys = make_keys(directory / "keys")
    repo = RepoBuilder(directory / "repo")
    signed_commits = SignedCommits(repo)

    def commit(name: str, files: Mapping[str, str] | None = None, *, by: str = PLATFORM, **more: Any) -> None:
        signer = keys[by] if more.pop("signed", True) else None
        signed_commits.add(
            name, repo.commit(files, author=f"{by} <{by}@example.net>", signer=signer, message=name, **more)
        )

    def at(name: str, branch: str) -> None:
        repo.branch(branch, at=signed_commits.commits[name])

    files = {"site/a.yaml": config_map("a"), "site/b.yaml": config_map("b"), "extra/c.yaml": config_map("c")}
    policy = policy_text(keys)
    commit("root", {POLICY_PATH: policy, **files}, by=ADMIN)
    at("root", "staged")
    commit("staged", {"site/stages.yaml": STAGES})
    at("root", "updated")
    commit("updated", {"site/a.yaml": config_map("a", "2"), "site/d.yaml": config_map("d")}, delete=["site/b.yaml"])
    commit("latest", {"site/a.yaml": config_map("a", "3")})
    at("root", "unserved")
    commit("unserved", {"site/link.yaml": LINK})
    at("root", "bad")
    commit("bad", {"site/a.yaml": config_map("a", "bad")}, by=AUTHOR)
    at("root", "good")
    commit("good", {"site/a.yaml": config_map("a", "good")})
    at("root", "moved")
    commit("moved", {"extra/b.yaml": config_map("b")}, delete=["site/b.yaml"])
    at("root", "defined")
    commit("defined", {"site/crd.yaml": DEFINITION, "site/link.yaml": LINK})
    at("root", "authored")
    commit("authored", {"site/config/x.yaml": config_map("x")}, by=AUTHOR)
    entry = {"fingerprint": keys[AUTHOR].fingerprint, "from": "2026-01-01T00:00:00Z"}
    commit("revoked", {POLICY_PATH: policy_text(keys, revoked=[entry])}, by=ADMIN)
    return signed_commits


def empty_cluster(signed_commits: SignedCommits, syncs: Mapping[str, Mapping[str, Any]]) -> Snapshot:
    """A store with our definitions, a tenant, its GitSource and its Syncs, before anything has run."""
    api = ApiServer(seed=3, now=lambda: BEGIN)

    def create(path: str, body: Any) -> None:
        response = api.handle(
            Request("POST", path, {}, {"content-type": "application/json"}, json.dumps(body).encode())
        )
        assert response.code < 300, response.body

    for definition in definitions():
        create("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", definition)
    api.restore(api.snapshot())  # the paths of the definitions are served from the start
    create("/api/v1/namespaces", _object("v1", "Namespace", NAMESPACE, namespace=""))
    create(f"{CORE}/serviceaccounts", _object("v1", "ServiceAccount", "applier"))
    subject = {"kind": "ServiceAccount", "name": "applier", "namespace": NAMESPACE}
    binding = {**RIGHTS, "metadata": {"name": "applier"}, "subjects": [subject]}
    create("/apis/rbac.authorization.k8s.io/v1/clusterrolebindings", binding)
    create(f"{CORE}/configmaps", {**_object("v1", "ConfigMap", "bystander"), "data": {"value": "own"}})
    root = signed_commits.commits["root"]
    digest = digest_bytes(signed_commits.repo.git("show", f"{root}:{POLICY_PATH}").encode() + b"\n")
    spec = {
        "url": signed_commits.repo.url,
        "ref": {"branch": "main"},
        "interval": "10m",
        "trust": {"root": {"commit": root, "policyDigest": digest}},
    }
    create(SYNC_PATH.replace("syncs", "gitsources"), {**_object(API_VERSION, "GitSource", SOURCE), "spec": spec})
    for name, more in syncs.items():
        create(SYNC_PATH, {**_object(API_VERSION, "Sync", name), "spec": {**sync_spec(name), **more}})
    return api.snapshot()


def sync_spec(name: str) -> dict[str, Any]:
    return {
        "sourceRef": {"name": SOURCE},
        "serviceAccountName": "applier",
        "path": name,
        "targetNamespace": NAMESPACE,
        "prune": {"enabled": True, "maxPercent": 100, "allowEmpty": True},
    }


def _object(version: str, kind: str, name: str, *, namespace: str = NAMESPACE) -> dict[str, Any]:
    metadata = {"name": name, **({"namespace": namespace} if namespace else {})}
    return {"apiVersion": version, "kind": kind, "metadata": metadata}


@dataclass(frozen=True)
class Step:
    """An external action, and the expected state once the controllers are idle again."""

    act: Callable[[SyncSimulation], None]
    expect: Callable[[SyncSimulation], None]


@dataclass(frozen=True)
class Scenario:
    """An idle starting state and a list of steps. `begin` is the applied commit, or empty if nothing has run."""

    name: str
    steps: tuple[Step, ...]
    begin: str = "root"
    syncs: Mapping[str, Mapping[str, Any]] = field(default_factory=lambda: {"site": {}})
    accepts: tuple[str, ...] = ("root",)
    leased: bool = False


# -- what the steps look at ----------------------------------------------------------------------------------------------


def values(harness: SyncSimulation) -> dict[str, str]:
    """Value of each ConfigMap of the tenant."""
    result = harness.api.store.all(("", "configmaps"), NAMESPACE)
    return {key[1]: obj.get("data", {}).get("value", "") for key, obj in result}


def ready(harness: SyncSimulation, name: str = "site") -> tuple[str, str]:
    """Status and reason of Ready of a Sync."""
    return _condition(harness, "syncs", name)


def source_ready(harness: SyncSimulation) -> tuple[str, str]:
    return _condition(harness, "gitsources", SOURCE)


def _condition(harness: SyncSimulation, plural: str, name: str) -> tuple[str, str]:
    obj = harness.api.store.get(("gitops-ctl.dev", plural), (NAMESPACE, name)) or {}
    result = obj.get("status", {}).get("conditions", ())
    return next(((item["status"], item["reason"]) for item in result if item["type"] == "Ready"), ("", ""))


def applied(harness: SyncSimulation, commit: str, name: str = "site") -> bool:
    obj = harness.api.store.get(("gitops-ctl.dev", "syncs"), (NAMESPACE, name)) or {}
    return bool(obj.get("status", {}).get("lastAppliedRevision") == harness.signed_commits.commits[commit])


def holds(
    desired: Mapping[str, str], *, commit: str = "", syncs: tuple[str, ...] = ("site",)
) -> Callable[[SyncSimulation], None]:
    """The ConfigMaps are these and the bystander; with a commit: each Sync is ready with it."""

    def check(harness: SyncSimulation) -> None:
        assert values(harness) == {**desired, "bystander": "own"}
        for name in syncs if commit else ():
            assert ready(harness, name) == ("True", "Succeeded"), name
            assert applied(harness, commit, name), name

    return check


def pushes(name: str) -> Callable[[SyncSimulation], None]:
    return lambda harness: harness.push(name)


def nothing(_harness: SyncSimulation) -> None:
    """The process starts; nothing else happens."""


# -- the scenarios -------------------------------------------------------------------------------------------------------


def first() -> Scenario:
    """Nothing ran before: a source is accepted, and objects of several stages are applied."""

    def expect(harness: SyncSimulation) -> None:
        holds({"a": "1", "b": "1"}, commit="staged")(harness)
        assert harness.api.store.get(("", "serviceaccounts"), ("edge", "reader")) is not None

    return Scenario("first", (Step(pushes("staged"), expect),), begin="", accepts=("root", "staged"))


def update() -> Scenario:
    """One commit changes an object, adds one and removes one."""
    end = holds({"a": "2", "d": "1"}, commit="updated")
    return Scenario("update", (Step(pushes("updated"), end),), accepts=("root", "updated"))


def drift() -> Scenario:
    """A user changes a managed field, and it is reverted."""

    def edit(harness: SyncSimulation) -> None:
        harness.merge(f"{CORE}/configmaps/a", {"data": {"value": "drift"}})

    return Scenario("drift", (Step(edit, holds({"a": "1", "b": "1"}, commit="root")),))


def loss() -> Scenario:
    """A user deletes a managed object, and it is recreated."""

    def remove(harness: SyncSimulation) -> None:
        harness.ask("DELETE", f"{CORE}/configmaps/a")

    return Scenario("loss", (Step(remove, holds({"a": "1", "b": "1"}, commit="root")),))


def refusal() -> Scenario:
    """A commit that its signer was not entitled to is refused; the branch is reset, and a good one comes."""

    def refused(harness: SyncSimulation) -> None:
        holds({"a": "1", "b": "1"}, commit="root")(harness)
        assert source_ready(harness) == ("False", "PathNotAuthorised")

    def back(harness: SyncSimulation) -> None:
        holds({"a": "good", "b": "1"}, commit="good")(harness)
        assert source_ready(harness)[0] == "True"

    return Scenario("refusal", (Step(pushes("bad"), refused), Step(pushes("good"), back)), accepts=("root", "good"))


def move() -> Scenario:
    """A document moves from one Sync to another in one commit: the object stays the same object."""
    end = holds({"a": "1", "b": "1", "c": "1"}, commit="moved", syncs=("site", "extra"))
    return Scenario("move", (Step(pushes("moved"), end),), syncs={"site": {}, "extra": {}}, accepts=("root", "moved"))


def ending(policy: str) -> Scenario:
    """A Sync is deleted: with Delete its objects go, with Orphan they stay without our mark."""
    left = {} if policy == "Delete" else {"a": "1", "b": "1"}

    def expect(harness: SyncSimulation) -> None:
        holds(left)(harness)
        assert not harness.api.store.all(("gitops-ctl.dev", "syncs"))
        assert not harness.api.store.all(("gitops-ctl.dev", "inventories"))

    step = Step(lambda harness: harness.ask("DELETE", f"{SYNC_PATH}/site") and None, expect)
    return Scenario(f"end with {policy}", (step,), syncs={"site": {"deletionPolicy": policy}})


def definition() -> Scenario:
    """A definition and its custom resource come in one commit."""

    def expect(harness: SyncSimulation) -> None:
        holds({"a": "1", "b": "1"}, commit="defined")(harness)
        assert harness.api.store.get(("example.net", "links"), (NAMESPACE, "uplink")) is not None

    return Scenario("definition", (Step(pushes("defined"), expect),), accepts=("root", "defined"))


def unserved() -> Scenario:
    """An object of a kind that is not served is held and retried, without any writes."""

    def held(harness: SyncSimulation) -> None:
        holds({"a": "1", "b": "1"})(harness)
        assert ready(harness) == ("False", "ObjectsHeld")

    return Scenario("unserved", (Step(pushes("unserved"), held),), accepts=("root", "unserved"))


def revocation() -> Scenario:
    """A key is revoked from the beginning: the accepted commit is refused, nothing is applied any more, drift included.

    The revoking commit is recorded, so that a force push cannot take the revocation back; it has no effect either.
    """
    kept = {"a": "1", "b": "1", "x": "1"}

    def refused(harness: SyncSimulation) -> None:
        holds(kept)(harness)
        assert source_ready(harness) == ("False", "RevokedSigner")

    def edit(harness: SyncSimulation) -> None:
        harness.merge(f"{CORE}/configmaps/a", {"data": {"value": "drift"}})

    return Scenario(
        "revocation",
        (Step(pushes("revoked"), refused), Step(edit, holds({**kept, "a": "drift"}))),
        begin="authored",
        accepts=("root", "authored", "revoked"),
    )


def handover() -> Scenario:
    """Two processes and one Lease; a commit comes, and soon another one."""

    def push(harness: SyncSimulation) -> None:
        harness.push("updated")
        harness.push_later("latest", seconds=20.0)

    end = holds({"a": "3", "d": "1"}, commit="latest")
    return Scenario("hand-over", (Step(push, end),), accepts=("root", "updated", "latest"), leased=True)


STORIES = (
    first(),
    update(),
    drift(),
    loss(),
    refusal(),
    move(),
    ending("Delete"),
    ending("Orphan"),
    definition(),
    unserved(),
    revocation(),
)
