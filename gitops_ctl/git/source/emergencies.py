"""Keep a GitSource's record of emergencies, warn of those that nobody has ratified, and propose their ratification."""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Final

import structlog

from gitops_ctl.api.gitops import git_source
from gitops_ctl.api.names import FIELD_MANAGER_STATUS
from gitops_ctl.api.summary import EMERGENCY_UNRATIFIED, describe_emergency
from gitops_ctl.core.conditions import Condition, format_list
from gitops_ctl.core.errors import GitopsError, NotFound, Refused
from gitops_ctl.core.json_value import JsonObject, get_int, get_str
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import find_entry
from gitops_ctl.core.timestamps import from_rfc3339, to_rfc3339
from gitops_ctl.git.forge.proposal_request import DesiredProposal, build_proposal, build_withdrawn, has_change
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import PROPOSAL
from gitops_ctl.trust.emergency.declaration import Emergency, get_ratification_path
from gitops_ctl.trust.ranges import RangeRequest, RangeVerdict

_PURPOSE: Final = "ratify"

log = structlog.get_logger(__name__)


def update_emergencies(store: ObjectStore, request: RangeRequest, verdict: RangeVerdict) -> tuple[Emergency, ...]:
    """Return the record to store, with the ratifications of the accepted revision. If it is full, ratified ones go first.

    A rebuilt cluster catches up in batches. While its verdict is pending, a ratification that is still ahead counts
    too, so that an old emergency is not announced again. It never ends a warning that was given.
    """
    announced = {item.commit for item in request.emergencies if not item.is_ratified}

    def is_ratified(commit: str) -> bool:
        is_ahead = verdict.pending and commit not in announced and _has_ratification(store, request.tip, commit)
        return is_ahead or _has_ratification(store, verdict.accepted or "", commit)

    by_commit = {item.commit: item for item in (*request.emergencies, *verdict.emergencies)}
    kept = [replace(item, is_ratified=is_ratified(commit)) for commit, item in by_commit.items()]
    while len(kept) > git_source.MAX_EMERGENCIES:
        kept.remove(next((item for item in kept if item.is_ratified), kept[0]))
    return tuple(kept)


def _has_ratification(store: ObjectStore, revision: str, commit: str) -> bool:
    try:
        entry = find_entry(store, store.links(revision).tree, get_ratification_path(commit))
    except NotFound, Refused:  # a tip that is not verified yet may be malformed
        return False
    return entry is not None and entry.is_file


def parse_emergency(entry: git_source.EmergencyRecord) -> Emergency:
    """Return an entry of `status.accepted.emergencies` as a value."""
    return Emergency(**{**entry.model_dump(by_alias=False), "at": from_rfc3339(entry.at)})


def encode_emergency(emergency: Emergency) -> JsonObject:
    """Return an entry for `status.accepted.emergencies`."""
    return {
        "commit": emergency.commit,
        "revert": emergency.revert,
        "reverts": emergency.reverts,
        "person": emergency.person,
        "reason": emergency.reason,
        "at": to_rfc3339(emergency.at),
        "passesDeny": emergency.passes_deny,
        "isRatified": emergency.is_ratified,
    }


def build_emergency_condition(emergencies: Sequence[Emergency], *, pulls: Mapping[str, str]) -> Condition | None:
    """Return the warning about the emergencies that nobody has ratified, or None if there is none.

    `pulls` names the open pull requests that ratify them, by commit.
    """
    waiting = [item for item in reversed(emergencies) if not item.is_ratified]
    if not waiting:
        return None
    causes = format_list([describe_emergency(encode_emergency(item)) for item in waiting], limit=2)
    newest = waiting[0].commit
    pull = pulls.get(newest, f"the pull request of the Proposal {_get_proposal_name(newest)}")
    way = f"a second person must merge {pull}, or add the file {get_ratification_path(newest)}"
    return Condition(EMERGENCY_UNRATIFIED, "True", EMERGENCY_UNRATIFIED, f"{causes}; to ratify it, {way}")


async def propose_ratifications(
    client: KubeClient, source: git_source.GitSource, emergencies: Sequence[Emergency], *, withdrawn: set[str]
) -> dict[str, str]:
    """Keep a Proposal for each emergency until it is ratified. `withdrawn` remembers those that need no further call.

    Return the number and link of each open pull request, by commit. A GitopsError is logged, not raised: no commit
    waits for this, and the next poll tries again.
    """
    pulls: dict[str, str] = {}
    due = [item for item in emergencies if not (item.is_ratified and item.commit in withdrawn)]
    if source.spec.proposer is None or not due:
        return pulls

    try:
        listed = await client.list_all(PROPOSAL.path(source.metadata.namespace))  # the manager may not `get` one
        open_proposals = {get_str(item, "metadata", "name"): item for item in listed.items if has_change(item)}
        for emergency in due:
            desired = _build_proposal(source, emergency)
            path = PROPOSAL.path(desired.namespace, desired.name)
            stored = open_proposals.get(desired.name)
            if emergency.is_ratified:
                if stored is not None:
                    await client.apply(path, build_withdrawn(stored), manager=FIELD_MANAGER_STATUS, force=True)
                withdrawn.add(emergency.commit)
            else:
                withdrawn.discard(emergency.commit)
                if stored is None:
                    await client.apply(path, build_proposal(desired), manager=FIELD_MANAGER_STATUS, force=True)
                elif get_str(stored, "status", "phase") == "Open":
                    number = get_int(stored, "status", "number")
                    pulls[emergency.commit] = f"pull request {number} ({get_str(stored, 'status', 'url')})"
    except GitopsError as error:
        log.warning("ratification not proposed", code=error.code.label)
    return pulls


def _get_proposal_name(commit: str) -> str:
    return f"{_PURPOSE}-{commit[:12]}"


def _build_proposal(source: git_source.GitSource, emergency: Emergency) -> DesiredProposal:
    short = emergency.commit[:12]
    metadata = source.metadata
    return DesiredProposal(
        namespace=metadata.namespace,
        name=_get_proposal_name(emergency.commit),
        source=metadata.name,
        subject={
            "apiVersion": source.api_version,
            "kind": source.kind,
            "namespace": metadata.namespace,
            "name": metadata.name,
        },
        purpose=f"{_PURPOSE}/{short}",
        reason=(
            f"Ratify the emergency revert {short} by {emergency.person}\n"
            f"{describe_emergency(encode_emergency(emergency))}\n"
            f"The revert is in force. Merging this changes no switch; it records that a person other than {emergency.person} has seen it.\n"
            "If the revert was wrong, merge this all the same, and bring the change back in another pull request."
        ),
        ratify=emergency.commit,
    )
