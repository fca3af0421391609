"""Binds the fleet policy to its ledger, once.

The ledger is initialized first, with its own UID in it, and then the policy is annotated. A crash in between leaves an
empty, unbound ledger that the next reconcile binds. After that, a replaced or emptied ledger is an identity error that
only an administrator may clear, because an empty ledger would forget existing reservations.
"""

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.core.name_formats import is_subdomain
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.ledger.codec import Ledger, decode_ledger, encode_ledger
from gitops_ctl.devices.model.policy.evaluate import FleetPolicy, parse_policy
from gitops_ctl.devices.model.policy.local_default import is_default_policy
from gitops_ctl.devices.upgrades.ledger.store import FIELD_MANAGER, LedgerIdentity, LedgerRef
from gitops_ctl.devices.upgrades.plan.snapshot import PolicyRecord
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import CONFIG_MAP
from gitops_ctl.kube.retry import retry_on_conflict, with_preconditions

TRUE: Final = "true"


@dataclass(frozen=True, slots=True)
class BoundPolicy:
    """A policy and its ledger."""

    record: PolicyRecord
    ledger: LedgerRef


def parse_policy_record(obj: JsonObject) -> PolicyRecord:
    """Parse a fleet policy ConfigMap into the policy, the ConfigMap's identity and the UID of its ledger.

    Raises:
        Refused: it is not marked as a policy, its annotations contradict the policy, or the policy is invalid.
    """
    subject = f"ConfigMap {get_str(obj, 'metadata', 'namespace')}/{get_str(obj, 'metadata', 'name')}"
    annotations = get_object(obj, "metadata", "annotations")
    policy = parse_policy(get_str(get_object(obj, "data"), names.POLICY_KEY))
    problem = next(_check_metadata(obj, policy), "")
    if problem:
        raise Refused(problem, code=ErrorCode.FLEET_POLICY_INVALID, subject=subject)
    return PolicyRecord(
        policy=policy,
        name=get_str(obj, "metadata", "name"),
        namespace=get_str(obj, "metadata", "namespace"),
        uid=get_str(obj, "metadata", "uid"),
        resource_version=get_str(obj, "metadata", "resourceVersion"),
        ledger_uid=get_str(annotations, names.LEDGER_UID),
        is_default=is_default_policy(obj),
    )


def _check_metadata(obj: JsonObject, policy: FleetPolicy) -> Iterator[str]:
    annotations = get_object(obj, "metadata", "annotations")
    desired = {
        names.MANAGED_POLICY: TRUE,
        names.APP_HOSTING_ACCOUNT: policy.app_hosting_account,
        names.NETWORK_MANAGEMENT_ACCOUNT: policy.network_management_account,
        names.CONFIG_LEASE_NAMESPACE: policy.config_lease_namespace,
    }
    for key, value in desired.items():
        if annotations.get(key) != value:
            yield f"annotation {key} is {annotations.get(key)!r}, but the policy requires {value!r}"
    if not is_subdomain(get_str(annotations, names.ADMISSION_POLICY_PREFIX)):
        yield f"annotation {names.ADMISSION_POLICY_PREFIX} must be a DNS subdomain, such as gitops-ctl"
    if get_str(obj, "metadata", "labels", names.COMPONENT) != names.COMPONENT_POLICY:
        yield f"label {names.COMPONENT} must be {names.COMPONENT_POLICY}: without it admission does not protect the policy"


async def bind_policy(client: KubeClient, *, namespace: str, name: str) -> BoundPolicy:
    """Return the policy and its ledger, initializing and binding the ledger if needed. Retries conflicts.

    Raises:
        Refused: the policy is invalid.
        LedgerIdentity: the ledger is not the bound one.
        NotFound: one of the two ConfigMaps does not exist.
    """

    async def attempt() -> BoundPolicy:
        obj = await client.get(CONFIG_MAP.path(namespace, name))
        record = parse_policy_record(obj)
        ref = await _ensure_ledger(client, record)
        if not record.ledger_uid:
            change: JsonObject = {"metadata": {"annotations": {names.LEDGER_UID: ref.uid}}}
            obj = await client.patch_merge(
                CONFIG_MAP.path(namespace, name), with_preconditions(obj, change), manager=FIELD_MANAGER
            )
        return BoundPolicy(parse_policy_record(obj), ref)

    return await retry_on_conflict(client, attempt)


async def _ensure_ledger(client: KubeClient, policy: PolicyRecord) -> LedgerRef:
    path = CONFIG_MAP.path(policy.namespace, policy.policy.ledger_name)
    subject = f"ConfigMap {policy.namespace}/{policy.policy.ledger_name}"
    obj = await client.get(path)
    ref = LedgerRef(policy.namespace, policy.policy.ledger_name, get_str(obj, "metadata", "uid"))
    if not ref.uid or not get_str(obj, "metadata", "resourceVersion"):
        raise LedgerIdentity("has no UID or no resourceVersion", subject=subject)
    if get_str(obj, "metadata", "annotations", names.MANAGED_LEDGER) != TRUE:
        raise LedgerIdentity(f"has no annotation {names.MANAGED_LEDGER}: {TRUE}", subject=subject)
    if policy.ledger_uid and policy.ledger_uid != ref.uid:
        raise LedgerIdentity(f"has UID {ref.uid}, but the policy is bound to {policy.ledger_uid}", subject=subject)
    text = get_str(get_object(obj, "data"), names.LEDGER_KEY)
    if text.strip():
        decode_ledger(text, ref.uid)
    elif policy.ledger_uid:
        raise LedgerIdentity("is empty although the policy is bound to it", subject=subject)
    else:
        empty = encode_ledger(Ledger(uid=ref.uid))
        await client.patch_merge(
            path, with_preconditions(obj, {"data": {names.LEDGER_KEY: empty}}), manager=FIELD_MANAGER
        )
    return ref
