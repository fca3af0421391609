"""Look up the Cilium values in Git, so that an operation can report their location and propose a change.

The files come from the source named in `spec.cni.values`: from its accepted revision or, if the source has no trust
configuration and only serves proposals, from its last observed tip. This module never writes.
"""

import asyncio
from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from typing import Final

from gitops_ctl.api.names import GROUP, ICHOR_GROUP, VERSION
from gitops_ctl.clusters.operations.authorization import CONSENT
from gitops_ctl.clusters.operations.kube_proxy.git_mode import GitMode
from gitops_ctl.clusters.operations.kube_proxy.plan.mode import is_configured_for
from gitops_ctl.clusters.operations.kube_proxy.values.files import read_files
from gitops_ctl.clusters.operations.kube_proxy.values.locate import (
    DesiredValues,
    RepositoryOrigin,
    ValuesLocator,
    ValuesPlan,
    ValuesRefused,
    plan_values,
)
from gitops_ctl.clusters.operations.kube_proxy.values.read_mode import read_git_mode
from gitops_ctl.clusters.operations.messages import ValuesStatus, needs_roll_out, prism_port
from gitops_ctl.clusters.operations.model import Cluster, ClusterAuthorization, ClusterOperation, Mode, Phase
from gitops_ctl.clusters.operations.observed import ClusterObservation
from gitops_ctl.clusters.operations.proposals import build_cleanup_proposal, build_values_proposal, needs_cleanup
from gitops_ctl.core.errors import GitopsError, NotFound, Refused
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import EMPTY, JsonObject, get_object, get_str
from gitops_ctl.core.lru import LruCache
from gitops_ctl.core.repository.clones.cache import CloneCache, CloneLease, get_source_tenant
from gitops_ctl.core.repository.tree import walk_tree
from gitops_ctl.core.repository.url import parse_url
from gitops_ctl.documents.edit.editor import SpliceRefused, read_documents, read_value
from gitops_ctl.git.forge.proposal_request import build_proposal
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.trust.provenance import AcceptedRevisions

_UNKNOWN_LOCATION: Final = "the Application's or release's Helm values in Git"
_KNOWN_MODES: Final = 1000
_NAMESPACES: Final = f"/apis/{GROUP}/{VERSION}/namespaces"

Files = Mapping[str, bytes]
OpenSnapshot = Callable[[], CloneLease]


@dataclass(frozen=True, slots=True)
class _SearchResult:
    """Where Cilium's Helm values were found in the GitSource `source`, and the edits that they need.

    `is_final` is true if the same commit would give the same result again.
    """

    location: ValuesStatus
    plan: ValuesPlan | None = None
    source: str = ""
    is_final: bool = True


