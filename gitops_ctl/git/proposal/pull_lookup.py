"""Find a Proposal's pull request by number, branch or marker."""

from dataclasses import dataclass, replace

from gitops_ctl.git.forge.adapter import ForgeAdapter
from gitops_ctl.git.forge.errors import ForbiddenOrMissing, RepositoryUnavailable
from gitops_ctl.git.forge.marker import Marker, get_search_text, read_marker
from gitops_ctl.git.forge.model import ForgeRepository, PullRequest
from gitops_ctl.git.forge.project import require_in_project
from gitops_ctl.git.proposal.branch_name import parse_suffix
from gitops_ctl.git.proposal.model import ProposalRecord


@dataclass(frozen=True, slots=True)
class PullLookup:
    """Finds the pull request of a Proposal on the forge, without changing anything.

    `first` is the Proposal's branch name without a number suffix, and `base` is the target branch.
    """

    forge: ForgeAdapter
    project: ForgeRepository
    purpose: str
    first: str
    base: str

    async def find(self, record: ProposalRecord) -> tuple[PullRequest | None, ProposalRecord]:
        """Find the Proposal's pull request by its recorded number, its branch or the marker in its body.

        Returns it or None, and the record, whose number and URL are cleared if they are no longer valid.
        """
        branch = record.branch or self.first
        if record.number and (known := await self._get_recorded(record)) is not None:
            on_branch = known if known.head.branch == branch else None
            if known.state == "open" or (on_branch is not None and record.phase != "Pending"):
                return known, record
            # A newer pull request was started on this branch or the next, but was not recorded or not created.
            return await self.find_open(branch) or await self._find_newer(known, branch) or on_branch, record
        return await self.find_open(branch) or await self._find_marked(), replace(record, number=0, url="")

    async def find_open(self, branch: str) -> PullRequest | None:
        """Return the open pull request of a branch, or None."""
        pull = await self.forge.find_open(branch, base=self.base)
        return require_in_project(pull, self.project) if pull is not None else None

    async def _get_recorded(self, record: ProposalRecord) -> PullRequest | None:
        """Fetch the pull request with the recorded number. Return None if it is missing or is not this Proposal's.

        A token that lacks access also gives None; the next call to the forge then fails.
        """
        try:
            known = require_in_project(await self.forge.get(record.number), self.project)
        except ForbiddenOrMissing:
            return None
        branch = known.head.branch
        is_ours = branch == record.branch or parse_suffix(branch, first=self.first) > 0
        return known if is_ours and not known.is_fork else None

    async def _find_newer(self, known: PullRequest, branch: str) -> PullRequest | None:
        newer = (pr for pr in await self._list_marked() if pr.number > known.number and pr.head.branch == branch)
        return max(newer, key=lambda pr: pr.number, default=None)

    async def _find_marked(self) -> PullRequest | None:
        return max(await self._list_marked(), key=lambda pr: (pr.state == "open", pr.number), default=None)

    async def _list_marked(self) -> list[PullRequest]:
        matches = []
        for pr in await self.forge.find_by_marker(get_search_text(self.purpose)):
            marker = read_marker(require_in_project(pr, self.project).body)
            has_purpose = isinstance(marker, Marker) and marker.purpose == self.purpose
            if (
                has_purpose
                and parse_suffix(pr.head.branch, first=self.first)
                and not pr.is_fork
                and pr.base.branch == self.base
            ):
                matches.append(pr)
        return matches


def require_same_project(project: ForgeRepository, record: ProposalRecord) -> None:
    """Check that `project` has the repository ID that the Proposal was pushed to, as anyone can claim a freed name.

    Nothing is checked before the first push.

    Raises:
        RepositoryUnavailable: the name now belongs to a different repository.
    """
    if (record.head or record.pushing) and record.repository_id not in ("", project.id):
        raise RepositoryUnavailable(
            f"{project.full_name} is now repository {project.id}, but the change was proposed to repository "
            f"{record.repository_id}; if it was recreated on purpose, run `gitops-ctl proposal reopen`"
        )
