"""Install gitops-ctl into a local system and run its manager as a local process.

The manager has the identity and permissions that the chart gives it, never an administrator's, so what works here also
works in a cluster. If it exits, it is restarted as a kubelet would do; the control plane keeps running.
"""

from dataclasses import replace
from pathlib import Path
from typing import Final

from gitops_ctl.api.names import GROUP, MANAGER_ACCOUNT, PRODUCT_MANAGER, SYSTEM_NAMESPACE
from gitops_ctl.core.canonical import digest
from gitops_ctl.core.clock import Clock
from gitops_ctl.core.ids import GroupVersionKind
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_object, get_objects, get_str
from gitops_ctl.core.sandbox.interpreter import build_python_argv
from gitops_ctl.core.system.process import SOLE_IDENTITY_VARIABLE
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.discovery import RestMapper
from gitops_ctl.kube.merge_patch import covers
from gitops_ctl.server.cluster.control_plane import issue_kubeconfig
from gitops_ctl.server.processes import (
    HEALTH_PROBE,
    PYTHON_MALLOC_ENVIRONMENT,
    ProcessSpec,
)
from gitops_ctl.server.state import SystemDirectory
from gitops_ctl.workflows.bootstrap.crd_plan import CrdPlan
from gitops_ctl.workflows.bootstrap.manifests import force_apply, load_product_objects, wait_until_established

_COMPILED_KINDS: Final = ("CustomResourceDefinition", "ValidatingAdmissionPolicy")
_SOLE_LEASE_S: Final = 40
"""`restore` and `backup --move` wait this long for the manager to stop."""
_DIGEST: Final = f"{GROUP}/manifest-digest"


async def install_product(client: KubeClient, crds: CrdPlan | None = None) -> None:
    """Apply gitops-ctl's manifests to a local system, and wait until its CRDs are established.

    The Deployment is left out, since the manager runs as a local process. A user's cluster needs `crds`.

    Raises:
        GitopsError: the server rejects an object.
    """
    mapper = RestMapper(client)
    objects = load_product_objects()
    for obj in crds.select_objects(objects) if crds else objects:
        if get_str(obj, "kind") != "Deployment":
            await install_object(client, mapper, obj)
    await wait_until_established(client, mapper)


async def install_object(client: KubeClient, mapper: RestMapper, obj: JsonObject) -> None:
    """Apply one manifest, unless it is a CRD or an admission policy that is installed unchanged.

    Each start applies all manifests, which upgrades and repairs them. For these two kinds the API server compiles every
    rule again even if nothing changes, and that was half of the CPU time of a start.
    """
    if get_str(obj, "kind") in _COMPILED_KINDS:
        # Without the digest, a field that a later release drops would stay.
        annotations = {**get_object(obj, "metadata", "annotations"), _DIGEST: digest(obj)}
        obj = {**obj, "metadata": {**get_object(obj, "metadata"), "annotations": annotations}}
        resource = await mapper.get_resource(GroupVersionKind.from_object(obj))
        live = await client.find(resource.path(name=get_str(obj, "metadata", "name"))) or EMPTY
        # `covers` overlooks what was added to the object, but whoever added it is a field manager.
        entries = get_objects(live, "metadata", "managedFields")
        writers = {get_str(entry, "manager") for entry in entries if not get_str(entry, "subresource")}
        if writers == {PRODUCT_MANAGER} and covers(live, obj):
            return
    await force_apply(client, mapper, obj=obj, manager=PRODUCT_MANAGER)


def build_manager_process(directory: SystemDirectory, *, url: str, clock: Clock) -> ProcessSpec:
    """Issue a kubeconfig as the manager's ServiceAccount for the API server at `url`, and return its process spec."""
    account = f"system:serviceaccount:{SYSTEM_NAMESPACE}:{MANAGER_ACCOUNT}"
    groups = ("system:serviceaccounts", f"system:serviceaccounts:{SYSTEM_NAMESPACE}", "system:authenticated")
    kubeconfig = issue_kubeconfig(directory, "manager", server=url, user=account, groups=groups, clock=clock)
    return build_manager_spec(directory, kubeconfig)


def make_sole_manager(spec: ProcessSpec) -> ProcessSpec:
    """Return the spec for a control plane that has no other manager, and shares the machine with this one.

    A busy machine delays the renewal of the Lease, and a restart would only add load. So the Lease lasts longer. The
    next run has the same identity, and need not wait for its end.
    """
    # A renewal keeps the stored duration, so another duration needs another identity.
    environment = {**spec.environment, SOLE_IDENTITY_VARIABLE: f"local-manager/{_SOLE_LEASE_S}s"}
    return replace(spec, argv=(*spec.argv, f"--lease-duration={_SOLE_LEASE_S}"), environment=environment)


def build_manager_spec(directory: SystemDirectory, kubeconfig: Path) -> ProcessSpec:
    """Return the spec of a local manager process that uses `kubeconfig`. It accepts file:// URLs, as all is local."""
    options = (
        f"--kubeconfig={kubeconfig}",
        f"--cache-dir={directory.path / 'cache'}",
        "--allow-file-urls",
        "--metrics-address=127.0.0.1:0",
        *([f"--notifications-file={directory.endpoints}"] if directory.endpoints.exists() else []),
    )
    argv = build_python_argv("gitops_ctl", "manager", *options)
    return ProcessSpec(
        "manager", argv, directory.logs / "manager.log", PYTHON_MALLOC_ENVIRONMENT, grace_s=20.0, probe=HEALTH_PROBE
    )
