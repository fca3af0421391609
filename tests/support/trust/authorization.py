"""A tenant with authors, approvers, a forge and a proposer, and a second tenant that is not attacked."""

import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

from gitops_ctl.api.names import API_VERSION, POLICY_PATH
from gitops_ctl.core.canonical import digest_bytes
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.git.source.forge_reviews import ReviewReading
from gitops_ctl.trust.verify.reviews import Review, ReviewEvidence
from tests.support.cluster.controllers import ADMIN, AUTHOR, PLATFORM, RunningControllers, config_map, policy_text
from tests.support.core.repository.keys import SshKey
from tests.support.core.repository.repositories import RepoBuilder
from tests.support.trust.scenario import NOW, ssh_line
from tests.support.waiting import until

APPROVER, FORGE, ROBOT, SECOND_KEY = "change-approver", "forge", "gitops-ctl-proposer", "network-author-second"
CLUSTER, ROLLOUT, GUARDED = "site/clusters/one.yaml", "rollouts/r.yaml", "site/guarded/a.yaml"
CONSENTS = ".gitops-ctl/consents"
OTHER = "other"


def attacked_policy(keys: Mapping[str, SshKey], **changes: Any) -> str:
    """Who may do what in these tests; `changes` replace fields."""

    def person(name: str, *names: str) -> dict[str, object]:
        return {"name": name, "keys": [{"ssh": ssh_line(keys[each])} for each in names], "forgeAccounts": [name]}

    both = ["author", "approver"]
    obj: dict[str, object] = {
        "apiVersion": API_VERSION,
        "kind": "TrustPolicy",
        "people": [
            person(AUTHOR, AUTHOR, SECOND_KEY),
            person(APPROVER, APPROVER),
            person(PLATFORM, PLATFORM),
            person(ADMIN, ADMIN),
        ],
        "roles": {"author": [AUTHOR, PLATFORM], "approver": [APPROVER], "platform": [PLATFORM], "admin": [ADMIN]},
        "rules": [
            {"paths": [POLICY_PATH], "verbs": ["trust"], "roles": ["admin"]},
            {"paths": [f"{CONSENTS}/**"], "verbs": ["consent", "edit"], "roles": both},
            {"paths": ["site/clusters/**"], "verbs": ["consent"], "roles": ["approver"]},
            {"paths": ["site/guarded/**"], "verbs": ["edit", "delete"], "roles": both, "threshold": 2},
            {"paths": ["rollouts/**"], "verbs": ["approve"], "roles": both},
            {"paths": ["rollouts/**"], "verbs": ["plan", "control"], "roles": ["author"]},
            {"paths": ["**"], "verbs": ["edit", "delete", "control"], "roles": ["author"]},
            {"verbs": ["merge"], "roles": both},
        ],
        "merges": {"forgeKeys": [{"ssh": ssh_line(keys[FORGE])}], "requireReviews": 1, "reviewerRoles": both},
        "proposers": [{"name": "gitops-ctl", "keys": [{"ssh": ssh_line(keys[ROBOT])}], "paths": ["site/**"]}],
    }
    return json.dumps({**obj, **changes}, indent=1) + "\n"


def talos(mode: str, confirm: str = "", *, name: str = "one") -> str:
    """A cluster with a wanted mode, and a consent when one is named."""
    metadata: dict[str, object] = {"name": name}
    metadata |= {"annotations": {"ichor.maesh.dev/confirm-kube-proxy-switch": confirm}} if confirm else {}
    spec = {"talosconfigSecretRef": {"name": "talosconfig"}, "cni": {"kubeProxy": mode}}
    obj = {"apiVersion": "ichor.maesh.dev/v1alpha1", "kind": "TalosCluster", "metadata": metadata, "spec": spec}
    return json.dumps(obj, indent=1) + "\n"


def rollout(**spec: object) -> str:
    """A rollout of any spec."""
    metadata = {"name": "r", "namespace": "fabric"}
    obj = {"apiVersion": "ops.cisco.vk/v1alpha1", "kind": "IOSXESoftwareRollout", "metadata": metadata, "spec": spec}
    return json.dumps(obj, indent=1) + "\n"


@dataclass(slots=True)
class Reviews:
    """Fake forge reviews by merge commit. Reading an unlisted merge fails."""

    said: dict[str, tuple[str, tuple[Review, ...]]] = field(default_factory=dict)

    async def read(self, merge: str) -> ReviewReading:
        from gitops_ctl.core.errors import Unavailable

        if merge not in self.said:
            raise Unavailable("the forge does not answer")
        head, reviews = self.said[merge]
        return ReviewReading(ReviewEvidence(merge, head, reviews, 7), "gitea", NOW)

    def approve(self, merge: str, *, head: str, by: Sequence[str] = (), at: str = "") -> None:
        """The forge now knows the merge; each of these accounts approved `at`, or the merged head."""
        self.said[merge] = (head, tuple(Review(name, 0, at or head, True, NOW) for name in by))


