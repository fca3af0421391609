"""What the manager has checked and posted for the open pull requests of one GitSource."""

from dataclasses import dataclass, field
from datetime import datetime

from gitops_ctl.git.forge.model import StatusState
from gitops_ctl.trust.verify.reviews import Review


@dataclass(frozen=True, slots=True)
class CheckInputs:
    """What the result of a check depends on. `base` is the accepted commit, and `tip` that of the base branch."""

    head: str = ""
    base: str = ""
    tip: str = ""
    recover_command: str = ""
    reviews: tuple[Review, ...] = ()
    methods: frozenset[str] = frozenset()


@dataclass(slots=True)
class TrackedPull:
    """The state of one open pull request. `status` is None until there is something to say about its head."""

    inputs: CheckInputs = CheckInputs()
    updated: datetime | None = None
    """When the pull request was last updated, as of the last read of its reviews."""
    reviews_due_s: float = 0.0
    counts_reviews: bool = False
    status: tuple[StatusState, str] | None = None
    status_sent: tuple[StatusState, str] | None = None
    status_due_s: float = 0.0
    comment: str = ""
    comment_sent: str = ""
    commented: tuple[str, StatusState] | None = None
    """The head and state of the comment, if the last attempt to post it succeeded."""
    comment_due_s: float = 0.0
    failures: int = 0
    check_due_s: float = 0.0

    def set_comment(self, text: str, state: StatusState) -> None:
        """Queue a comment. It is due at once if the posted one is about another head, or contradicts `state`."""
        self.comment = text
        if self.commented not in (None, (self.inputs.head, state)):
            self.comment_due_s = 0.0


@dataclass(slots=True)
class PublishedState:
    """The in-memory record of what was posted for one source. After a restart, the forge is queried.

    Attributes:
        denied: the kinds of call whose denial was reported, and `project` if that is unavailable.
        base: the state of the base branch when `due_s` was set.
        methods: the merge methods that the forge offers.
        noticed: the pull requests with activity since the last pass began; None if the project had none.
    """

    due_s: float = 0.0
    base: tuple[object, ...] = ()
    pulls: dict[int, TrackedPull] = field(default_factory=dict)
    denied: set[str] = field(default_factory=set)
    methods: frozenset[str] = frozenset()
    methods_due_s: float = 0.0
    noticed: frozenset[int] | None = None

    def apply_noticed(self) -> None:
        """Make a pass due if the project had activity, with the reviews of the pull requests that it was about."""
        if self.noticed is None:
            return
        self.due_s = 0.0
        for number in self.noticed & self.pulls.keys():
            self.pulls[number].reviews_due_s = 0.0
        self.noticed = None

    def request_poll(self) -> None:
        """Have the next pass read everything from the forge, and repeat the checks that could not run."""
        self.due_s = 0.0
        self.methods_due_s = 0.0
        for pull in self.pulls.values():
            pull.reviews_due_s = 0.0
            if pull.failures:
                pull.check_due_s = 0.0
