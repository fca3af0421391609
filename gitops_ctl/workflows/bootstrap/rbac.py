"""Build the RBAC objects that let the ServiceAccount of a Sync apply a set of objects.

By default, namespaced kinds get a Role in each namespace that uses them. Cluster-scoped objects, and those in the
manager's namespace, are granted by name, which works because an apply has the name in its URL.
"""

from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass
from typing import Final

from gitops_ctl.api.names import GROUP, MANAGER_ACCOUNT, RBAC_GROUP, SYSTEM_NAMESPACE
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_list, get_object, get_objects, get_str
from gitops_ctl.kube.resources import Resource
from gitops_ctl.sync.live.cluster import NEVER_WATCHED
from gitops_ctl.workflows.bootstrap.manifests import load_product_objects

LABEL_RBAC_NAMESPACE: Final = f"{GROUP}/rights-of-namespace"
"""Set on every printed role, so that a later run can find the unused ones."""

ROLE_KINDS: Final = ("ClusterRole", "Role")
_APPLY_VERBS: Final = ("get", "create", "patch", "delete")
_POLICY_VERBS: Final = {
    ("cisco.vk", "ciscodevices"): ("topology",),
    ("config.cisco.vk", "networkcontrollerconfigs"): ("enforce", "prune"),
    ("ops.cisco.vk", "iosxesoftwarerollouts"): ("activate", "approve", "control", "recover"),
    ("worker.gpustack.ai", "topologysources"): ("endpoint",),
}
"""Verbs that the admission policies check in addition, by group and plural name."""
ROLLOUT_VERBS: Final = (*_APPLY_VERBS, *_POLICY_VERBS["ops.cisco.vk", "iosxesoftwarerollouts"])
_POLICY_KINDS: Final = ("ValidatingAdmissionPolicy", "ValidatingAdmissionPolicyBinding")
_POLICY_PARAMETERS: Final = ("gitops-ctl-admission", "gitops-ctl-topology")

Resources = Mapping[ObjectId, Resource]
"""Objects, each with the resource that serves it."""


@dataclass(frozen=True, slots=True)
class ServiceAccountRef:
    """A ServiceAccount, and the names of the RBAC roles that are generated for it."""

    namespace: str
    name: str

    @property
    def cluster_role(self) -> str:
        """The name of the account's ClusterRole.

        Release 0.1.0 of 2026-12-26 printed cluster-wide rights under this name, so reusing it replaces them.
        """
        return f"{self.namespace}-{self.name}"

    @property
    def role(self) -> str:
        """The name of the account's Roles. Its colons keep `a-b/c` and `a/b-c` apart in a namespace that both use."""
        return f"gitops-ctl:{self.namespace}:{self.name}"

    @property
    def watch_role(self) -> str:
        return f"{self.role}:watch"


@dataclass(frozen=True, slots=True, kw_only=True)
class RbacOptions:
    """The flags of `gitops-ctl rights`, and where the manager runs."""

    cluster_wide: bool = False
    escalate: bool = False
    watch: bool = True
    manager_namespace: str = SYSTEM_NAMESPACE


