"""Point a GitSource at a forge: its Secrets, the manager's permission to read them, and its spec."""

from base64 import b64encode
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from hashlib import sha256
from typing import Final

from gitops_ctl.api.fields import find_condition
from gitops_ctl.api.gitops.git_source import GitSource
from gitops_ctl.api.names import ANNOTATION_REQUESTED_AT, MANAGER_ACCOUNT
from gitops_ctl.api.view import view_as
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object, get_str
from gitops_ctl.git.forge.credentials import TOKEN_USER
from gitops_ctl.jobs.repository import is_following
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.discovery import RestMapper
from gitops_ctl.kube.resources import GIT_SOURCE
from gitops_ctl.workflows.bootstrap.grant import plan_grant
from gitops_ctl.workflows.bootstrap.install import TENANT_MANAGER
from gitops_ctl.workflows.bootstrap.manifests import force_apply
from gitops_ctl.workflows.bootstrap.rbac import ServiceAccountRef, build_grant
from gitops_ctl.workflows.forge.access import ForgeAccess
from gitops_ctl.workflows.forge.proposer import PROPOSER, Proposer

_FORGE_INTERVAL: Final = "30s"
_POLL_S: Final = 0.25


@dataclass(frozen=True, slots=True)
class SourceUpdate:
    """The changes in the cluster that connect one GitSource. Its trust root and its status are never among them.

    Attributes:
        url: where the source fetches from afterwards.
        has_new_ca: the user gave the CA bundle of `access`.
    """

    source: GitSource
    access: ForgeAccess
    url: str
    proposer: Proposer | None
    has_new_ca: bool
    system_namespace: str

    @property
    def _name(self) -> str:
        """The name of the token's Secret. It differs by forge, so that a move never sends a token to the former one."""
        return f"{self.source.metadata.name}-forge-{sha256(self.access.address.api_url.encode()).hexdigest()[:6]}"

    @property
    def _turns_completion_on(self) -> bool:
        """True unless the GitSource has decided already, or verifies no commits, or gets no proposer."""
        current = self.source.spec.proposer
        is_undecided = current.complete_pull_requests is None if current else self.proposer is not None
        return is_undecided and self.source.spec.trust is not None

    def describe(self) -> Iterator[str]:
        """Yield a phrase for each change, to show the user."""
        if not self.access.is_stored:
            yield f"store the token in the controller's Secret {self._name}, not in Git"
        if self.has_new_ca:
            yield "have the controller check the forge's certificate with the given CA"
        if self.proposer and not self.proposer.is_stored:
            yield "create a key with which the controller signs its own pull requests, such as a revert"
        current = self.source.spec.proposer
        if self.proposer and (current is None or current.email != self.proposer.email):
            again = "; each open pull request of its own gets a new commit, and needs a new approval" if current else ""
            yield f"have the controller commit with the address {self.proposer.email}{again}"
        if self._turns_completion_on:
            yield "have the controller add the resolved files to a pull request that changes only the data"
        if self.url != self.source.spec.url:
            yield f"have the controller follow {self.url} in place of {self.source.spec.url}, with the same trust root"

    async def store_credentials(self, client: KubeClient) -> None:
        """Store the Secrets and the CA bundle, and let the manager read exactly those."""
        objects = list(self._build_credentials())
        if not objects:
            return

        namespace = self.source.metadata.namespace
        manager = ServiceAccountRef(self.system_namespace, MANAGER_ACCOUNT)
        role = f"gitops-ctl-{self.source.metadata.name}:forge"
        rbac = build_grant(role, map(build_read_rule, objects), to=manager, namespace=namespace)
        grant = await plan_grant(client, rbac, declared=(), created=namespace)
        mapper = RestMapper(client)
        for obj in (*objects, *grant.objects):
            await force_apply(client, mapper, obj=obj, manager=TENANT_MANAGER)

    async def apply(self, client: KubeClient, *, commit: str, timeout_s: float) -> None:
        """Change the GitSource, and wait until it has fetched from the forge and accepts its branch.

        Raises:
            BlockedError: it has not done so in time.
        """
        metadata = self.source.metadata
        path = GIT_SOURCE.path(metadata.namespace, metadata.name)
        request = client.clock.wall().isoformat()
        patch: JsonObject = {
            "metadata": {"annotations": {ANNOTATION_REQUESTED_AT: request}},
            "spec": self.build_spec(),
        }
        await client.patch_merge(path, patch, manager=TENANT_MANAGER)

        deadline_s = client.clock.boot_s() + timeout_s
        cause = "the manager has not answered"
        while client.clock.boot_s() < deadline_s:
            source = await client.get(path)
            status = view_as(GitSource, source).status
            ready = find_condition(status.conditions, "Ready")
            if ready and status.last_handled_reconcile_at == request:
                if is_following(source) and status.accepted and status.accepted.revision == commit:
                    return
                cause = f"{ready.reason}: {ready.message}"
            await client.clock.sleep(_POLL_S)
        raise BlockedError(
            f"the controller has not accepted {commit[:12]} from the forge: {cause}",
            code=ErrorCode.BLOCKED,
            subject=f"GitSource/{metadata.namespace}/{metadata.name}",
            hint="correct what `gitops-ctl status` shows, and run this command again",
        )

    def _build_credentials(self) -> Iterator[JsonObject]:
        if not self.access.is_stored:
            token = _encode(self.access.token.encode())
            data = {"token": token, "username": _encode(TOKEN_USER.encode()), "password": token}
            yield self._build_object("Secret", self._name, data)
        if self.has_new_ca and self.access.ca:
            yield self._build_object("ConfigMap", self._name, {"ca.crt": self.access.ca.decode()})
        if self.proposer:
            data = {name: _encode(value) for name, value in self.proposer.data.items()}
            yield self._build_object("Secret", self.proposer.secret, data)

    def _build_object(self, kind: str, name: str, data: Mapping[str, str]) -> JsonObject:
        metadata = {"name": name, "namespace": self.source.metadata.namespace}
        return {"apiVersion": "v1", "kind": kind, "metadata": metadata, "data": data}

    def build_spec(self) -> JsonObject:
        """Return the merge patch of the GitSource's spec."""
        address = self.access.address
        reference = {"name": self._name}
        spec: dict[str, JsonValue] = {}
        if not self.access.is_stored:
            forge = {"provider": address.provider, "baseURL": address.base_url, "project": address.project}
            spec["forge"] = {**forge, "credentialsSecretRef": reference}
            spec |= {"url": self.url, "credentialsSecretRef": reference, "knownHostsConfigMapRef": None}
        if self.has_new_ca:
            spec["caConfigMapRef"] = reference
        elif self.access.ca is None:
            spec["caConfigMapRef"] = None
        if self.source.spec.url.startswith("file://"):
            spec["interval"] = _FORGE_INTERVAL  # a directory is polled far more often than a server should be
        if self.proposer and not self.source.spec.proposer:
            key = {"name": self.proposer.secret}
            spec["proposer"] = {"name": PROPOSER, "email": self.proposer.email, "signingKeySecretRef": key}
        elif self.proposer:
            spec["proposer"] = {"email": self.proposer.email}
        if self._turns_completion_on:
            spec["proposer"] = {**get_object(spec, "proposer"), "completePullRequests": True}
        return spec


def _encode(data: bytes) -> str:
    return b64encode(data).decode()


def build_read_rule(obj: JsonObject) -> JsonObject:
    """Return the RBAC rule for reading one Secret or ConfigMap."""
    resource = f"{get_str(obj, 'kind').lower()}s"
    name = get_str(obj, "metadata", "name")
    return {"apiGroups": [""], "resources": [resource], "resourceNames": [name], "verbs": ["get"]}
