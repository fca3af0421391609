"""Carry the last result of a Sync over to a commit that does not affect it, without looking at its objects.

This needs a result that depends only on the desired state and on watched changes. Every other Sync runs the pipeline.
The next resync stays due when it was.
"""

from dataclasses import replace

from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.sync.dependencies import SyncDependencies
from gitops_ctl.sync.desired.index import get_input_key
from gitops_ctl.sync.desired.self_managed import find_outdated_field
from gitops_ctl.sync.observe import is_up_to_date
from gitops_ctl.sync.state import SyncState
from gitops_ctl.sync.status import SyncOutcome
from gitops_ctl.trust.provenance import AcceptedRevision


def record_outcome(sync: Sync, revision: AcceptedRevision, sync_state: SyncState, outcome: SyncOutcome) -> None:
    """Keep the result of the pipeline if it says only that everything is applied, and nothing else was consulted."""
    plain = SyncOutcome(
        revision=revision.commit,
        complete=True,
        objects=outcome.objects,
        reported=outcome.reported,
        shards=outcome.shards,
        entries=outcome.entries,
        is_unchanged=True,
        shared=outcome.shared,
    )
    spec = sync.spec
    has_other_inputs = spec.windows or spec.render or spec.kube_config_secret_ref or sync_state.depends_on_others
    held, drift, recreated = tuple(outcome.held), tuple(outcome.drift), tuple(outcome.recreated)
    is_plain = replace(outcome, is_unchanged=True, requested="", held=held, drift=drift, recreated=recreated) == plain
    sync_state.settled = (revision, plain) if is_plain and not has_other_inputs else None


async def carry_outcome(
    deps: SyncDependencies, sync: Sync, revision: AcceptedRevision, sync_state: SyncState
) -> SyncOutcome | None:
    """Return the last result for a new revision, or None if the pipeline must run.

    Raises:
        GitopsError: discovery failed, or the Git tree cannot be read.
        RenderPending: the Sync that declares this one is being rendered.
    """
    if sync_state.settled is None:
        return None
    earlier, outcome = sync_state.settled
    discovery = await deps.clusters.local.mapper.get_discovery()
    if await deps.index.get_state(sync, revision=revision, discovery=discovery) is not sync_state.desired:
        return None
    if find_outdated_field(sync, await deps.index.find_awaited_document(sync, discovery=discovery)):
        return None
    # Last, because an object can change while the steps above wait.
    if not is_up_to_date(deps, sync, earlier, sync_state):
        return None
    outcome = replace(outcome, revision=revision.commit)
    sync_state.settled, sync_state.last_input_key = (revision, outcome), get_input_key(sync, revision)
    return outcome