class ValuesLookup:
    """Finds Cilium's Helm values in Git and builds a migration's Proposals. Caches each operation's last search."""

    def __init__(self, client: KubeClient, *, revisions: AcceptedRevisions, clones: CloneCache) -> None:
        self._client = client
        self._revisions = revisions
        self._clones = clones
        self._searches: dict[str, tuple[object, _SearchResult]] = {}
        self._modes: LruCache[tuple[str, ValuesLocator, RepositoryOrigin], GitMode] = LruCache(_KNOWN_MODES)

    async def read_mode(self, cluster: Cluster) -> GitMode:
        """Return the mode that the values at the cluster's `spec.cni.values` ask for."""
        namespace = cluster.key.namespace
        name = get_str(cluster.locator or EMPTY, "sourceRef", "name")
        source = await self._client.find(f"{_NAMESPACES}/{namespace}/gitsources/{name}")
        if source is None:
            detail = f"GitSource {name} does not exist; create it, or correct spec.cni.values"
            return GitMode(detail=detail, is_pending=True, source=name)

        try:
            commit, open_snapshot = self._resolve_revision(namespace, source)
            found = await self._read_mode_at(cluster, source, commit, open_snapshot)

            # Flux and Argo CD also deploy a commit that the trust policy rejects.
            tip = get_str(source, "status", "observed", "revision") or commit
            at_tip = await self._read_mode_at(cluster, source, tip, open_snapshot)
        except GitopsError as error:
            return GitMode(detail=f"GitSource {name}: {error.message}", is_pending=True, source=name)
        return replace(at_tip if at_tip.contradicts(Mode.REPLACED) else found, source=name)

    async def _read_mode_at(
        self, cluster: Cluster, source: JsonObject, commit: str, open_snapshot: OpenSnapshot
    ) -> GitMode:
        locator = ValuesLocator.from_json(cluster.locator or EMPTY)
        origin = _origin(source)
        found = self._modes.get((commit, locator, origin))
        if found is None:
            files = await asyncio.to_thread(self._read_files, open_snapshot, commit)
            found = await asyncio.to_thread(read_git_mode, files, locator=locator, origin=origin)
            self._modes.put((commit, locator, origin), found)
        return found

    async def locate_values(
        self, cluster: Cluster, operation: ClusterOperation, observed: ClusterObservation
    ) -> ValuesStatus:
        """Return where Cilium's Helm values must be changed: in Git with `handover: git`, else in TalosConfigPatches.

        If they cannot be found or changed, the result's `problem` says why.
        """
        if cluster.handover != "git":
            return await self._locate_patches(cluster)
        try:
            return (await self._search(cluster, operation, observed)).location
        except (NotFound, Refused) as error:
            return ValuesStatus(_UNKNOWN_LOCATION, error.message)

    async def desired_proposal(
        self, cluster: Cluster, operation: ClusterOperation, authorization: ClusterAuthorization
    ) -> JsonObject | None:
        """Return the manifest of the Proposal that an operation needs now, or None.

        It changes Cilium's Helm values while a migration waits for that, or removes the used consent after a success.

        Raises:
            GitopsError: that cannot be determined right now.
        """
        if operation.state.phase is Phase.AWAITING and cluster.handover == "git" and operation.observed is not None:
            return await self._values_proposal(cluster, operation, operation.observed)
        if needs_cleanup(cluster, operation, authorization):
            return await self._cleanup_proposal(cluster, operation, authorization)
        return None

    async def _values_proposal(
        self, cluster: Cluster, operation: ClusterOperation, observed: ClusterObservation
    ) -> JsonObject | None:
        if observed.cilium is None:
            return None  # the host to keep is unknown, so leave an existing proposal as it is
        result = await self._search(cluster, operation, observed)
        timer = operation.state.timer("await-cni")
        if result.plan is None or not result.plan.edits or timer is None:
            return None
        rationale = "\n".join(
            (result.plan.rationale, f"To do it manually: {result.plan.manual_steps}", *result.plan.warnings)
        )
        desired, owner = build_values_proposal(
            cluster,
            operation,
            source=result.source,
            edits=result.plan.edits,
            rationale=rationale,
            expires=timer.deadline,
        )
        return build_proposal(desired, owner=owner)

    async def _cleanup_proposal(
        self, cluster: Cluster, operation: ClusterOperation, authorization: ClusterAuthorization
    ) -> JsonObject | None:
        revision = self._revisions.get(NamespacedName(cluster.key.namespace, authorization.source))
        if revision is None:
            return None
        data = await asyncio.to_thread(
            self._read_file, lambda: self._clones.lease_path(revision.store_path), revision.commit, authorization.file
        )
        document = _find_document(data, cluster)
        if document is None:
            return None
        desired, owner = build_cleanup_proposal(cluster, operation, authorization=authorization, document=document)
        return build_proposal(desired, owner=owner)

    async def _search(
        self, cluster: Cluster, operation: ClusterOperation, observed: ClusterObservation
    ) -> _SearchResult:
        locator = cluster.locator or EMPTY
        name = get_str(locator, "sourceRef", "name")
        if not name:
            return _SearchResult(ValuesStatus(_UNKNOWN_LOCATION, "spec.cni.values does not specify their location"))
        source = await self._client.find(f"{_NAMESPACES}/{cluster.key.namespace}/gitsources/{name}")
        if source is None:
            return _SearchResult(ValuesStatus(_UNKNOWN_LOCATION, f"GitSource {name} does not exist"))
        desired = _build_desired(cluster, operation.target, observed)
        commit, open_snapshot = self._resolve_revision(cluster.key.namespace, source)
        cache_key = (commit, locator, desired, _origin(source))
        known = self._searches.get(operation.uid)
        if known is None or known[0] != cache_key:
            search_result = await asyncio.to_thread(
                self._plan, open_snapshot, commit, source, ValuesLocator.from_json(locator), desired
            )
            if search_result.is_final:
                self._searches[operation.uid] = (cache_key, search_result)
            return search_result
        return known[1]

    def _plan(
        self,
        open_snapshot: OpenSnapshot,
        commit: str,
        source: JsonObject,
        locator: ValuesLocator,
        desired: DesiredValues,
    ) -> _SearchResult:
        name = get_str(source, "metadata", "name")
        url = get_str(source, "spec", "url")
        try:
            plan = plan_values(
                self._read_files(open_snapshot, commit), locator=locator, desired=desired, origin=_origin(source)
            )
        except ValuesRefused as error:
            text = "; ".join((f"{error.reason}: {error.message}", error.manual_steps, *error.findings))
            more = "; ".join(error.candidates)
            problem = f"{text}; found: {more}" if more else text
            return _SearchResult(ValuesStatus(_UNKNOWN_LOCATION, problem), source=name)
        except GitopsError as error:
            # The clone may just not be ready yet: after a restart, or while it is being replaced.
            return _SearchResult(
                ValuesStatus(_UNKNOWN_LOCATION, f"{name} cannot be read: {error.message}"), source=name, is_final=False
            )
        location = plan.location
        inside = f"{location.file} {location.pointer}".rstrip() if location is not None else plan.manual_steps
        place = f"{parse_url(url, allow_file=True).display}, {inside}"
        return _SearchResult(ValuesStatus(place), plan, name)

    def _resolve_revision(self, namespace: str, source: JsonObject) -> tuple[str, OpenSnapshot]:
        """Return the commit of a GitSource in which to search, and a function that opens its clone.

        That is the accepted revision or, for a source without `trust`, the last observed tip.

        Raises:
            NotFound: the source has not been read yet, or has `trust` and no usable accepted revision.
        """
        key = NamespacedName(namespace, get_str(source, "metadata", "name"))
        if not self._revisions.request_current(key):
            raise NotFound("its source has not been read yet", subject=key.name)
        revision = self._revisions.get(key)
        if revision is not None and revision.effects_allowed:
            return revision.commit, lambda: self._clones.lease_path(revision.store_path)
        if "trust" in get_object(source, "spec"):
            raise NotFound("its source has no accepted revision", subject=get_str(source, "metadata", "name"))
        url = parse_url(get_str(source, "spec", "url"), allow_file=True)
        secret = get_str(source, "spec", "credentialsSecretRef", "name")
        tenant = get_source_tenant(namespace, secret=secret)
        return get_str(source, "status", "observed", "revision"), lambda: self._clones.lease(url, tenant=tenant)

    @staticmethod
    def _read_files(open_snapshot: OpenSnapshot, commit: str) -> Files:
        with open_snapshot() as clone, clone.open() as store:
            return read_files(store, commit)

    @staticmethod
    def _read_file(open_snapshot: OpenSnapshot, commit: str, path: str) -> bytes:
        with open_snapshot() as clone, clone.open() as store:
            return next((store.blob(entry.id) for entry in walk_tree(store, store.links(commit).tree, path=path)), b"")

    async def _locate_patches(self, cluster: Cluster) -> ValuesStatus:
        """Name the cluster's TalosConfigPatches that mention Cilium, as the place where its values must be changed.

        If there is none, the result's `problem` says so.
        """
        path = f"/apis/{ICHOR_GROUP}/{VERSION}/namespaces/{cluster.key.namespace}/talosconfigpatches"
        items = (await self._client.list_all(path)).items
        names = sorted(
            get_str(item, "metadata", "name")
            for item in items
            if get_str(item, "spec", "targets", "clusterRef", "name") == cluster.key.name
            and "cilium" in get_str(item, "spec", "patch").lower()
        )
        if not names:
            return ValuesStatus(
                "the inline-manifest entry of the user-owned TalosConfigPatch", "none of them mentions Cilium"
            )
        return ValuesStatus(f"the inline-manifest entry of TalosConfigPatch {', '.join(names)}")