def build_rbac(account: ServiceAccountRef, resources: Resources, options: RbacOptions) -> list[JsonObject]:
    """Return the roles and bindings that let `account` apply these objects and the Syncs of its own namespace.

    With `options.watch`, they also let the manager watch those kinds. Nothing is granted for gitops-ctl's admission
    policies, or for its other kinds except ModelDeployment. That excludes Syncs of other namespaces: writing one means
    acting as an account of that namespace.
    """
    scopes: dict[str, dict[ObjectId, Resource]] = defaultdict(dict)
    for item, resource in resources.items():
        is_misplaced = resource.namespaced and not item.namespace and not options.cluster_wide
        if not is_misplaced and is_grantable(item, options.manager_namespace):
            scopes[item.namespace if resource.namespaced and not options.cluster_wide else ""][item] = resource
    objects: list[JsonObject] = []
    # The ClusterRole comes last, because it may revoke permissions that the Roles take over.
    for namespace in sorted(scopes, key=lambda name: (not name, name)):
        name = account.role if namespace else account.cluster_role
        rules = list(_build_rules(scopes[namespace], options))
        objects += _label_roles(build_grant(name, rules, to=account, namespace=namespace), account)
    syncs = [_build_rule(GROUP, ["syncs"], _APPLY_VERBS)]
    objects += build_grant(f"{account.name}-syncs", syncs, to=account, namespace=account.namespace)
    if options.watch and (rules := _build_watch_rules(item for scope in scopes.values() for item in scope.values())):
        manager = ServiceAccountRef(options.manager_namespace, MANAGER_ACCOUNT)
        objects += _label_roles(build_grant(account.watch_role, rules, to=manager), account)
    return objects


def is_grantable(item: ObjectId, manager_namespace: str) -> bool:
    """Return False for an object that controls gitops-ctl itself, and for which `build_rbac` so grants nothing."""
    is_own = item.group == GROUP and item.kind != "ModelDeployment"
    return not is_own and not is_guard(item, manager_namespace)


def build_kind_rules(resources: Iterable[Resource]) -> Iterator[JsonObject]:
    """Yield the RBAC rules that allow applying every object of these kinds."""
    for group, plural in sorted({(resource.gvk.group, resource.plural) for resource in resources}):
        yield _build_rule(group, [plural], (*_APPLY_VERBS, *_POLICY_VERBS.get((group, plural), ())))


def is_guard(item: ObjectId, manager_namespace: str) -> bool:
    """Return True for the admission policies of gitops-ctl, their bindings and their parameters.

    Kubernetes runs no admission policy on policies and bindings, so only RBAC can protect those.
    """
    if item.group_kind == ("", "ConfigMap"):
        return item.namespace == manager_namespace and item.name in _POLICY_PARAMETERS
    return _is_policy(item) and item.name.startswith("gitops-ctl-")


def build_grant(
    name: str, rules: Iterable[JsonObject], *, to: ServiceAccountRef, namespace: str = ""
) -> tuple[JsonObject, JsonObject]:
    """Return a Role and its RoleBinding; without a namespace, a ClusterRole and its ClusterRoleBinding."""
    role = build_role(name, rules, namespace=namespace)
    kind = get_str(role, "kind")
    binding: JsonObject = {
        **_build_header(f"{kind}Binding", name, namespace),
        "roleRef": {"apiGroup": RBAC_GROUP, "kind": kind, "name": name},
        "subjects": [{"kind": "ServiceAccount", "name": to.name, "namespace": to.namespace}],
    }
    return role, binding


def build_role(name: str, rules: Iterable[JsonObject], *, namespace: str = "") -> JsonObject:
    """Return a Role; without a namespace, a ClusterRole."""
    return {**_build_header("Role" if namespace else "ClusterRole", name, namespace), "rules": [*rules]}


def _build_header(kind: str, name: str, namespace: str) -> JsonObject:
    scope = {"namespace": namespace} if namespace else {}
    return {"apiVersion": f"{RBAC_GROUP}/v1", "kind": kind, "metadata": {"name": name, **scope}}


def _label_roles(granted: tuple[JsonObject, JsonObject], account: ServiceAccountRef) -> tuple[JsonObject, JsonObject]:
    role, binding = granted
    metadata = {**get_object(role, "metadata"), "labels": {LABEL_RBAC_NAMESPACE: account.namespace}}
    return {**role, "metadata": metadata}, binding


def _is_policy(item: ObjectId) -> bool:
    return item.group == "admissionregistration.k8s.io" and item.kind in _POLICY_KINDS


