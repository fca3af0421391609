"""Verifies that the admission policies are enforced before the manager writes anything.

Neither the server version nor a stored policy proves enforcement. The manager therefore sends dry-run writes that a
policy must deny even to the manager, and accepts only that rule's message as proof. The policies, their bindings and
the workers' ClusterRoles must also match this release. Without the policies, a worker or anyone who can write a Node
could forge the data that rollout decisions rely on.
"""

import asyncio
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from functools import cache
from typing import Final

import msgspec

from gitops_ctl.api.schemas.manifests import find_manifest
from gitops_ctl.core.canonical import digest_bytes
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, Forbidden, Refused
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_int, get_list, get_object, get_objects, get_str
from gitops_ctl.devices.model import names
from gitops_ctl.devices.nodes.deployments.plan import ROLE_PREFIX
from gitops_ctl.devices.nodes.deployments.rbac import WORKER_PERMISSIONS, check_role
from gitops_ctl.documents.loader import load
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.merge_patch import covers

_GROUP: Final = "/apis/admissionregistration.k8s.io/v1"
_POLICY: Final = "ValidatingAdmissionPolicy"
_PREFIXES: Final = ("config-", "device-", "rollout-")
_NAME: Final = "gitops-ctl-admission-probe"
_NAMESPACE_SCOPED: Final = frozenset({"gitops-ctl-device-accounts", "gitops-ctl-device-workloads"})
"""Policies for built-in kinds. They apply only in the namespaces configured for workers."""


@dataclass(frozen=True, slots=True)
class AdmissionProbe:
    """A write that a policy must deny.

    Attributes:
        path: the collection that it is sent to.
        expected_message: part of the denying rule's message. Any other denial proves nothing.
    """

    policy: str
    path: str
    manifest: JsonObject
    expected_message: str


def build_probes(namespace: str) -> Iterator[AdmissionProbe]:
    """Yield an invalid upgrade, Node and Lease, each of which an admission policy must refuse to create.

    `namespace` is the manager's.
    """
    yield AdmissionProbe(
        "gitops-ctl-rollout-leaves",
        f"/apis/{names.OPERATIONS_GROUP}/v1alpha1/namespaces/{namespace}/iosxesoftwareupgrades",
        {
            "apiVersion": f"{names.OPERATIONS_GROUP}/v1alpha1",
            "kind": names.UPGRADE_KIND,
            "metadata": {"name": _NAME, "namespace": namespace},
            "spec": {
                "deviceRef": {"name": _NAME},
                "imageSource": {"url": "https://images.example.net/none.bin", "sha256": "0" * 64},
                "targetVersion": "0.0",
            },
        },
        "the binding of a leaf lacks",
    )
    yield AdmissionProbe(
        "gitops-ctl-device-nodes",
        "/api/v1/nodes",
        {
            "apiVersion": "v1",
            "kind": "Node",
            "metadata": {
                "name": _NAME,
                "labels": {names.PROVIDER: names.PROVIDER_APPHOSTING},
                "annotations": {names.MANAGED: "true"},
            },
        },
        "the binding of a Node lacks",
    )
    yield AdmissionProbe(
        "gitops-ctl-device-leases",
        f"/apis/coordination.k8s.io/v1/namespaces/{namespace}/leases",
        {
            "apiVersion": "coordination.k8s.io/v1",
            "kind": "Lease",
            "metadata": {"name": _NAME, "namespace": namespace, "labels": {names.LEASE_DEVICE: _NAME}},
            "spec": {},
        },
        "says what it is for",
    )


async def verify_policies(client: KubeClient, namespace: str) -> str:
    """Verify that the admission policies are enforced, and that they and the workers' roles are this release's.

    Args:
        namespace: the manager's namespace, which holds the policies' parameter object.

    Returns:
        The account epoch, a hash. It changes whenever a policy that protects the workers' accounts, or its binding, was
        edited or recreated, because anyone might have obtained a token meanwhile.

    Raises:
        BlockedError: a policy is not enforced, or a policy or role differs from this release.
        TransientError: the API server could not be asked.
    """
    await verify_denials(client, build_probes(namespace))
    protecting: list[JsonValue] = []
    for name in WORKER_PERMISSIONS:
        role = await client.find(f"/apis/rbac.authorization.k8s.io/v1/clusterroles/{ROLE_PREFIX}{name}")
        if message := check_role(role, name):
            raise _unverified_error(f"{ROLE_PREFIX}{name}", message, kind="ClusterRole")
    for name, desired in (await asyncio.to_thread(load_shipped_policies)).items():
        policy = await client.find(f"{_GROUP}/validatingadmissionpolicies/{name}")
        binding = await client.find(f"{_GROUP}/validatingadmissionpolicybindings/{name}")
        if name in _NAMESPACE_SCOPED and policy is None and binding is None:
            continue  # no namespace is configured for workers, so none are created
        if message := check_policy(policy, desired) or check_binding(binding, desired, namespace=namespace):
            raise _unverified_error(name, message)
        if name in _NAMESPACE_SCOPED:
            protecting += [_get_version(obj or {}) for obj in (policy, binding)]
    return digest_bytes(msgspec.json.encode(protecting, order="sorted"))


