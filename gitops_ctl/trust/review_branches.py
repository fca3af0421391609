"""The branches of a repository with review: the main one, and a branch `review/NAME` for each proposal."""

import re
import shlex
import unicodedata
from collections.abc import Collection, Sequence
from contextlib import suppress
from dataclasses import dataclass
from itertools import count
from typing import Final

from pygit2.enums import MergeFavor, MergeFlag

from gitops_ctl.api.names import POLICY_PATH
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import NotFound, Refused
from gitops_ctl.core.repository.git_cli import read_git_config, run_git, run_git_push
from gitops_ctl.core.repository.history import is_ancestor
from gitops_ctl.core.repository.tree import diff_trees
from gitops_ctl.trust.checkout import Checkout

PREFIX: Final = "review/"
FOLLOWED_SETTING: Final = "gitops-ctl.followedBranch"
"""The Git setting that names the followed branch, for a person who cannot ask the controller."""
_NAME_LENGTH: Final = 48
_SHORTEST_ID: Final = 7


@dataclass(frozen=True, slots=True)
class ProposedChange:
    """A `review/NAME` branch that waits for approval. `name` is without the prefix, and `head` is its commit."""

    name: str
    head: str

    @property
    def branch(self) -> str:
        return PREFIX + self.name

    @property
    def argument(self) -> str:
        """The name, quoted for a command that the user pastes into a shell. Anyone who can push chooses it."""
        return shlex.quote(self.branch if self.name.startswith("-") else self.name)


