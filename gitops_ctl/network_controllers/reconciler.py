"""Reconciles one NetworkController: its finalizers, its worker's objects and the manager's part of its status.

It never reads a Secret, contacts a controller or writes the status of a NetworkControllerConfig.
"""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from typing import Final

from gitops_ctl.api.cisco.network_controller import PROTECTION_FINALIZER, ConfigGrants, ControllerReason
from gitops_ctl.api.cisco.network_controller_config import CLEANUP_FINALIZER
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import BlockedError, Conflict, NotFound, Refused
from gitops_ctl.core.ids import NamespacedName, is_terminating
from gitops_ctl.core.json_value import JsonObject, get_list, get_object, get_str
from gitops_ctl.kube.resources import DEPLOYMENT, NETWORK_CONTROLLER, NETWORK_CONTROLLER_CONFIG, Resource
from gitops_ctl.kube.runtime.informer import Informer
from gitops_ctl.kube.runtime.status import replace_status
from gitops_ctl.network_controllers.authorization import ConfigGranter
from gitops_ctl.network_controllers.dependencies import NetworkDependencies
from gitops_ctl.network_controllers.model import ConfigState, ControllerIdentity, LiveObjects, WorkerAction
from gitops_ctl.network_controllers.names import FIELD_MANAGER
from gitops_ctl.network_controllers.plan.lifecycle import (
    WorkerAdmission,
    WorkerRefusal,
    decide_worker,
    find_equivalent_endpoints,
    needs_cleanup_finalizer,
    rank_claimants,
)
from gitops_ctl.network_controllers.plan.manifests import build_manifests, list_worker_objects
from gitops_ctl.network_controllers.plan.projection import MAX_PROJECTIONS
from gitops_ctl.network_controllers.plan.workers import WorkerPlan, plan_worker, plan_worker_removal
from gitops_ctl.network_controllers.status import build_status, describe_collision
from gitops_ctl.trust.attribution.declared import DeclarationReader

_WAITING_S: Final = 2.0
_BLOCKED_S: Final = 30.0


