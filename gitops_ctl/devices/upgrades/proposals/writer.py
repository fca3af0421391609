"""Creates, updates and withdraws a rollout's Proposals.

The rollout's location in Git comes from the accepted revision. While it is unknown, nothing is changed.
"""

import asyncio
from collections.abc import Awaitable, Callable, Mapping
from dataclasses import dataclass

import structlog

from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.devices.model.device import Device
from gitops_ctl.devices.model.health import check_health
from gitops_ctl.devices.model.names import ROLLOUT_UID_KEY
from gitops_ctl.devices.model.node import DeviceNode
from gitops_ctl.devices.model.upgrade import PREPARE_ONLY, Upgrade, decode_upgrade
from gitops_ctl.devices.upgrades.evaluate.readiness import collect_preflights, describe_outdated
from gitops_ctl.devices.upgrades.ledger.store import FIELD_MANAGER
from gitops_ctl.devices.upgrades.plan.frozen import ENDED, FrozenRollout, parse_frozen_rollout
from gitops_ctl.devices.upgrades.proposals.desired import (
    PURPOSES,
    GitLocation,
    RolloutProposalInputs,
    desired_proposals,
    get_approval_deadline,
    proposal_name,
    waits_after_canaries,
)
from gitops_ctl.documents.edit.editor import SpliceRefused, read_documents
from gitops_ctl.documents.loader import Document
from gitops_ctl.git.forge.proposal_request import (
    DesiredProposal,
    build_proposal,
    build_withdrawn,
    extract_desired,
    is_watched,
)
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import PROPOSAL, ROLLOUT, UPGRADE
from gitops_ctl.trust.attribution.declared import GitDeclaration
from gitops_ctl.trust.provenance import AcceptedRevision

ReadFile = Callable[[AcceptedRevision, str], bytes]
"""Returns the contents of a file at a revision. Called in a thread."""

log = structlog.get_logger(__name__)


@dataclass(frozen=True, slots=True)
class ProposalWriterDependencies:
    """Dependencies of the ProposalWriter.

    Attributes:
        declared: returns an object's document in the accepted revision.
        read_file: see `ReadFile`.
        device: returns a cached device and its Node, if the device exists.
        stored: returns a cached Proposal, if it exists.
        is_synced: returns True once the Proposal informer has synced.
    """

    client: KubeClient
    declared: Callable[[JsonObject], Awaitable[GitDeclaration]]
    read_file: ReadFile
    device: Callable[[NamespacedName], tuple[Device, DeviceNode | None] | None]
    stored: Callable[[NamespacedName], JsonObject | None]
    is_synced: Callable[[], bool]
    preflight_s: float


