"""Limit a repeated bootstrap to the trust root and the options on the command line.

Option defaults only fill in missing values. They never replace what a user or Git has set since the first run.
"""

from collections.abc import Iterator, Set
from dataclasses import dataclass, replace

from gitops_ctl.api.names import ADMISSION, API_VERSION
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import EMPTY, JsonObject, JsonValue, get_bool, get_object, get_objects, get_str
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.workflows.bootstrap.install import Tenant, build_tenant_objects

_ACCESS = ("credentialsSecretRef", "caConfigMapRef", "knownHostsConfigMapRef")
_SYNC_OPTIONS = {"path": "path", "service_account": "serviceAccountName"}


@dataclass(frozen=True, slots=True)
class ExistingObjects:
    """The GitSource, Sync and manager's Role that an earlier bootstrap created. Missing ones are empty."""

    source: JsonObject
    sync: JsonObject
    role: JsonObject


async def fetch_existing(client: KubeClient, tenant: Tenant) -> ExistingObjects:
    """Read the tenant's GitSource, Sync and Role.

    Raises:
        KindNotServed: gitops-ctl is not installed.
    """
    paths = (
        f"/apis/{API_VERSION}/namespaces/{tenant.namespace}/gitsources/{tenant.source}",
        f"/apis/{API_VERSION}/namespaces/{tenant.namespace}/syncs/{tenant.sync}",
        f"/apis/rbac.authorization.k8s.io/v1/namespaces/{tenant.namespace}/roles/{tenant.role}",
    )
    return ExistingObjects(*[await client.find(path) or EMPTY for path in paths])


def has_sync(existing: ExistingObjects, *, given: Set[str]) -> bool:
    """Return True if there will be a Sync after this run of `bootstrap`. `given` names the options that were set.

    An existing GitSource that has no Sync gets one only if `--path` is given.
    """
    return bool(existing.sync) or not existing.source or "path" in given


def merge_existing_settings(tenant: Tenant, existing: ExistingObjects, *, given: Set[str]) -> Tenant:
    """Return the tenant with the path, account and pruning of its existing Sync, except for the options in `given`."""
    spec = get_object(existing.sync, "spec")
    if not spec:
        return tenant
    return replace(
        tenant,
        path=tenant.path if "path" in given else get_str(spec, "path"),
        service_account=tenant.service_account if "service_account" in given else get_str(spec, "serviceAccountName"),
        prune=get_bool(spec, "prune", "enabled"),
    )


def build_desired_objects(tenant: Tenant, existing: ExistingObjects, *, given: Set[str]) -> Iterator[JsonObject]:
    """Yield the objects that `bootstrap` applies for a tenant; for an existing GitSource or Sync, a merge patch.

    `given` names the options that were set on the command line. The Role keeps its existing rules. The ServiceAccount
    and its grants are left out if no Sync will use that account.

    Raises:
        Refused: USAGE, the root was read from a default branch or policy path that differs from the source's.
    """
    # Grant nothing for an unused account, or for one that only the Sync names, since its authors choose it.
    is_used = (
        has_sync(existing, given=given)
        and merge_existing_settings(tenant, existing, given=given).account == tenant.account
    )
    for obj in build_tenant_objects(tenant):
        kind = get_str(obj, "kind")
        if kind == "GitSource" and existing.source:
            yield {
                **obj,
                "spec": _build_source_patch(tenant, obj, live=get_object(existing.source, "spec"), given=given),
            }
        elif kind == "Sync" and existing.sync:
            spec = get_object(obj, "spec")
            yield {**obj, "spec": {name: spec[name] for option, name in _SYNC_OPTIONS.items() if option in given}}
        elif kind == "Role":
            rules = [rule for rule in get_objects(obj, "rules") if is_used or rule["resources"] != ["serviceaccounts"]]
            kept = get_objects(existing.role, "rules")
            yield {**obj, "rules": [*kept, *(rule for rule in rules if rule not in kept)]}
        elif is_used or (kind not in ("ServiceAccount", "Sync") and get_str(obj, "metadata", "name") != ADMISSION):
            yield obj


def _build_source_patch(tenant: Tenant, obj: JsonObject, *, live: JsonObject, given: Set[str]) -> JsonObject:
    for option, ours, theirs in (
        ("branch", tenant.branch, get_str(live, "ref", "branch") or f"the tag {get_str(live, 'ref', 'tag')}"),
        ("policy_path", tenant.policy_path, get_str(live, "trust", "policyPath", default=tenant.policy_path)),
    ):
        if option not in given and ours != theirs:
            raise Refused(
                f"the root was read using {ours}, but the GitSource uses {theirs}",
                code=ErrorCode.USAGE,
                subject=f"GitSource/{tenant.namespace}/{tenant.source}",
                hint=f"choose one with --{option.replace('_', '-')}, or edit spec.trust.root by hand",
            )
    # Never send the credentials of one URL to another.
    dropped: dict[str, JsonValue] = dict.fromkeys(_ACCESS) if get_str(live, "url") != tenant.url else {}
    spec = {name: value for name, value in get_object(obj, "spec").items() if name != "interval"}
    return {**dropped, **spec, "ref": {"branch": tenant.branch, "tag": None}}