def _build_rules(resources: Resources, options: RbacOptions) -> Iterator[JsonObject]:
    """Yield the RBAC rules of one role that may apply these objects.

    Admission policies are granted by name. So are cluster-scoped objects and those in the manager's namespace, unless
    `options.cluster_wide` is set. Others are granted by resource.
    """
    whole: dict[str, set[str]] = defaultdict(set)
    named: dict[tuple[str, str], set[str]] = defaultdict(set)
    for item, resource in resources.items():
        is_shared = not resource.namespaced or item.namespace == options.manager_namespace
        if _is_policy(item) or (is_shared and not options.cluster_wide):
            named[item.group, resource.plural].add(item.name)
        else:
            whole[item.group].add(resource.plural)
    for group, plurals in sorted(whole.items()):
        yield _build_rule(group, plurals, _APPLY_VERBS)
    for (group, plural), names in sorted(named.items()):
        yield _build_rule(group, [plural], _APPLY_VERBS, names=names)
    for group, plural in sorted({(item.group, entry.plural) for item, entry in resources.items()}):
        if verbs := _POLICY_VERBS.get((group, plural)):
            yield _build_rule(group, [plural], verbs)
    yield from _build_fleet_policy_rules(resources, options.manager_namespace)
    if not options.cluster_wide:
        yield from _build_recreate_rules(resources)
    if options.escalate:
        yield from _build_escalate_rules(resources)


def _build_fleet_policy_rules(resources: Resources, manager_namespace: str) -> Iterator[JsonObject]:
    """Yield the RBAC rule with the verb `topology` for the ConfigMaps in the manager's namespace, by name.

    The fleet policy needs it, and can have any name. On another ConfigMap the verb allows nothing.
    """
    maps = [item for item in resources if item.group_kind == ("", "ConfigMap")]
    if names := {item.name for item in maps if item.namespace == manager_namespace}:
        yield _build_rule("", ["configmaps"], ["topology"], names=names)


def _build_recreate_rules(resources: Resources) -> Iterator[JsonObject]:
    """Yield RBAC rules that allow `create` for the cluster-scoped kinds, except admission policies, for any name.

    A recreate starts with a dry-run POST, in which RBAC sees no name.
    """
    groups: dict[str, set[str]] = defaultdict(set)
    for item, resource in resources.items():
        if not resource.namespaced and not _is_policy(item):
            groups[item.group].add(resource.plural)
    for group, plurals in sorted(groups.items()):
        yield _build_rule(group, plurals, ["create"])


def _build_escalate_rules(resources: Resources) -> Iterator[JsonObject]:
    for kind in ROLE_KINDS:
        if names := {item.name for item in resources if item.group_kind == (RBAC_GROUP, kind)}:
            yield _build_rule(RBAC_GROUP, [f"{kind.lower()}s"], ["bind", "escalate"], names=names)


def _build_watch_rules(resources: Iterable[Resource]) -> list[JsonObject]:
    """Return the RBAC rules that let the manager list and watch these resources for drift.

    Kinds that are never watched, and those that the shipped role `gitops-ctl-informers` covers, are left out.
    """
    informers = next(obj for obj in load_product_objects() if ObjectId.from_object(obj).name == "gitops-ctl-informers")
    of_chart = {
        (group, plural)
        for rule in get_objects(informers, "rules")
        for group in get_list(rule, "apiGroups")
        for plural in get_list(rule, "resources")
    }
    groups: dict[str, set[str]] = defaultdict(set)
    for resource in resources:
        if resource.gvk.group_kind not in NEVER_WATCHED and (resource.gvk.group, resource.plural) not in of_chart:
            groups[resource.gvk.group].add(resource.plural)
    return [_build_rule(group, plurals, ["list", "watch"]) for group, plurals in sorted(groups.items())]


def _build_rule(group: str, plurals: Iterable[str], verbs: Iterable[str], *, names: Collection[str] = ()) -> JsonObject:
    limit: dict[str, JsonValue] = {"resourceNames": sorted(names)} if names else {}
    return {"apiGroups": [group], "resources": sorted(plurals), **limit, "verbs": list(verbs)}