@dataclass(frozen=True, slots=True)
class ReviewBranches:
    """Lists, publishes, lands and deletes the proposals of one checkout.

    Attributes:
        main: the branch that the controller follows.
        remote: where the team shares its branches; empty if they are in the checkout itself.
        is_main_known: False if `main` is a guess, because the controller was not asked and HEAD is on another branch
            than the default one.
    """

    checkout: Checkout
    main: str
    remote: str
    is_main_known: bool = True

    @classmethod
    def find(cls, checkout: Checkout, *, followed: Sequence[str] = (), is_local: bool = False) -> ReviewBranches:
        """Find the main branch and the remote of a checkout.

        Args:
            followed: the branches that the controller follows, if they are known.
            is_local: the controller reads the checkout itself, so no remote is used.
        """
        main, is_known = _find_main(checkout, followed)
        return cls(checkout, main, "" if is_local else find_remote(checkout, main), is_known)

    @property
    def is_on_main(self) -> bool:
        return get_branch(self.checkout) == self.main

    def find_tip(self) -> str:
        """Return the newest known commit of the main branch. That is the remote's, unless the checkout is ahead."""
        local = self._read(f"refs/heads/{self.main}")
        shared = self._read(f"refs/remotes/{self.remote}/{self.main}")
        if not shared or (local and is_ancestor(self.checkout.store, shared, local)):
            return local or self.checkout.commit("HEAD")
        return shared

    def find_shared_tip(self) -> str:
        """Return the newest commit of the main branch that the controller can read."""
        return self._read(f"refs/remotes/{self.remote}/{self.main}") or self.find_tip()

    def require_known_main(self) -> None:
        """Raise Refused if `main` is a guess. Nothing may be merged into it then."""
        if self.is_main_known:
            return
        switch = "switch to the followed branch" if self.is_on_main else f"run `git switch {shlex.quote(self.main)}`"
        raise Refused(
            f"the controller cannot be asked which branch it follows, and {get_branch(self.checkout) or 'HEAD'} is not "
            "the default branch",
            code=ErrorCode.USAGE,
            hint=f"{switch}, or name the followed branch with `git config {FOLLOWED_SETTING} BRANCH`",
        )

    def uses_pull_requests(self, policy_path: str) -> bool:
        """Return True if review is on, and the reviews of a forge can approve a change."""
        if not self.remote or not self.requires_review(policy_path):
            return False
        return self.checkout.load_policy(self.find_tip(), policy_path).has_forge

    def requires_review(self, policy_path: str) -> bool:
        """Return True if the policy of the main branch has review on."""
        with suppress(NotFound):  # there is no policy
            return self.checkout.load_policy(self.find_tip(), policy_path).requires_review
        return False

    def fetch(self, *, everything: bool = False) -> None:
        """Fetch the main branch and the proposals, or all branches, from the remote, if there is one; raises Refused."""
        if self.remote:
            names = ("*",) if everything else (self.main, f"{PREFIX}*")
            specs = [f"+refs/heads/{name}:refs/remotes/{self.remote}/{name}" for name in names]
            self._run("fetch", "--quiet", "--prune", "--", self.remote, *specs, hint="check your access to the remote")

    def list_proposals(self) -> list[ProposedChange]:
        """Return the proposals that are not approved yet, by name."""
        tip = self.find_tip()
        store = self.checkout.store
        heads = sorted(self._list_heads().items())
        return [ProposedChange(name, head) for name, head in heads if not is_ancestor(store, head, tip)]

    def find_proposal(self, wanted: str) -> ProposedChange:
        """Return the proposal with this name or commit ID, or the only one if `wanted` is empty; raises NotFound."""
        proposals = self.list_proposals()
        if not proposals:
            raise NotFound("no change waits for approval", hint="propose one with `gitops-ctl commit`")
        if len(wanted) >= _SHORTEST_ID and (found := [item for item in proposals if item.head.startswith(wanted)]):
            return found[0]  # before names, so that no branch can pose as a commit that was reviewed
        is_id = re.fullmatch(r"[0-9a-f]{12,40}", wanted) is not None
        found = [item for item in proposals if not is_id and wanted in ("", item.name, item.branch)]
        if len(found) == 1:
            return found[0]
        message = f"no proposal is {wanted}; it may have changed since" if wanted else "several changes wait"
        raise NotFound(message, hint=f"name one of {format_list([item.argument for item in proposals])}")

    def choose_name(self, subject: str) -> str:
        """Return a name for a proposal with this subject, which no branch had at the last `fetch`."""
        letters = (letter for letter in unicodedata.normalize("NFKD", subject) if not unicodedata.combining(letter))
        name = re.sub(r"[^a-z0-9]+", "-", "".join(letters).casefold())[:_NAME_LENGTH].strip("-") or "change"
        taken = self._list_heads()
        return next(text for number in count(1) if (text := f"{name}-{number}" if number > 1 else name) not in taken)

    def publish(self, proposal: ProposedChange) -> str:
        """Create the branch of a proposal. With a remote, push it, and keep it locally only if it is checked out.

        Returns the forge's link for a pull request, or "".
        """
        link = ""
        ref = f"refs/heads/{proposal.branch}"
        is_current = get_branch(self.checkout) == proposal.branch
        if not is_current:
            self._run("fetch", "--quiet", ".", f"{proposal.head}:{ref}")  # unlike `branch -f`, it loses no commit
        if self.remote:
            hint = f"the proposal is made; send it with `{shlex.join(('git', 'push', self.remote, proposal.branch))}`"
            link = run_git_push("--", self.remote, f"{ref}:{ref}", directory=self.checkout.path, hint=hint)
            if not is_current:
                self._run("update-ref", "-d", ref, proposal.head)
        return link

    def land(self, approval: str) -> str:
        """Fast-forward the main branch to the commit `approval`, first on the remote and then in the checkout.

        Returns:
            Why the checkout stays behind although the remote has the approval; empty if both have it.

        Raises:
            Refused: the push failed, or without a remote the local update did. Nothing is approved then.
        """
        ref = f"refs/heads/{self.main}"
        if self.remote:
            hint = (
                "nothing is approved; run this command again. If the remote is a colleague's checkout, they first "
                "commit or stash their edits, and run `git config receive.denyCurrentBranch updateInstead`"
            )
            if self.uses_pull_requests(POLICY_PATH):
                hint = (
                    f"nothing is approved. If {self.main} is protected, approve and merge a pull request of the "
                    "proposal at the forge; otherwise run this command again"
                )
            self._run("push", "--quiet", "--", self.remote, f"{approval}:{ref}", hint=hint)
        try:
            if get_branch(self.checkout).startswith(PREFIX):
                self._run("switch", "--quiet", self.main)
            if self.is_on_main:
                self._run("merge", "--quiet", "--ff-only", approval)
            else:
                self._run("fetch", "--quiet", ".", f"{approval}:{ref}")
        except Refused as error:
            if not self.remote:
                error.hint = "nothing is approved; run `git stash`, then this command again, then `git stash pop`"
                raise
            return error.message
        return ""

    def delete(self, proposal: ProposedChange) -> None:
        """Delete a proposal's branch on the remote and locally. A branch that has got further commits is not deleted.

        Raises Refused if that is so on the remote.
        """
        ref = f"refs/heads/{proposal.branch}"
        if self._read(f"refs/remotes/{self.remote}/{proposal.branch}"):
            self._run("push", "--quiet", f"--force-with-lease={ref}:{proposal.head}", "--", self.remote, f":{ref}")
        if (local := self._read(ref)) and is_ancestor(self.checkout.store, local, proposal.head):
            self._run("branch", "--quiet", "-D", proposal.branch, hint=f"run `git switch {self.main}` first")

    def update_main(self) -> None:
        """Check out the newest commit of the main branch; raises Refused if there are uncommitted edits."""
        if run_git("status", "--porcelain", "--untracked-files=no", directory=self.checkout.path):
            raise Refused("the checkout has uncommitted edits", code=ErrorCode.USAGE, hint="run `git stash` first")
        tip = self.find_tip()
        self._run("switch", "--quiet", self.main)
        self._run("merge", "--quiet", "--ff-only", tip, hint="run `git pull --rebase` first")

    def plan_renewal(self, proposal: ProposedChange, *, resolved: Collection[str]) -> dict[str, bytes | None]:
        """Return the edits that carry a proposal over to the newest main branch, by path. None deletes the file.

        `resolved` are generated files, in which two changes to one device may conflict. The main branch wins there,
        because the caller generates them again. Any other conflict needs a person, and raises Refused.
        """
        store = self.checkout.store
        repository = self.checkout.repository
        tip = self.find_tip()
        conflicts = repository.merge_commits(tip, proposal.head, flags=MergeFlag(0)).conflicts or ()
        index = repository.merge_commits(tip, proposal.head, favor=MergeFavor.OURS, flags=MergeFlag(0))
        # A file that one side has deleted stays in conflict, whichever side is favored.
        in_conflict, remaining = (
            {side.path for sides in found for side in sides if side} for found in (conflicts, index.conflicts or ())
        )
        if paths := in_conflict.difference(resolved) | remaining:
            raise Refused(
                f"{self.main} has changed the same lines, in {format_list(sorted(paths))}",
                code=ErrorCode.USAGE,
                hint=f"run `gitops-ctl review withdraw {proposal.argument}`, make the edit again, and run `gitops-ctl commit`",
            )
        changes = diff_trees(store, store.links(tip).tree, str(index.write_tree(repository)))
        return {change.path: store.blob(change.new.id) if change.new else None for change in changes}

    def _list_heads(self) -> dict[str, str]:
        """Return the commit of each proposal by its name. The remote's branch goes before a local one."""
        names = list(self.checkout.repository.references)
        places = (f"refs/heads/{PREFIX}", f"refs/remotes/{self.remote}/{PREFIX}")
        return {ref.removeprefix(place): self._read(ref) for place in places for ref in names if ref.startswith(place)}

    def _read(self, ref: str) -> str:
        with suppress(NotFound):
            return self.checkout.commit(ref)
        return ""

    def _run(self, *arguments: str, hint: str = "") -> None:
        run_git(*arguments, directory=self.checkout.path, hint=hint)


