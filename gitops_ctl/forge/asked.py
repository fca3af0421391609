"""What goes into a pass over one Proposal, and what comes out of it.  Values only."""

from dataclasses import dataclass

from gitops_ctl.forge.branchname import branch_name
from gitops_ctl.forge.content import FileEdit
from gitops_ctl.forge.model import Decision, Ended, Refresh
from gitops_ctl.forge.neutral import MergeState, Review
from gitops_ctl.forge.text import Told


@dataclass(frozen=True, slots=True)
class Asked:
    """What one Proposal asks for.

    Attributes:
        told: everything for texts; its branch is filled in here, its notes by the edits.
        operation: UID of the operation.
        ended: see `model.Wanted`.
        reopen: the unanswered annotation of a person; empty for none.
    """

    told: Told
    operation: str
    ended: Ended = ""
    reopen: str = ""
    refresh: Refresh = Refresh.ON_CONFLICT

    @property
    def edits(self) -> tuple[FileEdit, ...]:
        return self.told.edits

    @property
    def first_branch(self) -> str:
        return branch_name(self.told.subject, purpose=self.told.purpose)


@dataclass(frozen=True, slots=True)
class Outcome:
    """What a pass came to.

    Attributes:
        warning: something that a person may want to know and that stops nothing.
        diff: for plain Git, the change as a unified diff.
    """

    decision: Decision
    reviews: tuple[Review, ...] = ()
    merge: MergeState | None = None
    head: str = ""
    warning: str = ""
    diff: str = ""
