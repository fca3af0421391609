"""A second GitSource for a verified branch, in another cluster or namespace.

It starts from the commit that the first one has accepted, and not from HEAD, so no commit escapes verification.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from typing import Final

from gitops_ctl.api.names import ANNOTATION_CHECK_NAME, API_VERSION, MANAGER_ACCOUNT
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.discovery import RestMapper
from gitops_ctl.kube.resources import CONFIG_MAP, SECRET
from gitops_ctl.kube.reviews import may_manager
from gitops_ctl.workflows.bootstrap.install import TENANT_MANAGER, Tenant
from gitops_ctl.workflows.bootstrap.manifests import force_apply
from gitops_ctl.workflows.bootstrap.rbac import ServiceAccountRef, build_grant
from gitops_ctl.workflows.forge.source import build_read_rule
from gitops_ctl.workflows.joining.followed import FollowedBranch

_REFERENCES: Final = (
    (SECRET, ("credentialsSecretRef",)),
    (SECRET, ("forge", "credentialsSecretRef")),
    (SECRET, ("proposer", "signingKeySecretRef")),
    (CONFIG_MAP, ("caConfigMapRef",)),
    (CONFIG_MAP, ("knownHostsConfigMapRef",)),
)


@dataclass(frozen=True, slots=True)
class SecondSource:
    """The spec of the new GitSource, and the Secrets and ConfigMaps that it names."""

    first: FollowedBranch
    spec: JsonObject
    access: Sequence[JsonObject] = field(repr=False)

    def describe(self, tenant: Tenant, where: str) -> Iterator[str]:
        """Yield a phrase for each effect of `apply`."""
        first = f"{self.first.namespace}/{self.first.name}"
        root = get_str(self.spec, "trust", "root", "commit")
        yield f"have {where} verify {tenant.branch} from {root[:12]} on, which the GitSource {first} has accepted"
        if secrets := [get_str(obj, "metadata", "name") for obj in self.access if obj["kind"] == "Secret"]:
            yield f"copy its Secrets {format_list(secrets)} into the namespace {tenant.namespace} of {where}"
        if "forge" in self.spec:
            yield f"give each pull request a further check, gitops-ctl/check/{tenant.source}"

    async def apply(self, client: KubeClient, tenant: Tenant) -> None:
        """Create the tenant's GitSource with its access, which the manager may then read."""
        namespace = tenant.namespace
        objects: list[JsonObject] = [{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": namespace}}]
        objects += ({**obj, "metadata": {**get_object(obj, "metadata"), "namespace": namespace}} for obj in self.access)
        if self.access:
            manager = ServiceAccountRef(await client.fetch_system_namespace(), MANAGER_ACCOUNT)
            rules = map(build_read_rule, self.access)
            objects += build_grant(f"{tenant.role}:copied", rules, to=manager, namespace=namespace)

        metadata: JsonObject = {
            "name": tenant.source,
            "namespace": namespace,
            "annotations": {ANNOTATION_CHECK_NAME: tenant.source},
        }
        objects.append({"apiVersion": API_VERSION, "kind": "GitSource", "metadata": metadata, "spec": self.spec})
        mapper = RestMapper(client)
        for obj in objects:
            await force_apply(client, mapper, obj=obj, manager=TENANT_MANAGER)


async def fetch_second_source(client: KubeClient, first: FollowedBranch, *, proposes: bool) -> SecondSource:
    """Read what a second GitSource needs from the cluster of the first. Only one that `proposes` gets the signing key.

    Raises:
        Refused: the first names a Secret that its manager may not read. Otherwise whoever edits a GitSource could have
            an administrator's command copy any Secret.
    """
    accepted = first.source.status.accepted
    assert accepted is not None
    spec = dict(get_object(first.obj, "spec"))
    root = {"commit": accepted.revision, "policyDigest": accepted.policy_digest}
    spec["trust"] = {**get_object(spec, "trust"), "root": root}
    if not proposes:
        spec.pop("proposer", None)
    if forge := get_object(spec, "forge"):
        spec["forge"] = {name: value for name, value in forge.items() if name != "webhookSecretRef"}

    access: dict[tuple[str, str], JsonObject] = {}
    for resource, fields in _REFERENCES:
        if not (name := get_str(spec, *fields, "name")):
            continue
        kind = resource.gvk.kind
        action = {"namespace": first.namespace, "verb": "get", "resource": resource.plural, "name": name}
        if not await may_manager(client, action, system_namespace=await client.fetch_system_namespace()):
            message = f"the manager may not read the {kind} {name}"
            hint = "correct what `gitops-ctl status` shows for that source"
            raise Refused(message, code=ErrorCode.USAGE, subject=f"GitSource/{first.namespace}/{first.name}", hint=hint)
        data = get_object(await client.get(resource.path(first.namespace, name)), "data")
        access[kind, name] = {"apiVersion": "v1", "kind": kind, "metadata": {"name": name}, "data": data}
    return SecondSource(first, spec, tuple(access.values()))