@dataclass(slots=True)
class AuthorizationHarness:
    """The attacked tenant and the unaffected one."""

    harness: RunningControllers
    bystander: RepoBuilder
    reviews: Reviews
    number: int = 0

    @classmethod
    async def begin(cls, harness: RunningControllers, directory: Path) -> AuthorizationHarness:
        """The policy of this module is in force, a cluster runs in mode `enabled`, and the bystander is applied."""
        scene = cls(harness, RepoBuilder(directory / "bystander"), Reviews())
        scene.listen()
        harness.commit({POLICY_PATH: attacked_policy(harness.keys)}, by=ADMIN)
        tip = harness.push({CLUSTER: talos("enabled")}, by=AUTHOR)
        root = scene.bystander.commit(
            {
                POLICY_PATH: policy_text(harness.keys, people=(AUTHOR, PLATFORM, ADMIN)),
                "site/b.yaml": config_map(OTHER),
            },
            signer=harness.keys[ADMIN],
        )
        await scene._follow(root)
        await harness.until_applied(tip)
        await harness.until_applied(root, OTHER)
        return scene

    def listen(self) -> None:
        """Reviews come from `reviews` in place of a forge; a new process needs this again."""
        assert self.harness.rooms is not None
        controller = self.harness.rooms.sources.reconciler
        controller._deps = replace(controller._deps, reviews=lambda _source: self.reviews.read)

    async def _follow(self, root: str) -> None:
        harness, digest = self.harness, digest_bytes(self.bystander.raw(f"{root}:{POLICY_PATH}", "blob"))
        trust = {"root": {"commit": root, "policyDigest": digest}}
        spec = {"url": self.bystander.url, "ref": {"branch": "main"}, "interval": "1h", "trust": trust}
        await self._put("GitSource", "gitsources", spec)
        unit = {"sourceRef": {"name": OTHER}, "serviceAccountName": "applier", "path": "site"}
        await self._put("Sync", "syncs", {**unit, "targetNamespace": harness.namespace})

    async def _put(self, kind: str, plural: str, spec: Mapping[str, object]) -> None:
        namespace = self.harness.namespace
        obj: Any = {
            "apiVersion": API_VERSION,
            "kind": kind,
            "metadata": {"name": OTHER, "namespace": namespace},
            "spec": spec,
        }
        path = f"/apis/{API_VERSION}/namespaces/{namespace}/{plural}/{OTHER}"
        await self.harness.admin.apply(path, obj, manager="tests", force=True)

    async def others_go_on(self) -> None:
        """A push to the other source is applied as ever."""
        self.number += 1
        commit = self.bystander.commit(
            {"site/b.yaml": config_map(OTHER, str(self.number))}, signer=self.harness.keys[PLATFORM]
        )
        assert self.harness.rooms is not None
        self.harness.rooms.sources.request_poll(NamespacedName(self.harness.namespace, OTHER))
        await self.harness.until_applied(commit, OTHER)
        assert await self.harness.config_map(OTHER) == str(self.number)

    async def cluster(self, name: str = "one") -> Any:
        """The live TalosCluster; None when there is none."""
        return await self.harness.admin.find(
            f"/apis/ichor.maesh.dev/v1alpha1/namespaces/{self.harness.namespace}/talosclusters/{name}"
        )

    async def mode(self, name: str = "one") -> str:
        result = await self.cluster(name)
        return "" if result is None else str(result["spec"]["cni"]["kubeProxy"])

    async def refused(self, reason: str, *, commit: str, last: str) -> Any:
        """The Ready condition of the refused source; nothing moved, and the bystander is not delayed."""

        async def named() -> bool:
            return bool((await self.harness.source_status()).get("rejected", {}).get("commit") == commit)

        applied = (await self.harness.sync_status())["lastAppliedRevision"]
        await until(named, what=f"{commit} is refused; Ready is {await self.harness.condition()}")
        ready = await self.harness.condition()
        assert (ready["status"], ready["reason"]) == ("False", reason)
        assert await self.harness.accepted() == last
        await self.others_go_on()
        assert (await self.harness.sync_status())["lastAppliedRevision"] == applied
        return ready

    async def held(self, reason: str, *, name: str = "one") -> Any:
        """The entry of the held object; the bystander is not delayed."""

        async def there() -> Any:
            held = (await self.harness.sync_status()).get("held", ())
            return next(
                (each for each in held if each["reason"] == reason and each["object"].endswith(f"/{name}")), None
            )

        result = await until(there, what=f"{name} is held with {reason}")
        await self.others_go_on()
        return result

    def reset(self, commit: str) -> None:
        """The documented way back from a refused commit."""
        self.harness.repo.git("reset", "--quiet", "--hard", commit)

    def branch(self, name: str) -> None:
        self.harness.repo.git("checkout", "--quiet", "-b", name)

    def merge(self, name: str, *, by: str) -> str:
        """A merge commit on main that this key signs."""
        self.harness.repo.switch("main")
        commit = self.harness.repo.merge(name, author=f"{by} <{by}@example.net>", signer=self.harness.keys[by])
        self.harness.poke()
        return commit
