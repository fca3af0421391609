"""The inputs and decisions of the Proposal planner."""

import enum
from dataclasses import dataclass
from typing import Literal

from gitops_ctl.git.forge.model import PullState

Phase = Literal["Pending", "Open", "Merged", "Closed", "Superseded", "Expired"]
EndReason = Literal["", "withdrawn", "superseded", "expired", "deleted"]


class RefreshPolicy(enum.Enum):
    """When to rebuild an open pull request because its base moved (`spec.proposer.refresh`)."""

    NEVER = "Never"
    ON_CONFLICT = "OnConflict"
    ALWAYS = "Always"


@dataclass(frozen=True, slots=True)
class ProposalRecord:
    """The durable state in a Proposal's status.

    Attributes:
        number: the pull request number, or 0.
        head, base: the last pushed commit and its parent, or empty.
        pushing: a commit whose push has started but is not confirmed, or empty.
        declined: the digests of changes whose pull request a user closed.
        source, repository, repository_id: the GitSource, its normalized URL and the forge's ID.
    """

    phase: str = ""
    branch: str = ""
    number: int = 0
    url: str = ""
    head: str = ""
    base: str = ""
    content: str = ""
    pushing: str = ""
    pushing_branch: str = ""
    declined: tuple[str, ...] = ()
    handled_reopen: str = ""
    source: str = ""
    repository: str = ""
    repository_id: str = ""


@dataclass(frozen=True, slots=True)
class DesiredChange:
    """The requested change, evaluated against the current base.

    Attributes:
        operation: the UID of the requesting operation.
        content: the digest of the edited files.
        edits: the digest of the edits, which does not depend on the base.
        in_base: the base already has the whole change.
        ended: why the change is no longer desired, or empty.
        reopen: a user asked to propose it again despite an earlier outcome.
        is_merged: the last push was merged. Checked only when the change is withdrawn.
    """

    operation: str
    content: str
    edits: str
    in_base: bool
    ended: EndReason = ""
    reopen: bool = False
    is_merged: bool = False


@dataclass(frozen=True, slots=True)
class BranchTip:
    """The commit at the tip of a proposal's remote branch, and how it compares with the desired change.

    Attributes:
        ours: the controller pushed it.
        is_current: it is on top of the base tip and has exactly the desired change.
        same_edit: it has the desired change relative to its own parent.
        conflicts: it conflicts with the current base.
        parent: its parent, or empty if that was not inspected.
    """

    commit: str
    ours: bool
    is_current: bool = False
    same_edit: bool = False
    conflicts: bool = False
    parent: str = ""


@dataclass(frozen=True, slots=True)
class ObservedPull:
    """An existing pull request with the Proposal's purpose.

    Attributes:
        closed_by_us: it has the controller's close comment.
        content, operation: from its marker; empty if the marker is damaged.
        closed_for: from its marker.
        text_differs: the managed block in its body is out of date.
        marked: its marker is intact.
        other_base: it targets a branch other than the one that the GitSource follows.
        other_edits: it is merged, and known to have had a different change.
    """

    number: int
    state: PullState
    branch: str
    closed_by_us: bool = False
    content: str = ""
    operation: str = ""
    closed_for: tuple[str, ...] = ()
    text_differs: bool = False
    marked: bool = True
    other_base: bool = False
    other_edits: bool = False


@dataclass(frozen=True, slots=True)
class ProposalInputs:
    """The desired, recorded and observed state from which the next action for a Proposal is decided.

    Attributes:
        branch: the candidate branch name.
        tip: its remote tip, or None if the branch does not exist.
        pull: its pull request, or None.
        plain: there is no forge, only branches.
    """

    desired: DesiredChange
    record: ProposalRecord
    branch: str
    tip: BranchTip | None
    pull: ObservedPull | None
    plain: bool = False
    refresh: RefreshPolicy = RefreshPolicy.ON_CONFLICT


class ProposalAction(enum.Enum):
    """The single action of one reconcile."""

    NOTHING = "nothing"
    PUSH_CREATE = "push and create"
    CREATE = "create"
    PUSH_UPDATE = "push and update the text"
    PUSH_REOPEN = "reopen and push"
    UPDATE = "update the text"
    NEXT_BRANCH = "try the next branch name"
    CLOSE = "close"
    COMMENT = "comment"


@dataclass(frozen=True, slots=True)
class ProposalDecision:
    """The action to take and the resulting status.

    Attributes:
        reason: the reason of the Ready condition.
        message: the message of the Ready condition and of comments.
        declined: the digests to record as declined.
    """

    action: ProposalAction
    phase: Phase
    reason: str
    message: str
    declined: tuple[str, ...] = ()