class ProposalWriter:
    """Reconciles the Proposals of rollouts. The same rollout must not be reconciled concurrently."""

    def __init__(self, deps: ProposalWriterDependencies) -> None:
        self._deps = deps
        self._indexes: dict[str, tuple[tuple[str, str], int | None]] = {}
        """The (commit, file) and the document index in that file, by rollout UID."""

    async def reconcile(self, name: NamespacedName) -> float | None:
        """Create, update and withdraw one rollout's Proposals. A GitopsError while doing so is logged, not raised.

        Return the seconds until approval is proposed despite missing preflight results, or None if there is no such
        wait.
        """
        if not self._deps.is_synced():
            return None
        obj = await self._deps.client.find(ROLLOUT.path(name.namespace, name.name))
        rollout = parse_frozen_rollout(obj) if obj is not None else None
        if rollout is None:
            return None
        try:
            return await self._sync(rollout)
        except GitopsError as error:
            # A Proposal is a convenience, so the rollout never waits for it.
            log.info("cannot reconcile proposals", rollout=str(name), code=error.code.label, error=error.message)
            return None

    async def _sync(self, rollout: FrozenRollout) -> float | None:
        location = await self._locate(rollout)
        if location is None:
            return None
        inputs = await self._read_inputs(rollout)
        desired = {item.name: item for item in desired_proposals(inputs, location)}
        for item in desired.values():
            await self._apply(rollout, item)
        for purpose in PURPOSES:
            name = proposal_name(rollout, purpose, location)
            if name not in desired:
                await self._withdraw(rollout, NamespacedName(location.namespace, name))
        due = get_approval_deadline(inputs)
        return max(0.0, (due - inputs.now).total_seconds()) if due is not None and due > inputs.now else None

    async def _read_inputs(self, rollout: FrozenRollout) -> RolloutProposalInputs:
        upgrades: tuple[Upgrade, ...] = ()
        is_prepared = rollout.plan.strategy == PREPARE_ONLY and get_str(rollout.obj, "status", "phase") in ENDED
        is_waiting = waits_after_canaries(rollout)
        if is_prepared or is_waiting:
            page = await self._deps.client.list_all(
                UPGRADE.path(rollout.namespace), label_selector=f"{ROLLOUT_UID_KEY}={rollout.uid}"
            )
            upgrades = tuple(map(decode_upgrade, page.items))
        now = self._deps.client.clock.wall()
        names = (target.device_name for target in rollout.targets)
        cached = {name: self._deps.device(NamespacedName(rollout.namespace, name)) for name in names}
        devices = {name: found[0] if found else None for name, found in cached.items()}
        allowed = {
            name: report.image_source_allow
            for name, device in devices.items()
            if device is not None and (report := device.worker_report) is not None
        }
        preflights = collect_preflights(rollout, devices)
        is_outdated = bool(describe_outdated(rollout, devices, now=now))
        problems = _list_problems(cached) if is_waiting else {}
        return RolloutProposalInputs(
            rollout, preflights, upgrades, now, self._deps.preflight_s, allowed, is_outdated, problems
        )

    async def _locate(self, rollout: FrozenRollout) -> GitLocation | None:
        """Locate the rollout in the accepted revision, or return None if that is not possible."""
        declared = await self._deps.declared(rollout.obj)
        document = declared.document
        revision = declared.revision
        if document is None or revision is None:
            return None
        index = await self._get_index(rollout, document, revision)
        if index is None:
            return None
        return GitLocation(
            namespace=revision.source.namespace,
            source=revision.source.name,
            file=document.file,
            document=index,
            base=document.base,
            spec=get_object(document.tree, "spec"),
            takes_proposals=revision.takes_proposals,
        )

    async def _get_index(self, rollout: FrozenRollout, document: Document, revision: AcceptedRevision) -> int | None:
        at = (revision.commit, document.file)
        known = self._indexes.get(rollout.uid)
        if known is None or known[0] != at:
            data = await asyncio.to_thread(self._deps.read_file, revision, document.file)
            known = (at, find_document_index(data, document))
            self._indexes[rollout.uid] = known
        return known[1]

    async def _apply(self, rollout: FrozenRollout, desired: DesiredProposal) -> None:
        obj = build_proposal(desired, owner=_build_owner_ref(rollout, desired.namespace))
        stored = self._deps.stored(NamespacedName.from_object(obj))
        if stored is None or extract_desired(stored) != obj:
            await self._deps.client.apply(
                PROPOSAL.path(desired.namespace, desired.name), obj, manager=FIELD_MANAGER, force=True
            )

    async def _withdraw(self, rollout: FrozenRollout, key: NamespacedName) -> None:
        stored = self._deps.stored(key)
        ours = stored is not None and get_str(stored, "spec", "subject", "uid") == rollout.uid
        if stored is not None and ours and is_watched(stored):
            path = PROPOSAL.path(key.namespace, key.name)
            await self._deps.client.apply(path, build_withdrawn(stored), manager=FIELD_MANAGER, force=True)


def _list_problems(cached: Mapping[str, tuple[Device, DeviceNode | None] | None]) -> dict[str, str]:
    """Return why each device is unhealthy, by name."""
    problems = {}
    for name, found in cached.items():
        if found is None:
            problems[name] = "it is no longer managed"
        elif problem := check_health(*found):
            problems[name] = problem.message
    return problems


def get_rollout_key(proposal: JsonObject) -> NamespacedName | None:
    """Return the key of the rollout that a Proposal is for, or None for any other Proposal."""
    subject = get_object(proposal, "spec", "subject")
    if get_str(proposal, "spec", "reason").partition("/")[0] not in PURPOSES:
        return None
    return NamespacedName(get_str(subject, "namespace"), get_str(subject, "name"))


def find_document_index(data: bytes, document: Document) -> int | None:
    """Return the zero-based index of `document` in the YAML file `data`, counting empty documents too.

    Return None if the file cannot be edited or has too few documents.
    """
    try:
        documents = read_documents(data)
    except SpliceRefused:
        return None
    filled = [index for index, obj in enumerate(documents) if obj is not None]
    return filled[document.index - 1] if 0 < document.index <= len(filled) else None


def _build_owner_ref(rollout: FrozenRollout, namespace: str) -> JsonObject | None:
    """Return an owner reference to the rollout for a Proposal in `namespace`, or None if the rollout is in another.

    Kubernetes garbage collection works only within one namespace.
    """
    if namespace != rollout.namespace:
        return None
    return {
        "apiVersion": get_str(rollout.obj, "apiVersion"),
        "kind": get_str(rollout.obj, "kind"),
        "name": rollout.name,
        "uid": rollout.uid,
    }
