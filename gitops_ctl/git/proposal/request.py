"""The request and outcome types of the Proposal executor."""

from dataclasses import dataclass

from gitops_ctl.git.forge.file_edits import ProposedChange
from gitops_ctl.git.forge.messages import MessageInputs
from gitops_ctl.git.forge.model import MergeState, PullReview
from gitops_ctl.git.proposal.branch_name import build_branch_name
from gitops_ctl.git.proposal.model import EndReason, ProposalDecision, RefreshPolicy


@dataclass(frozen=True, slots=True)
class ProposalRequest:
    """The change that one Proposal requests.

    Attributes:
        inputs: the inputs for messages. The executor fills in the branch and notes.
        operation: the UID of the requesting operation.
        ended: see `model.DesiredChange`.
        reopen: the value of an unhandled reopen annotation, or an empty string.
    """

    inputs: MessageInputs
    operation: str
    ended: EndReason = ""
    reopen: str = ""
    refresh: RefreshPolicy = RefreshPolicy.ON_CONFLICT

    @property
    def edits(self) -> ProposedChange:
        return self.inputs.edits

    @property
    def first_branch(self) -> str:
        return build_branch_name(self.inputs.subject, purpose=self.inputs.purpose)


@dataclass(frozen=True, slots=True)
class ProposalOutcome:
    """The outcome of executing a Proposal once.

    Attributes:
        warning: a non-blocking problem to report.
        diff: the change as a unified diff, for plain Git.
    """

    decision: ProposalDecision
    reviews: tuple[PullReview, ...] = ()
    merge: MergeState | None = None
    head: str = ""
    warning: str = ""
    diff: str = ""