def _get_version(obj: JsonObject) -> JsonValue:
    """Return an object's UID, generation and spec. Labels and annotations change with every chart upgrade."""
    return [get_str(obj, "metadata", "uid"), get_int(obj, "metadata", "generation"), get_object(obj, "spec")]


async def verify_denials(client: KubeClient, probes: Iterable[AdmissionProbe]) -> None:
    """Send each probe as a dry-run create, and require that its admission policy denies it.

    Raises:
        BlockedError: a probe was admitted, or denied by something other than its policy.
    """
    for probe in probes:
        response = await _send_probe(client, probe)
        if f"{_POLICY} '{probe.policy}" not in response or probe.expected_message not in response:
            kind = get_str(probe.manifest, "kind")
            raise _unverified_error(
                probe.policy,
                f"a {kind} that must be denied {f'got another response: {response}' if response else 'was admitted'}",
            )


async def _send_probe(client: KubeClient, probe: AdmissionProbe) -> str:
    """Create a probe's object as a dry run. Return the server's denial message, or "" if it would admit the write."""
    try:
        await client.create(probe.path, probe.manifest, dry_run=True)
    except (Forbidden, Refused) as error:
        return error.message
    except BlockedError as error:  # the namespace is missing, or the kind is not served
        raise _unverified_error(probe.policy, error.message) from error
    return ""


def check_policy(live: JsonObject | None, desired: JsonObject) -> str:
    """Return why a live admission policy cannot be trusted, or "".

    It may be missing, differ from `desired`, not be processed by the API server yet, or have type warnings.
    """
    if live is None:
        return "it does not exist"
    if not covers(get_object(live, "spec"), get_object(desired, "spec")):
        return "it differs from the one in this release"
    if get_int(live, "status", "observedGeneration") not in (0, get_int(live, "metadata", "generation")):
        return "the API server has not processed its current generation yet"
    warned = [get_str(item, "fieldRef") for item in get_objects(live, "status", "typeChecking", "expressionWarnings")]
    return f"the API server warns about {', '.join(warned)}" if warned else ""


def check_binding(live: JsonObject | None, desired: JsonObject, *, namespace: str) -> str:
    """Return why the binding `live` does not enforce the admission policy `desired` everywhere it should, or "".

    `namespace` is where the policy's parameter object must be.
    """
    name = get_str(desired, "metadata", "name")
    if live is None:
        return "it has no binding"
    spec = get_object(live, "spec")
    if get_str(spec, "policyName") != name or "Deny" not in get_list(spec, "validationActions"):
        return "its binding does not deny"
    if get_object(desired, "spec", "paramKind") and get_str(spec, "paramRef", "namespace") != namespace:
        return f"its parameter is not in namespace {namespace}"
    resources = get_object(spec, "matchResources")
    narrowed = [
        key
        for key in ("namespaceSelector", "objectSelector", "resourceRules", "excludeResourceRules")
        if resources.get(key) and not (key == "namespaceSelector" and name in _NAMESPACE_SCOPED)
    ]
    return f"its binding is narrowed by {', '.join(narrowed)}" if narrowed else ""


@cache
def load_shipped_policies() -> Mapping[str, JsonObject]:
    """Load this release's device and rollout policies from disk, keyed by name."""
    directory = find_manifest("policies")
    paths = [path for prefix in _PREFIXES for path in sorted(directory.glob(f"{prefix}*.yaml"))]
    documents = [document for path in paths for document in load(path.read_bytes(), file=path.name).documents]
    return {document.id.name: document.tree for document in documents}


def _unverified_error(name: str, message: str, *, kind: str = _POLICY) -> BlockedError:
    return BlockedError(message, code=ErrorCode.ADMISSION_UNPROVEN, subject=f"{kind}/{name}")