def _build_desired(cluster: Cluster, target: Mode, observed: ClusterObservation) -> DesiredValues:
    cilium = observed.cilium
    desired = DesiredValues(
        target=target.value,
        kube_prism_port=prism_port(observed),
        roll_out_pods=needs_roll_out(cilium),
        chart_version=(cilium.version or None) if cilium is not None else None,
        live_host=cilium.api_host if cilium is not None else None,
        ignored_features=cluster.ignored_features,
        live_signs=observed.survey.evidence if observed.survey is not None else None,
        live_conflicts=cilium.possible_conflicts if cilium is not None else (),
    )
    if target is Mode.ENABLED or not is_configured_for(cilium, target):
        return desired

    # Someone has tried the values by hand. The next deployment drops those that Git lacks, so all stay in the proposal.
    has_prism = all(machine.prism_healthy for machine in observed.machines.values() if machine.reachable)
    live_host = None if has_prism else desired.live_host
    return replace(desired, roll_out_pods=True, live_host=live_host, is_tried_by_hand=True)


def _origin(source: JsonObject) -> RepositoryOrigin:
    return RepositoryOrigin(get_str(source, "spec", "url"), get_str(source, "spec", "ref", "branch"))


def _find_document(data: bytes, cluster: Cluster) -> int | None:
    """Return the zero-based index of the cluster's TalosCluster document in the YAML file `data`.

    Returns None if the file cannot be read, lacks the document, or has another consent annotation than the live
    cluster.
    """
    try:
        documents = read_documents(data)
        for number, obj in enumerate(documents):
            if not isinstance(obj, Mapping) or get_str(obj, "kind") != "TalosCluster":
                continue
            named = get_str(obj, "metadata", "name") == cluster.key.name
            if named and get_str(obj, "metadata", "namespace") in ("", cluster.key.namespace):
                value = read_value(data, document=number, pointer=CONSENT)
                return number if value == cluster.consent else None
    except SpliceRefused:
        return None
    return None
