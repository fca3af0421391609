"""Keep a Proposal that writes the resolved files, for as long as those of the followed branch are stale."""

from typing import Final

import structlog

from gitops_ctl.api.fields import find_condition
from gitops_ctl.api.gitops.kinds import GitSource
from gitops_ctl.api.gitops.proposal import Proposal
from gitops_ctl.api.names import API_VERSION, RESOLVED_FILES_STALE
from gitops_ctl.api.view import view_as
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.git.forge.proposal_request import DesiredProposal, build_proposal, build_withdrawn
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import PROPOSAL

_MANAGER: Final = "gitops-ctl-resolve"
_REASON: Final = (
    "Write the resolved files of the main branch\n"
    "Its data was changed without them, so the devices do not have that change yet.\n"
    "Someone who did not write the change must approve this. If it is not wanted, revert it in the data."
)

log = structlog.get_logger(__name__)


class StaleProposer:
    """Keeps the Proposal of one GitSource. It is listed once, and known from then on."""

    def __init__(self, client: KubeClient) -> None:
        self._client = client
        self._proposals: list[JsonObject] | None = None

    async def reconcile(self, source: GitSource) -> None:
        """Apply or withdraw the Proposal. A failure is logged and left to the next call, because no check needs it."""
        condition = find_condition(source.status.conditions, RESOLVED_FILES_STALE)
        if source.status.accepted is None or (condition is None and not self._proposals):  # it has no resolved files
            return
        if condition is not None and condition.status == "Unknown":  # a new commit is being compared
            return

        is_stale = condition is not None and condition.status == "True"
        is_on = source.spec.proposer is not None and source.spec.proposer.complete_pull_requests is True
        try:
            await self._update(source, is_wanted=is_stale and is_on)
        except GitopsError as error:
            log.warning("resolved files not proposed", code=error.code.label, error=error.message)

    async def _update(self, source: GitSource, *, is_wanted: bool) -> None:
        if self._proposals is None:
            listed = (await self._client.list_all(PROPOSAL.path(source.metadata.namespace))).items
            specs = ((obj, view_as(Proposal, obj).spec) for obj in listed)
            self._proposals = [
                obj for obj, spec in specs if spec.resolve and spec.source_ref.name == source.metadata.name
            ]

        if is_wanted and not self._proposals:
            self._proposals = [await self._apply(_build_proposal(source))]
        while not is_wanted and self._proposals:
            await self._apply(build_withdrawn(self._proposals[-1]))
            self._proposals.pop()

    async def _apply(self, proposal: JsonObject) -> JsonObject:
        path = PROPOSAL.path(*NamespacedName.from_object(proposal))
        await self._client.apply(path, proposal, manager=_MANAGER, force=True)
        return proposal


def _build_proposal(source: GitSource) -> JsonObject:
    assert source.status.accepted is not None
    first_stale = source.status.accepted.revision[:12]
    namespace = source.metadata.namespace
    name = source.metadata.name
    desired = DesiredProposal(
        namespace=namespace,
        name=f"{name[:200]}-resolve-{first_stale}",
        source=name,
        subject={"apiVersion": API_VERSION, "kind": "GitSource", "namespace": namespace, "name": name},
        purpose=f"resolve/{first_stale}",
        reason=_REASON,
        resolve=True,
    )
    return build_proposal(desired)
