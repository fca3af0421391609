"""Choose the CRDs that an installation applies to a user's cluster, and keep away from those of other programs."""

from collections.abc import Collection, Iterable
from dataclasses import dataclass

from gitops_ctl.core.json_value import JsonObject, JsonValue, get_list, get_object, get_objects, get_str
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import CRDS_PATH, is_own_crd
from gitops_ctl.workflows.crds import CRDS_BY_FEATURE, build_foreign_error, list_needed_crds


@dataclass(frozen=True, slots=True)
class CrdPlan:
    """The names of the CRDs of this release, by what an installation does with them.

    Attributes:
        applied: the needed ones, and any other of gitops-ctl that the cluster has, since that must stay current.
        missing: those of `applied` that the cluster lacks.
        foreign: those that the cluster has from other programs.
        released: those of `applied` that a Helm release has created.
    """

    applied: frozenset[str]
    missing: frozenset[str]
    foreign: frozenset[str]
    released: frozenset[str] = frozenset()

    def select_objects(self, objects: Iterable[JsonObject]) -> list[JsonObject]:
        """Return the manifests without the other CRDs, and with admission policies that ignore the foreign kinds."""
        objects = list(objects)
        policies = {
            get_str(obj, "metadata", "name"): obj for obj in objects if obj["kind"] == "ValidatingAdmissionPolicy"
        }
        return [
            self._exclude_foreign(obj, policies.get(get_str(obj, "spec", "policyName"), {}))
            for obj in objects
            if obj["kind"] != "CustomResourceDefinition" or get_str(obj, "metadata", "name") in self.applied
        ]

    def _exclude_foreign(self, obj: JsonObject, policy: JsonObject) -> JsonObject:
        """Narrow a binding only if its `policy` covers a foreign kind: the manager refuses narrowed device policies."""
        rules: list[JsonValue] = [_build_rule(name) for name in sorted(self.foreign) if _covers_crd(policy, name)]
        if not rules:
            return obj
        matched = {**get_object(obj, "spec", "matchResources"), "excludeResourceRules": rules}
        return {**obj, "spec": {**get_object(obj, "spec"), "matchResources": matched}}


def _covers_crd(policy: JsonObject, name: str) -> bool:
    plural, _, group = name.partition(".")
    return any(
        {"*", group} & set(map(str, get_list(rule, "apiGroups")))
        and {"*", plural} & {str(resource).partition("/")[0] for resource in get_list(rule, "resources")}
        for rule in get_objects(policy, "spec", "matchConstraints", "resourceRules")
    )


async def plan_crds(client: KubeClient, features: Collection[str], *, hint: str = "") -> CrdPlan:
    """Read which CRDs the cluster has, and return those to apply for these keys of `CRDS_BY_FEATURE`.

    Raises:
        Refused: CRD_FOREIGN with `hint`, a needed CRD is another program's.
    """
    needed = list_needed_crds(features)
    own = set()
    foreign = set()
    released = set()
    for name in sorted(list_needed_crds(CRDS_BY_FEATURE)):
        if (crd := await client.find(f"{CRDS_PATH}/{name}")) is None:
            continue
        if is_own_crd(crd):
            own.add(name)
            if get_str(crd, "metadata", "annotations", "meta.helm.sh/release-name"):
                released.add(name)
        elif name in needed:
            raise build_foreign_error(crd, hint=hint)
        else:
            foreign.add(name)
    return CrdPlan(needed | own, needed - own, frozenset(foreign), frozenset(released))


def _build_rule(crd: str) -> JsonObject:
    plural, _, group = crd.partition(".")
    return {"apiGroups": [group], "apiVersions": ["*"], "operations": ["*"], "resources": [plural, f"{plural}/*"]}
