"""Build the objects of a controller's worker. Secrets appear only as references, which the kubelet resolves."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import groupby
from typing import Final

import msgspec

from gitops_ctl.api.cisco.network_controller import NetworkControllerSpec
from gitops_ctl.api.names import RBAC_GROUP
from gitops_ctl.core.canonical import digest
from gitops_ctl.core.json_value import JsonObject, JsonValue
from gitops_ctl.kube.merge_patch import apply_merge_patch
from gitops_ctl.kube.resources import CONFIG_MAP, DEPLOYMENT, ROLE_BINDING, SERVICE_ACCOUNT
from gitops_ctl.kube.worker_pod import ADDRESS_ARGS, GRACE_PERIOD_S, WorkerPodSettings, build_probes
from gitops_ctl.network_controllers import names
from gitops_ctl.network_controllers.model import ControllerIdentity, WorkerBinding, WorkerObject, render_bootstrap
from gitops_ctl.network_controllers.options import NetworkOptions
from gitops_ctl.network_controllers.plan.projection import SecretProjection
from gitops_ctl.network_controllers.roles import MUTATION_ROLE

_SECRET_MODE: Final = 0o440
_RESOURCES: Final[JsonObject] = {"requests": {"cpu": "50m", "memory": "128Mi"}, "limits": {"memory": "512Mi"}}
_CONFINED: Final[JsonObject] = {
    "allowPrivilegeEscalation": False,
    "readOnlyRootFilesystem": True,
    "capabilities": {"drop": ["ALL"]},
}


@dataclass(frozen=True, slots=True, kw_only=True)
class DesiredWorker:
    """The inputs from which the Kubernetes objects of a NetworkController's worker are built.

    Attributes:
        role: the ClusterRole of its first RoleBinding.
        may_mutate: it also gets the mutation role, which it needs to write to the controller.
    """

    binding: WorkerBinding
    spec: NetworkControllerSpec
    role: str
    may_mutate: bool
    projections: Sequence[SecretProjection]


def list_worker_objects(controller_name: str) -> tuple[WorkerObject, ...]:
    """Return the type and name of every Kubernetes object that a worker can have, in the order of creation.

    The Deployment is last.
    """
    name = names.build_worker_name(controller_name)
    return (
        WorkerObject(CONFIG_MAP, name),
        WorkerObject(SERVICE_ACCOUNT, name),
        WorkerObject(ROLE_BINDING, name),
        WorkerObject(ROLE_BINDING, f"{name}-mutation"),
        WorkerObject(DEPLOYMENT, name),
    )


def build_manifests(worker: DesiredWorker, options: NetworkOptions) -> dict[WorkerObject, JsonObject]:
    """Return the manifests of a worker's ConfigMap, ServiceAccount, RoleBindings and Deployment.

    The RoleBinding for the mutation role is included only if `worker.may_mutate`.
    """
    controller = worker.binding.controller
    bootstrap, account, binding, mutation, deployment = list_worker_objects(controller.name)
    bodies: dict[WorkerObject, JsonObject] = {
        bootstrap: {"immutable": True, "data": {names.BOOTSTRAP_FILE: render_bootstrap(controller)}},
        account: {"automountServiceAccountToken": True},
        binding: _build_role_binding(controller, worker.role),
        deployment: {"spec": _build_deployment_spec(worker, options)},
    }
    if worker.may_mutate:
        bodies[mutation] = _build_role_binding(controller, MUTATION_ROLE)
    return {target: {**_build_header(target, controller), **body} for target, body in bodies.items()}


def _build_header(target: WorkerObject, controller: ControllerIdentity) -> JsonObject:
    gvk = target.resource.gvk
    metadata = {"name": target.name, "namespace": controller.namespace, **_build_marks(controller)}
    return {"apiVersion": gvk.api_version, "kind": gvk.kind, "metadata": metadata}


def _build_marks(controller: ControllerIdentity) -> JsonObject:
    return {
        "labels": {**names.WORKER_LABELS, "app.kubernetes.io/instance": names.build_worker_name(controller.name)},
        "annotations": {
            names.ANNOTATION_CONTROLLER_NAME: controller.name,
            names.ANNOTATION_CONTROLLER_UID: controller.uid,
        },
    }


def _build_role_binding(controller: ControllerIdentity, role: str) -> JsonObject:
    account = names.build_worker_name(controller.name)
    return {
        "roleRef": {"apiGroup": RBAC_GROUP, "kind": "ClusterRole", "name": role},
        "subjects": [{"kind": "ServiceAccount", "name": account, "namespace": controller.namespace}],
    }


def _build_deployment_spec(worker: DesiredWorker, options: NetworkOptions) -> JsonObject:
    controller = worker.binding.controller
    marks = _build_marks(controller)
    volumes = list(_list_volumes(worker))
    mounts: list[JsonValue] = [{"name": name, "mountPath": path, "readOnly": True} for name, path, _ in volumes]
    mounts.append({"name": "tmp", "mountPath": "/tmp"})  # noqa: S108  the container's own
    group = {"fsGroup": options.worker_fs_group} if options.worker_fs_group else {}
    pull_secrets: list[JsonValue] = [{"name": name} for name in options.worker_pull_secrets]
    pod: JsonObject = {
        "serviceAccountName": names.build_worker_name(controller.name),
        "enableServiceLinks": False,
        "terminationGracePeriodSeconds": GRACE_PERIOD_S,
        "securityContext": {"runAsNonRoot": True, **group, "seccompProfile": {"type": "RuntimeDefault"}},
        **({"imagePullSecrets": pull_secrets} if pull_secrets else {}),
        "containers": [{**_build_container(worker.binding, options.worker_image), "volumeMounts": mounts}],
        "volumes": [*({"name": name, **source} for name, _, source in volumes), {"name": "tmp", "emptyDir": {}}],
    }
    return {
        "replicas": 0 if worker.spec.paused else 1,
        "strategy": {"type": "Recreate"},  # two workers of one endpoint must never overlap
        "selector": {"matchLabels": marks["labels"]},
        "template": _apply_settings({"metadata": marks, "spec": pod}, options.worker_pod),
    }


def _apply_settings(template: JsonObject, settings: WorkerPodSettings) -> JsonObject:
    """Return the Pod template with the administrator's settings and their digest, if there are any."""
    if settings == WorkerPodSettings():
        return template
    annotations = {names.ANNOTATION_POD_SETTINGS: digest(msgspec.to_builtins(settings))}
    return apply_merge_patch(settings.apply(template), {"metadata": {"annotations": annotations}})