def requires_review(checkout: Checkout, policy_path: str = POLICY_PATH) -> bool:
    """Return True if the main branch's trust policy requires review, so that a new commit becomes a proposal."""
    return ReviewBranches.find(checkout).requires_review(policy_path)


def list_waiting_proposals(checkout: Checkout) -> list[ProposedChange]:
    """Return the proposals that the checkout knows to be not approved yet; none while review is off."""
    branches = ReviewBranches.find(checkout)
    proposals = branches.list_proposals()
    return proposals if proposals and branches.requires_review(POLICY_PATH) else []


def is_own_proposal(checkout: Checkout, proposal: ProposedChange) -> bool:
    """Return True if the user made the last commit of a proposal, or Git does not know who the user is."""
    try:
        user = run_git("var", "GIT_COMMITTER_IDENT", directory=checkout.path)
    except Refused:
        return True
    return run_git("log", "-1", "--no-show-signature", "--format=<%ce>", proposal.head, directory=checkout.path) in user


def get_branch(checkout: Checkout) -> str:
    """Return the branch of HEAD; empty if it is on none."""
    return "" if checkout.repository.head_is_detached else checkout.repository.head.shorthand


def find_remote(checkout: Checkout, branch: str) -> str:
    """Return the remote that a branch is pushed to; empty if there is none."""
    names = [str(name) for name in checkout.repository.remotes.names()]
    remote = read_git_config(f"branch.{branch}.remote", directory=checkout.path)
    remote = remote or (names[0] if len(names) == 1 else "origin")
    return remote if remote in names else ""


def _find_main(checkout: Checkout, followed: Sequence[str]) -> tuple[str, bool]:
    """Return the main branch, and whether it is known to be the one that the controller follows."""
    current = get_branch(checkout)
    if followed:
        return current if current in followed else followed[0], True
    if configured := read_git_config(FOLLOWED_SETTING, directory=checkout.path):
        return configured, True

    local = sorted(name for name in checkout.repository.branches.local if not name.startswith(PREFIX))
    default = _find_default_branch(checkout, local)
    if current in ("", default) or current.startswith(PREFIX):
        return default or next(iter(local), "main"), bool(default)

    # This is a work branch, or one that a controller follows in place of the default branch.
    if not default or (_has_review(checkout, current) and not _has_review(checkout, default)):
        return current, False
    return default, False


def _has_review(checkout: Checkout, branch: str) -> bool:
    return ReviewBranches(checkout, branch, find_remote(checkout, branch)).requires_review(POLICY_PATH)


def _find_default_branch(checkout: Checkout, local: Sequence[str]) -> str:
    """Return the remote's default branch, or else main, master or the only one in `local`; empty if there is none."""
    place = f"refs/remotes/{find_remote(checkout, get_branch(checkout) or 'main')}/"
    references = checkout.repository.references
    names = set(references)
    target = str(references[f"{place}HEAD"].target) if f"{place}HEAD" in names else ""
    if target in names and not target.startswith(place + PREFIX):
        return target.removeprefix(place)
    for name in ("main", "master"):
        if name in local or place + name in names:
            return name
    return local[0] if len(local) == 1 else ""
