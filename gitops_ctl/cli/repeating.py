"""What a repeated bootstrap may change: the root, and what the command line names (gitops.md, section 23.1).

The default of an option is for what is missing.  It never replaces what a person, or Git, has set since the first time.
"""

from collections.abc import Iterator, Set
from dataclasses import dataclass, replace

from gitops_ctl.cli.installing import ADMISSION, Tenant, tenant_objects
from gitops_ctl.cli.kinds import GIT_SOURCE, SYNC
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.jsonvalue import EMPTY, JsonObject, JsonValue, bool_at, object_at, objects_at, text_at
from gitops_ctl.kube.transport import KubeClient

_ACCESS = ("credentialsSecretRef", "caConfigMapRef", "knownHostsConfigMapRef")
_SYNC_OPTIONS = {"path": "path", "service_account": "serviceAccountName"}


@dataclass(frozen=True, slots=True)
class Present:
    """What the cluster has of a tenant; empty for what is missing."""

    source: JsonObject
    sync: JsonObject
    role: JsonObject


async def present_of(client: KubeClient, tenant: Tenant) -> Present:
    """Read it.

    Raises:
        KindNotServed: the product is not installed.
    """
    paths = (
        GIT_SOURCE.path(tenant.namespace, tenant.source),
        SYNC.path(tenant.namespace, tenant.sync),
        f"/apis/rbac.authorization.k8s.io/v1/namespaces/{tenant.namespace}/roles/{tenant.role}",
    )
    return Present(*[await client.find(path) or EMPTY for path in paths])


def has_sync(present: Present, *, given: Set[str]) -> bool:
    """Whether there will be a Sync of that name: a source that does without gets none for the whole repository unasked."""
    return bool(present.sync) or not present.source or "path" in given


def as_it_will_be(tenant: Tenant, present: Present, *, given: Set[str]) -> Tenant:
    """The tenant with the settings that its Sync keeps."""
    spec = object_at(present.sync, "spec")
    if not spec:
        return tenant
    return replace(
        tenant,
        path=tenant.path if "path" in given else text_at(spec, "path"),
        service_account=tenant.service_account if "service_account" in given else text_at(spec, "serviceAccountName"),
        prune=bool_at(spec, "prune", "enabled"),
    )


def wanted_objects(tenant: Tenant, present: Present, *, given: Set[str]) -> Iterator[JsonObject]:
    """The objects of a tenant; of a source or Sync that is there, a merge patch.  `given`: the options on the command line.

    Raises:
        Refused: USAGE; the root was taken from another branch or policy than the source has, and nobody said so.
    """
    # An account that nothing uses gets no rights; nor does one that only the Sync names, since its authors choose it.
    is_used = has_sync(present, given=given) and as_it_will_be(tenant, present, given=given).account == tenant.account
    for tree in tenant_objects(tenant):
        kind = text_at(tree, "kind")
        if kind == "GitSource" and present.source:
            yield {**tree, "spec": _source_patch(tenant, tree, live=object_at(present.source, "spec"), given=given)}
        elif kind == "Sync" and present.sync:
            spec = object_at(tree, "spec")
            yield {**tree, "spec": {name: spec[name] for option, name in _SYNC_OPTIONS.items() if option in given}}
        elif kind == "Role":
            rules = [rule for rule in objects_at(tree, "rules") if is_used or rule["resources"] != ["serviceaccounts"]]
            kept = objects_at(present.role, "rules")
            yield {**tree, "rules": [*kept, *(rule for rule in rules if rule not in kept)]}
        elif is_used or (kind not in ("ServiceAccount", "Sync") and text_at(tree, "metadata", "name") != ADMISSION):
            yield tree


def _source_patch(tenant: Tenant, tree: JsonObject, *, live: JsonObject, given: Set[str]) -> JsonObject:
    for option, ours, theirs in (
        ("branch", tenant.branch, text_at(live, "ref", "branch") or f"the tag {text_at(live, 'ref', 'tag')}"),
        ("policy_path", tenant.policy_path, text_at(live, "trust", "policyPath", default=tenant.policy_path)),
    ):
        if option not in given and ours != theirs:
            raise Refused(
                f"the root was read with {ours}, but the source has {theirs}",
                code=ErrorCode.USAGE,
                subject=f"GitSource/{tenant.namespace}/{tenant.source}",
                hint=f"say which it is with --{option.replace('_', '-')}, or change spec.trust.root by hand",
            )
    # The credentials of one address are not sent to another.
    dropped: dict[str, JsonValue] = dict.fromkeys(_ACCESS) if text_at(live, "url") != tenant.url else {}
    spec = {name: value for name, value in object_at(tree, "spec").items() if name != "interval"}
    return {**dropped, **spec, "ref": {"branch": tenant.branch, "tag": None}}
