"""When a signed revision becomes an operation, and that a consent is spent once (cni-switch.md, sections 4, 5.1 and 5.2).

Pure.  The field and the consent count only as the accepted revision has them; what stands in the cluster must be the same, so that a
value that was written there by hand authorises nothing.

The record of a spent consent goes with its object.  So the consent that stands in Git at the first look at an object is written down as
inherited, and starts nothing: an earlier object of that name may have spent it.  No clock is asked: when a commit was first seen is
forgotten with its source.
"""

from collections.abc import Iterable, Sequence

from gitops_ctl.cni.model import Authority, Cluster, Consumed, Introduction, Operation, Phase, Problem

NOT_FROM_GIT = "NotFromGit"
_BROKEN = "LockBroken"


def is_pending(cluster: Cluster) -> bool:
    """A switch is pending, in either direction: the consent names the spec's mode, and no switch has set that mode (section 5.2)."""
    return cluster.consent == cluster.mode.value and cluster.record.mode is not cluster.mode


def inherited_now(cluster: Cluster, authority: Authority) -> str | None:
    """At the first look: the commit of the consent that stands in Git, empty for none.  None when there is nothing to write down.

    A void consent tells no commit, and a later policy may let it count again: the first look waits for that, or for its removal.
    """
    if cluster.record.inherited is not None or not authority.revision:
        return None
    if authority.introduced is not None:
        return authority.introduced.commit
    return None if authority.consent else ""


def asked_for(cluster: Cluster, operations: Sequence[Operation], authority: Authority) -> Introduction | Problem | None:
    """The consent that a new operation would spend; a problem when a value does not come from Git; None when nothing is asked."""
    if cluster.deleted or not authority.revision or not _is_wanted(cluster, operations, authority):
        return None
    if authority.mode is not cluster.mode or authority.consent != cluster.consent:
        return Problem(
            NOT_FROM_GIT,
            f"the accepted revision {authority.revision[:12]} has spec.cni.kubeProxy {authority.mode} and the consent "
            f"{authority.consent or 'none'}; what stands in the cluster is another value and authorises nothing",
        )
    introduced = authority.introduced
    if introduced is None:
        return Problem(
            "ConsentMissing" if authority.why_void else NOT_FROM_GIT,
            authority.why_void
            or "nobody with the verb consent introduced the present value of the annotation since the pinned root; "
            "it authorises nothing until it is introduced anew",
        )
    if authority.held:
        return None
    if is_spent(cluster, operations, introduced.commit):
        return _spent(introduced) if all(one.is_over for one in operations) else None
    return _inherited(introduced) if introduced.commit == cluster.record.inherited else introduced


def _inherited(introduced: Introduction) -> Problem:
    return Problem(
        "ConsentMissing",
        f"the consent that {introduced.person} gave in {introduced.commit} was there when this object was first seen, and an "
        "earlier one may have spent it: take it out, and to switch write it again in a later commit",
    )


def _spent(introduced: Introduction) -> Problem:
    return Problem(
        "ConsentMissing",
        f"the consent that {introduced.person} gave in {introduced.commit} has had its operation: take it out, and write it "
        "again in a later commit",
    )


def is_spent(cluster: Cluster, operations: Sequence[Operation], commit: str) -> bool:
    """Whether the consent that a commit introduced has had its operation."""
    consumed = cluster.record.consumed
    return (consumed is not None and consumed.commit == commit) or any(one.consent == commit for one in operations)


def unrecorded(cluster: Cluster, operation: Operation, authority: Authority) -> Consumed | Problem | None:
    """What must be in the cluster's status before an operation may begin; a problem when it was not made by this controller.

    None when it is recorded.
    """
    consumed = cluster.record.consumed
    if consumed is not None and consumed.uid == operation.uid:
        return None
    introduced = authority.introduced
    if introduced is None or introduced.commit != operation.consent or authority.consent != operation.target.value:
        return Problem(NOT_FROM_GIT, "no consent in the accepted revision stands behind this operation")
    if consumed is not None and consumed.commit == operation.consent:
        return Problem(NOT_FROM_GIT, "the consent behind this operation was spent by another one")
    if operation.consent == cluster.record.inherited:
        return Problem(NOT_FROM_GIT, "the consent behind this operation was there before this TalosCluster")
    return Consumed(operation.consent, operation.target, operation.uid)


def newest_of(operations: Iterable[Operation]) -> Operation | None:
    """The one that was made last."""
    return max(operations, key=lambda one: (one.created, one.key.name), default=None)


def is_reached(cluster: Cluster, operations: Sequence[Operation]) -> bool:
    """Whether a switch to the mode that is set has succeeded, and no later one came to the machines."""
    last = newest_of(one for one in operations if one.has_begun or one.state.phase is Phase.SUCCEEDED)
    return last is not None and last.state.phase is Phase.SUCCEEDED and last.target is cluster.record.mode


def _is_wanted(cluster: Cluster, operations: Sequence[Operation], authority: Authority) -> bool:
    if cluster.consent != cluster.mode.value:
        return False
    return is_pending(cluster) or _is_broken_off(cluster, operations) or _is_asked_anew(cluster, operations, authority)


def _is_asked_anew(cluster: Cluster, operations: Sequence[Operation], authority: Authority) -> bool:
    """A fresh consent finishes a switch that is half done, also when its operation was deleted or a later one was cancelled."""
    if cluster.record.consumed is None or authority.introduced is None or authority.consent != cluster.consent:
        return False
    is_left = all(one.is_over for one in operations) and not is_reached(cluster, operations)
    return is_left and not is_spent(cluster, operations, authority.introduced.commit)


def _is_broken_off(cluster: Cluster, operations: Sequence[Operation]) -> bool:
    """After a broken lock the same target may be asked for again, although its mode is set already (section 6.6)."""
    newest = newest_of(operations)
    if newest is None or newest.state.phase is not Phase.CANCELLED:
        return False
    return newest.target is cluster.mode and newest.state.said.reason == _BROKEN
