"""Whether the controller completes a pull request by writing its resolved files, and the comment's words for that."""

import enum
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Final

from gitops_ctl.git.forge.messages import format_code

_MAX_DETAIL: Final = 500


class Obstacle(enum.Enum):
    """Why the controller pushes nothing to a pull request that lacks its resolved files."""

    FORK = enum.auto()
    UNSIGNED = enum.auto()
    WEB_EDIT = enum.auto()
    NEW_VALUE = enum.auto()
    STALE_BASE = enum.auto()
    CONFLICT = enum.auto()
    HAND_EDIT = enum.auto()
    GROUP = enum.auto()
    ERRORS = enum.auto()
    REPEATED = enum.auto()
    UNPROTECTED = enum.auto()
    MAIN_BRANCH = enum.auto()
    REJECTED = enum.auto()
    PUSH_FAILED = enum.auto()


_EXPLANATIONS: Final = {
    Obstacle.FORK: "the branch is in a fork. Push it to this repository",
    Obstacle.UNSIGNED: "not all commits are signed by people in the trust policy. Sign them, and push again",
    Obstacle.WEB_EDIT: (
        "the forge has signed an edit, as its web editor does. That needs `merges.allowForgeCommits: true` in the "
        "trust policy. Without it, make the edit in a clone, with a signed commit"
    ),
    Obstacle.NEW_VALUE: "the data has a written-out secret or a cut value. Correct it as the error below says",
    Obstacle.STALE_BASE: (
        "the resolved files of the base branch are out of date, and this pull request would carry that change along. "
        "First merge the controller's pull request that writes them, or revert the commit that changed the data or edited those files"
    ),
    Obstacle.CONFLICT: (
        "something that people set conflicts with the base branch. Merge the base branch into this one and settle "
        "that. In a resolved file, take the configuration of either side as a whole"
    ),
    Obstacle.HAND_EDIT: (
        "a person has edited generated fields, and that edit would be lost. Make it in the data, and restore those "
        "fields as they were"
    ),
    Obstacle.GROUP: (
        "they would lose the `checks.group` that this branch sets. Take it out, and set it after the controller's commit"
    ),
    Obstacle.ERRORS: "the result has an error. Correct it, and push again",
    Obstacle.REPEATED: "it has written them for this data already, with another result. Drop that commit, and push",
    Obstacle.UNPROTECTED: (
        "they need an approval, and nothing would stop a merge without one. Let the forge require this check, or "
        "turn review on"
    ),
    Obstacle.MAIN_BRANCH: "this is the default branch, or one that a GitSource follows. Use a branch of your own",
    Obstacle.REJECTED: "the merge would be rejected, whoever approved it",
    Obstacle.PUSH_FAILED: "its commit could not be signed or pushed",
}


@dataclass(frozen=True, slots=True)
class Completion:
    """How a pull request gets its resolved files. One of `tree`, `obstacle` and `commit` is set.

    Attributes:
        tree, merges_base: the commit that is due on top of the head, and whether the base is its second parent.
        detail: the file or the message behind the obstacle.
        commit: the completing commit that the branch ends with.
        voids_review: the pull request has a review of an earlier commit, and no approval of that one.
    """

    tree: str = ""
    merges_base: bool = False
    obstacle: Obstacle | None = None
    detail: str = ""
    commit: str = ""
    voids_review: bool = False


def format_completion(completion: Completion | None) -> Iterator[str]:
    """Yield the comment's lines on what the controller has pushed, or on why it has not."""
    if completion is None:
        return
    if completion.obstacle:
        yield ""
        yield f"**gitops-ctl has not written the resolved files**, because {_EXPLANATIONS[completion.obstacle]}."
        if completion.detail:
            yield ""
            yield format_code(completion.detail, limit=_MAX_DETAIL)
    elif completion.commit:
        merged = "merged the base branch and " if completion.merges_base else ""
        approval = "Someone who did not write the change must approve it."
        if completion.voids_review:
            approval = "Earlier reviews do not cover it, so **a new approval is due**."
        yield ""
        yield (
            f"**gitops-ctl has {merged}written the resolved files**, in {format_code(completion.commit[:12])}. "
            f"{approval} If you have a clone, run `git pull` before you commit again."
        )
