"""Decide which NetworkControllerConfigs may write to their controller, by comparing them with Git (ADR 47)."""

import asyncio
from collections.abc import Sequence
from typing import Final

from gitops_ctl.api.base import digest_spec, parse
from gitops_ctl.api.cisco.network_controller import ConfigGrant, ConfigGrants, NetworkControllerSpec
from gitops_ctl.api.cisco.network_controller_config import NetworkControllerConfigSpec
from gitops_ctl.api.write_holds import get_owning_sync
from gitops_ctl.core.canonical import digest
from gitops_ctl.core.conditions import truncate
from gitops_ctl.core.ids import NamespacedName, ObjectId
from gitops_ctl.core.json_value import JsonObject, get_int, get_object, get_str
from gitops_ctl.core.worker_release import describe_other_release
from gitops_ctl.documents.loader import Document
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import CONFIG_MAP, NETWORK_CONTROLLER_CONFIG
from gitops_ctl.kube.write_holds import fetch_hold
from gitops_ctl.network_controllers.model import ConfigState
from gitops_ctl.trust.attribution.declared import (
    DeclarationReader,
    GitDeclaration,
    OwnedObject,
    SyncOwner,
    check_spec,
    parse_owner,
)

_MESSAGE_LIMIT: Final = 1000
_ONLY_GIT: Final = "only a signed commit can change the controller"


def is_under_git(controller: JsonObject, configs: Sequence[ConfigState]) -> bool:
    """Return True if a Sync owns the controller, or one of its configs in apply mode."""
    return parse_owner(controller) is not None or any(config.applies and config.owner for config in configs)


class ConfigGranter:
    """Decides which configs of a NetworkController may write to it, for `status.grants`."""

    def __init__(self, client: KubeClient, reader: DeclarationReader) -> None:
        self._client = client
        self._reader = reader

    async def decide(self, controller: JsonObject, configs: Sequence[ConfigState]) -> ConfigGrants | None:
        """Return a grant for each config in apply mode, which says whether it may write to the controller.

        Return the stored grants while the Git source has not been read yet. Return None if a Sync owns neither the
        controller nor one of those configs.

        Raises:
            TransientError, BlockedError: a Sync or a ConfigMap cannot be read.
        """
        if not is_under_git(controller, configs):
            return None
        stored = get_object(controller, "status", "grants")
        before = parse(ConfigGrants, stored) if stored else ConfigGrants(generation=0)
        generation = get_int(controller, "metadata", "generation")
        namespace = get_str(controller, "metadata", "namespace")
        applied = {
            ObjectId(*NETWORK_CONTROLLER_CONFIG.gvk.group_kind, namespace, config.name): config
            for config in sorted(configs, key=lambda config: config.name)
            if config.applies
        }
        own = ObjectId.from_object(controller)
        marked = {own: OwnedObject(get_str(controller, "metadata", "uid"), parse_owner(controller))}
        declared = (
            await self._reader.read_all(
                marked
                | {
                    name: OwnedObject(item.uid, SyncOwner(*item.owner) if item.owner else None)
                    for name, item in applied.items()
                }
            )
            if applied
            else {}
        )
        if not all(item.is_known for item in declared.values()):
            return before  # as after a restart, until the source has been read
        obstacle = _compare_controller(controller, declared[own]) if applied else ""
        grants = []
        for name, config in applied.items():
            grant = await self._compare(name, config, declared[name], before.find(config.name))
            if grant.state == "Granted" and (cause := obstacle or await self._describe_hold(controller, config)):
                grant = _withhold(grant, cause)
            is_new = grant.state == "Granted" and grant != before.find(config.name)
            if is_new and (cause := _describe_worker_release(controller)):
                grant = _withhold(grant, cause)
            grants.append(grant)
        return ConfigGrants(generation=generation, configs=tuple(grants))

    async def _describe_hold(self, controller: JsonObject, config: ConfigState) -> str:
        """Say which pause or suspended Sync holds the writes of a config; "" if none does."""
        owner = SyncOwner(*config.owner) if config.owner else None
        sync = NamespacedName(owner.namespace, owner.sync) if owner else None
        hold = await fetch_hold(self._client, NamespacedName.from_object(controller), sync, get_owning_sync(controller))
        return hold.message if hold else ""

    async def _compare(
        self, name: ObjectId, config: ConfigState, declared: GitDeclaration, before: ConfigGrant | None
    ) -> ConfigGrant:
        last = before or ConfigGrant(name=config.name, state="Denied")
        document = declared.document
        if declared.is_in_doubt:
            return _withhold(last, declared.message)
        if config.is_deleting and document is None and last.spec_digest == config.spec_digest:
            return ConfigGrant(name=config.name, state="Granted", spec_digest=config.spec_digest)
        if document is None:
            return _withhold(last, f"{declared.message}; {_ONLY_GIT}", state="Denied")
        if config.is_deleting:
            return _withhold(last, f"{document.file} still declares it; {_ONLY_GIT}", state="Denied")
        declared_digest = await asyncio.to_thread(digest_spec, NetworkControllerConfigSpec, document.tree)
        if refusal := check_spec(declared, live_digest=config.spec_digest, declared_digest=declared_digest):
            return _withhold(last, refusal.message)
        grant = ConfigGrant(name=config.name, state="Granted", spec_digest=config.spec_digest)
        return await self._add_source(grant, name.namespace, document, declared, last)

    async def _add_source(
        self, grant: ConfigGrant, namespace: str, config: Document, declared: GitDeclaration, last: ConfigGrant
    ) -> ConfigGrant:
        ref = get_object(config.tree, "spec", "source", "configMapRef")
        if not ref:
            return grant
        live = await self._client.find(CONFIG_MAP.path(namespace, get_str(ref, "name")))
        source = await self._reader.read(live) if live else GitDeclaration()
        revision = source.revision
        own = declared.revision
        if source.document is None or revision is None or own is None or revision.source != own.source:
            return _withhold(grant, f"no Sync of the same GitSource has applied ConfigMap {get_str(ref, 'name')}")
        # While a change of the ConfigMap is held, the text before it stays in force.
        is_held = source.document.place in revision.provenance.authority.held
        text = get_str(source.document.tree, "data", get_str(ref, "key"))
        return grant.model_copy(update={"source_digest": last.source_digest if is_held else digest(text)})


def _compare_controller(live: JsonObject, declared: GitDeclaration) -> str:
    """Compare a live NetworkController with Git. Return why all writes to it must stop, or an empty string.

    Writes stop if its spec differs, its document is held, or it is in doubt whether Git declares it. One that Git does
    not declare belongs to an administrator, and stops nothing.
    """
    document = declared.document
    revision = declared.revision
    if document is None or revision is None:
        return declared.message if declared.is_in_doubt else ""
    if held := revision.provenance.authority.held.get(document.place):
        return held.message
    is_same = digest_spec(NetworkControllerSpec, live) == digest_spec(NetworkControllerSpec, document.tree)
    return "" if is_same else f"the NetworkController differs from {document.file}; {_ONLY_GIT}"


def _describe_worker_release(controller: JsonObject) -> str:
    """Say that the worker is not known to run the manager's release; "" if it is."""
    status = get_object(controller, "status")
    release = get_str(status, "workerRelease")
    if not release and "lastAttemptTime" not in status:
        return "waiting for the first report of the controller's worker"
    return describe_other_release(release)


def _withhold(grant: ConfigGrant, message: str, *, state: str = "Waiting") -> ConfigGrant:
    return grant.model_copy(update={"state": state, "message": truncate(message, limit=_MESSAGE_LIMIT)})