def _build_container(binding: WorkerBinding, image: str) -> JsonObject:
    controller = binding.controller
    return {
        "name": "controller-worker",
        "image": image,
        "args": [
            "worker",
            "controller",
            f"--controller-namespace={controller.namespace}",
            f"--controller-name={controller.name}",
            f"--controller-uid={controller.uid}",
            f"--controller-type={controller.type}",
            f"--controller-generation={binding.generation}",
            f"--controller-descriptor-digest={binding.descriptor_digest}",
            *ADDRESS_ARGS,
        ],
        **build_probes(),
        "resources": _RESOURCES,
        "securityContext": _CONFINED,
    }


def _list_volumes(worker: DesiredWorker) -> Iterator[tuple[str, str, JsonObject]]:
    """Yield the name, mount path and source of each volume.

    No volume uses `subPath`, so the kubelet updates them in place. The user's Secrets and CA are optional, so that the
    worker starts and reports a missing one in status.
    """
    name = names.build_worker_name(worker.binding.controller.name)
    spec = worker.spec
    yield "bootstrap", names.BOOTSTRAP_DIR, {"configMap": {"name": name}}
    secret: JsonObject = {"secretName": spec.credential_secret_ref.name, "defaultMode": _SECRET_MODE, "optional": True}
    yield "credentials", names.CREDENTIALS_DIR, {"secret": secret}
    if spec.ca_ref is not None:
        items = [{"key": spec.ca_ref.key, "path": names.CA_FILE}]
        yield "ca", names.CA_DIR, {"configMap": {"name": spec.ca_ref.name, "items": items, "optional": True}}
    if worker.projections:
        by_secret = groupby(sorted(worker.projections, key=lambda item: item.secret), key=lambda item: item.secret)
        sources: list[JsonValue] = [
            {"secret": {"name": key, "items": [{"key": i.key, "path": i.path} for i in group], "optional": True}}
            for key, group in by_secret
        ]
        yield "intent", names.INTENT_DIR, {"projected": {"defaultMode": _SECRET_MODE, "sources": sources}}
