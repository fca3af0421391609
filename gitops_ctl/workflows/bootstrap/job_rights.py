"""The rights that an import gives a Sync for its whole job, beyond the objects that it has seen.

They let the Sync pass on what Git says. Who may commit it is still decided by the trust policy.
"""

from collections.abc import Iterator
from typing import Final, NamedTuple

from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.kube import resources
from gitops_ctl.kube.resources import Resource
from gitops_ctl.workflows.bootstrap.rbac import Resources, ServiceAccountRef, build_grant, build_kind_rules


class JobKinds(NamedTuple):
    """The custom kinds that people write for one job. `name` ends the names of its roles."""

    name: str
    kinds: tuple[Resource, ...]


DEVICE_JOB: Final = JobKinds(
    "devices", (resources.DEVICE, resources.IOSXE_TELEMETRY, *resources.DEVICE_CONFIGS.values())
)
CONTROLLER_JOB: Final = JobKinds("controllers", (resources.NETWORK_CONTROLLER, resources.NETWORK_CONTROLLER_CONFIG))
TALOS_JOB: Final = JobKinds("talos", (resources.TALOS_CLUSTER, resources.TALOS_MACHINE, resources.TALOS_CONFIG_PATCH))
TOPOLOGY_JOB: Final = JobKinds(
    "topology", (resources.TOPOLOGY_SOURCE, resources.CLUSTER_QUEUE, resources.LOCAL_QUEUE, resources.MODEL_DEPLOYMENT)
)


def build_job_rights(
    account: ServiceAccountRef, job: JobKinds, objects: Resources, *, manager_namespace: str
) -> Iterator[JsonObject]:
    """Yield the roles and bindings for a job's kinds under any name, and for Services, in the job's namespaces.

    Those are the account's own, and those in which `objects` has one of the job's kinds.

    The roles are separate from those of `gitops-ctl rights`, which revokes what Git does not use at the moment. In the
    manager's namespace, each object needs a right of its own.
    """
    name = f"{account.role}:{job.name}"
    own = {kind.gvk.group_kind for kind in job.kinds}
    namespaces = {account.namespace, *(item.namespace for item in objects if item.group_kind in own)}
    namespaced = [resources.SERVICE, *(kind for kind in job.kinds if kind.namespaced)]
    for namespace in sorted(namespaces - {"", manager_namespace}):
        yield from build_grant(name, build_kind_rules(namespaced), to=account, namespace=namespace)
    if cluster_scoped := [kind for kind in job.kinds if not kind.namespaced]:
        yield from build_grant(name, build_kind_rules(cluster_scoped), to=account)
