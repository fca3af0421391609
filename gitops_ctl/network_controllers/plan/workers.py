"""Plan the writes that create, repair or remove a worker's objects. An object of another owner is never written."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Final

from gitops_ctl.core.ids import is_terminating
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_int, get_object, get_objects, get_str
from gitops_ctl.kube.merge_patch import apply_merge_patch, covers
from gitops_ctl.kube.resources import CONFIG_MAP, DEPLOYMENT, ROLE_BINDING
from gitops_ctl.network_controllers.model import ControllerIdentity, LiveObjects, WorkerAction, WorkerObject
from gitops_ctl.network_controllers.names import (
    ANNOTATION_CONTROLLER_NAME,
    ANNOTATION_CONTROLLER_UID,
    ANNOTATION_POD_SETTINGS,
)
from gitops_ctl.network_controllers.plan.manifests import list_worker_objects

_IMMUTABLE_FIELDS: Final = {
    CONFIG_MAP: (("data",), ("binaryData",), ("immutable",)),
    ROLE_BINDING: (("roleRef",),),
    DEPLOYMENT: (("spec", "selector"),),
}


@dataclass(frozen=True, slots=True)
class WorkerPlan:
    """The next writes for one worker.

    Attributes:
        is_waiting: an object must go away first; plan again afterwards.
        collision: a foreign object that has a needed name.
        ready_replicas: the ready Pods of the desired template.
    """

    actions: tuple[WorkerAction, ...] = ()
    is_waiting: bool = False
    collision: WorkerObject | None = None
    ready_replicas: int = 0


def is_owned(obj: JsonObject, controller: ControllerIdentity) -> bool:
    """Return True if the object's annotations have the name and the UID of this NetworkController."""
    marks = get_object(obj, "metadata", "annotations")
    return (marks.get(ANNOTATION_CONTROLLER_NAME), marks.get(ANNOTATION_CONTROLLER_UID)) == (
        controller.name,
        controller.uid,
    )


def plan_worker_removal(controller: ControllerIdentity, live: LiveObjects) -> WorkerPlan:
    """Plan the deletion of the worker objects that the NetworkController owns.

    The others are deleted only once the Deployment is gone, whose Pods hold the credentials. The plan has `is_waiting`
    for as long as any owned object exists.
    """
    targets = reversed(list_worker_objects(controller.name))
    owned = [target for target in targets if is_owned(live.get(target, EMPTY), controller)]
    stage = owned[:1] if owned and owned[0].resource == DEPLOYMENT else owned
    actions = (WorkerAction("delete", target, live[target]) for target in stage if not is_terminating(live[target]))
    return WorkerPlan(tuple(actions), is_waiting=bool(owned))


def plan_worker(
    controller: ControllerIdentity, desired: Mapping[WorkerObject, JsonObject], live: LiveObjects
) -> WorkerPlan:
    """Plan the writes that make a worker's live objects match the `desired` manifests.

    Planning stops, with `is_waiting`, at an object that has to be recreated. If a foreign object has a needed name, the
    plan reports the collision and writes nothing, except that a paused worker is removed.
    """
    targets = list_worker_objects(controller.name)
    foreign = [target for target in targets if target in live and not is_owned(live[target], controller)]
    if collision := next((target for target in foreign if target in desired), None):
        # A pause must stop the worker whatever else is wrong.
        is_paused = get_int(desired[targets[-1]], "spec", "replicas") == 0
        return WorkerPlan(plan_worker_removal(controller, live).actions if is_paused else (), collision=collision)
    actions: list[WorkerAction] = []
    for target in targets:
        action = None if target in foreign else _plan_object(target, desired.get(target), live.get(target))
        actions += [action] if action else []
        if target in desired and (is_terminating(live.get(target, EMPTY)) or (action and action.verb == "delete")):
            return WorkerPlan(tuple(actions), is_waiting=True)
    is_rolled = any(action.target.resource == DEPLOYMENT for action in actions)
    return WorkerPlan(tuple(actions), ready_replicas=0 if is_rolled else _count_ready_replicas(live[targets[-1]]))


def _plan_object(target: WorkerObject, manifest: JsonObject | None, live: JsonObject | None) -> WorkerAction | None:
    if live is None:
        return None if manifest is None else WorkerAction("create", target, manifest)
    if is_terminating(live):
        return None
    if manifest is None or any(
        get_object(live, *path[:-1]).get(path[-1]) != get_object(manifest, *path[:-1]).get(path[-1])
        for path in _IMMUTABLE_FIELDS.get(target.resource, ())
    ):
        return WorkerAction("delete", target, live)
    stored = get_object(live, "metadata")
    if _is_current(live, manifest) and not stored.get("ownerReferences"):
        return None
    marks = {
        name: {**get_object(stored, name), **get_object(manifest, "metadata", name)}
        for name in ("labels", "annotations")
    }
    return WorkerAction("replace", target, {**live, **manifest, "metadata": {**stored, **marks, "ownerReferences": []}})


def _is_current(live: JsonObject, manifest: JsonObject) -> bool:
    """Return True if an object has what its manifest says.

    The administrator's settings of a Pod are compared by their digest. That also notices a removed one, and the server
    rewrites some, such as a `cpu` of 0.5.
    """
    found, wanted = (
        get_str(obj, "spec", "template", "metadata", "annotations", ANNOTATION_POD_SETTINGS) for obj in (live, manifest)
    )
    if found != wanted:
        return False
    if wanted:
        containers = get_objects(manifest, "spec", "template", "spec", "containers")
        pod: JsonObject = {
            "tolerations": None,
            "containers": [apply_merge_patch(container, {"resources": None}) for container in containers],
        }
        manifest = apply_merge_patch(manifest, {"spec": {"template": {"spec": pod}}})
    return covers(live, manifest)


def _count_ready_replicas(deployment: JsonObject) -> int:
    status = get_object(deployment, "status")
    is_current = get_int(status, "observedGeneration") >= get_int(deployment, "metadata", "generation")
    return get_int(status, "readyReplicas") if is_current and get_int(status, "updatedReplicas") else 0