class NetworkReconciler:
    """Reconciles NetworkControllers, from cached controllers and configs and a fresh read of the worker's objects."""

    def __init__(
        self, deps: NetworkDependencies, controllers: Informer[JsonObject], configs: Informer[ConfigState]
    ) -> None:
        self._deps = deps
        self._controllers = controllers
        self._configs = configs
        self._granter = ConfigGranter(
            deps.client, DeclarationReader(deps.client, revisions=deps.revisions, read=deps.read)
        )
        self._are_crds_checked = False

    async def reconcile(self, key: NamespacedName) -> float | None:
        """Reconcile the NetworkController with this key. Return the seconds until the next reconcile, or None."""
        if not self._are_crds_checked:
            await self._deps.require_crds()
            self._are_crds_checked = True
        if not self._controllers.usable or not self._configs.usable:
            return _WAITING_S
        controller = self._controllers.cache.get(key)
        configs = [
            config
            for config_key, config in self._configs.cache.items()
            if (config_key.namespace, config.controller) == key
        ]
        if controller is None:
            await self._update_cleanup_finalizers(key.namespace, configs, None)
            return None
        if is_terminating(controller) and not configs:
            return await self._finalize(controller)
        if key.namespace not in self._deps.options.namespaces:
            await self._refuse_namespace(controller, configs)
            return None
        if not is_terminating(controller):
            controller = await self._set_protection(controller, is_needed=True)
        return await self._reconcile_worker(controller, configs)

    async def _finalize(self, controller: JsonObject) -> float | None:
        if (await self._remove_worker(controller)).is_waiting:
            return _WAITING_S
        with suppress(NotFound):
            await self._set_protection(controller, is_needed=False)
        return None

    async def _refuse_namespace(self, controller: JsonObject, configs: Sequence[ConfigState]) -> None:
        namespace = get_str(controller, "metadata", "namespace")
        message = (
            f"the manager runs no workers in namespace {namespace}; add it to the chart value "
            "networkControllers.namespaces, or start a local system with `up --controllers`"
        )
        refusal = WorkerRefusal(ControllerReason.NAMESPACE_NOT_ENABLED, message)
        await self._update_cleanup_finalizers(namespace, configs, refusal)
        await self._write_status(controller, refusal, WorkerPlan())

    async def _reconcile_worker(self, controller: JsonObject, configs: Sequence[ConfigState]) -> float | None:
        owner, *losers = rank_claimants(controller, self._list_controllers(controller))
        decision = decide_worker(controller, owner=owner, configs=configs, descriptors=self._deps.descriptors)
        grants = await self._granter.decide(controller, configs)
        namespace = get_str(controller, "metadata", "namespace")
        await self._update_cleanup_finalizers(
            namespace, [_drop_denied_cleanup(item, grants) for item in configs], decision
        )
        try:
            if isinstance(decision, WorkerRefusal):
                plan = await self._remove_worker(controller)
            else:
                plan = await self._run_worker(controller, decision, losers)
                self._emit_warnings(controller, decision, plan)
        except (BlockedError, Refused) as error:
            # A quota or an admission policy would otherwise leave the object without any explanation.
            if not isinstance(error, Conflict):
                message = f"cannot write the worker's objects: {error.message}"
                await self._write_status(
                    controller, WorkerRefusal(ControllerReason.WORKER_UNAVAILABLE, message), WorkerPlan(), grants
                )
            raise
        await self._write_status(controller, decision, plan, grants)
        if plan.is_waiting:
            return _WAITING_S
        # Foreign objects, Syncs and their inventories are not watched.
        is_loser = isinstance(decision, WorkerRefusal) and decision.reason is ControllerReason.DUPLICATE_ENDPOINT
        return _BLOCKED_S if is_loser or plan.collision is not None or (grants and grants.configs) else None

    def _list_controllers(self, controller: JsonObject) -> list[JsonObject]:
        """Return `controller` and all other cached ones. The cache may have dropped this one during a write."""
        key = NamespacedName.from_object(controller)
        return [controller, *(other for other_key, other in self._controllers.cache.items() if other_key != key)]

    async def _run_worker(
        self, controller: JsonObject, admission: WorkerAdmission, losers: Sequence[JsonObject]
    ) -> WorkerPlan:
        # The owner removes the other workers itself: safety must not depend on the order of reconciles.
        if any([(await self._remove_worker(loser)).is_waiting for loser in losers]):
            return WorkerPlan(is_waiting=True)
        identity = admission.worker.binding.controller
        manifests = build_manifests(admission.worker, self._deps.options)
        return await self._execute(identity, plan_worker(identity, manifests, await self._read_objects(identity)))

    async def _remove_worker(self, controller: JsonObject) -> WorkerPlan:
        identity = ControllerIdentity.from_object(controller)
        return await self._execute(identity, plan_worker_removal(identity, await self._read_objects(identity)))

    async def _read_objects(self, controller: ControllerIdentity) -> LiveObjects:
        client = self._deps.client
        return {
            target: obj
            for target in list_worker_objects(controller.name)
            if (obj := await client.find(target.resource.path(controller.namespace, target.name))) is not None
        }

    async def _execute(self, controller: ControllerIdentity, plan: WorkerPlan) -> WorkerPlan:
        for action in plan.actions:
            await self._write_object(controller.namespace, action)
        return plan

    async def _write_object(self, namespace: str, action: WorkerAction) -> None:
        """Create, replace or delete one Kubernetes object of a worker.

        The write fails if the object is not the one that the plan saw, so a foreign one is never adopted.
        """
        client = self._deps.client
        resource = action.target.resource
        path = resource.path(namespace, action.target.name)
        if action.verb == "create":
            await client.create(resource.path(namespace), action.body, manager=FIELD_MANAGER)
        elif action.verb == "replace":
            await client.replace(path, action.body, manager=FIELD_MANAGER)
        else:
            uid = get_str(action.body, "metadata", "uid")
            await client.delete(path, uid=uid, propagation="Foreground" if resource == DEPLOYMENT else None)

    async def _set_protection(self, controller: JsonObject, *, is_needed: bool) -> JsonObject:
        finalizers = tuple(map(str, get_list(controller, "metadata", "finalizers")))
        if (PROTECTION_FINALIZER in finalizers) == is_needed:
            return controller
        version = get_str(controller, "metadata", "resourceVersion")
        key = NamespacedName.from_object(controller)
        toggled = _toggle(finalizers, PROTECTION_FINALIZER)
        return await self._patch_finalizers(NETWORK_CONTROLLER, key, version, toggled)

    async def _update_cleanup_finalizers(
        self, namespace: str, configs: Sequence[ConfigState], decision: WorkerAdmission | WorkerRefusal | None
    ) -> None:
        for config in configs:
            key = NamespacedName(namespace, config.name)
            entry = self._configs.cache.get_entry(key)
            is_right = (CLEANUP_FINALIZER in config.finalizers) == needs_cleanup_finalizer(config, decision)
            if is_right or entry is None or replace(entry.value, wants_cleanup=config.wants_cleanup) != config:
                continue  # a changed config has enqueued this key again
            with suppress(NotFound):
                toggled = _toggle(config.finalizers, CLEANUP_FINALIZER)
                await self._patch_finalizers(NETWORK_CONTROLLER_CONFIG, key, entry.version, toggled)

    async def _patch_finalizers(
        self, resource: Resource, key: NamespacedName, version: str, finalizers: Sequence[str]
    ) -> JsonObject:
        patch: JsonObject = {"metadata": {"resourceVersion": version, "finalizers": list(finalizers)}}
        return await self._deps.client.patch_merge(resource.path(*key), patch, manager=FIELD_MANAGER)

    async def _write_status(
        self,
        controller: JsonObject,
        decision: WorkerAdmission | WorkerRefusal,
        plan: WorkerPlan,
        grants: ConfigGrants | None = None,
    ) -> None:
        """Update the manager's part of a NetworkController's status, if it has changed.

        The write requires the resourceVersion that was read, because the worker writes the same list of conditions.
        """
        client = self._deps.client
        status = build_status(controller, decision, plan, now=client.clock.wall(), grants=grants)
        if status != get_object(controller, "status"):
            await replace_status(client, NETWORK_CONTROLLER, controller, status, manager=FIELD_MANAGER)

    def _emit_warnings(self, controller: JsonObject, admission: WorkerAdmission, plan: WorkerPlan) -> None:
        emit = self._deps.emit
        namespace = get_str(controller, "metadata", "namespace")
        if plan.collision is not None:
            emit(controller, "Warning", ControllerReason.WORKER_OBJECT_COLLISION, describe_collision(plan))
        if others := find_equivalent_endpoints(controller, self._list_controllers(controller)):
            # Readers of this Event may have no access to other namespaces.
            shown = sorted({key.name if key.namespace == namespace else "one in another namespace" for key in others})
            note = f"other NetworkControllers seem to have the same endpoint and are not fenced: {format_list(shown)}"
            emit(controller, "Warning", "EndpointMayCollide", note)
        for name, count in admission.projections.skipped.items():
            if (entry := self._configs.cache.get_entry(NamespacedName(namespace, name))) is not None:
                gvk = NETWORK_CONTROLLER_CONFIG.gvk
                metadata = {"namespace": namespace, "name": name, "uid": entry.uid}
                note = (
                    f"{count} of secretRefs are not mounted: the NetworkController does not list the alias, or its "
                    f"configs have more than {MAX_PROJECTIONS} references"
                )
                config: JsonObject = {"apiVersion": gvk.api_version, "kind": gvk.kind, "metadata": metadata}
                emit(config, "Warning", "IntentSecretProjectionSkipped", note)


def _drop_denied_cleanup(config: ConfigState, grants: ConfigGrants | None) -> ConfigState:
    """Return the config without `wants_cleanup` if it is being deleted and its grant is denied.

    A deletion that Git does not declare removes nothing from the controller, so the object need not wait.
    """
    grant = grants.find(config.name) if grants is not None and config.is_deleting else None
    return replace(config, wants_cleanup=False) if grant is not None and grant.state == "Denied" else config


def _toggle(finalizers: Sequence[str], name: str) -> list[str]:
    return [other for other in finalizers if other != name] if name in finalizers else [*finalizers, name]
