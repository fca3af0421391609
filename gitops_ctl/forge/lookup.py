"""Finds the pull request of one purpose: by its number, by its branch, by its marker (forges.md, section 9.4 and rule 6)."""

from dataclasses import dataclass, replace

from gitops_ctl.forge.adapter import ForgeAdapter
from gitops_ctl.forge.branchname import number_of
from gitops_ctl.forge.errors import ForbiddenOrMissing
from gitops_ctl.forge.marker import Marker, read_marker, search_text
from gitops_ctl.forge.model import Remembered
from gitops_ctl.forge.neutral import PullRequest, Repository
from gitops_ctl.forge.project import of_project


@dataclass(frozen=True, slots=True)
class PullLookup:
    """Reads only.  `first` is the name of our branch without a suffix, `base` the branch that the change is for."""

    forge: ForgeAdapter
    project: Repository
    purpose: str
    first: str
    base: str

    async def find(self, remembered: Remembered) -> tuple[PullRequest | None, Remembered]:
        """The pull request, and the memory without a number that is not ours any more."""
        branch = remembered.branch or self.first
        if remembered.number and (known := await self._known(remembered)) is not None:
            here = known if known.head.branch == branch else None
            if known.state == "open" or (here is not None and remembered.phase != "Pending"):
                return known, remembered
            # Another one was begun, under this name or the next: it was not recorded, or not made.
            return await self.open_one(branch) or await self._after(known, branch) or here, remembered
        return await self.open_one(branch) or await self._marked(), replace(remembered, number=0, url="")

    async def open_one(self, branch: str) -> PullRequest | None:
        """The open one of a branch."""
        found = await self.forge.find_open(branch, base=self.base)
        return of_project(found, self.project) if found is not None else None

    async def _known(self, remembered: Remembered) -> PullRequest | None:
        """The one that is remembered; None when the number is another's now.  A token that may not see it fails at the next call."""
        try:
            known = of_project(await self.forge.get(remembered.number), self.project)
        except ForbiddenOrMissing:
            return None
        branch = known.head.branch
        is_ours = branch == remembered.branch or number_of(branch, first=self.first) > 0
        return known if is_ours and not known.is_fork else None

    async def _after(self, known: PullRequest, branch: str) -> PullRequest | None:
        newer = (pr for pr in await self._all_marked() if pr.number > known.number and pr.head.branch == branch)
        return max(newer, key=lambda pr: pr.number, default=None)

    async def _marked(self) -> PullRequest | None:
        return max(await self._all_marked(), key=lambda pr: (pr.state == "open", pr.number), default=None)

    async def _all_marked(self) -> list[PullRequest]:
        fits = []
        for pr in await self.forge.find_by_marker(search_text(self.purpose)):
            marker = read_marker(of_project(pr, self.project).body)
            known = isinstance(marker, Marker) and marker.purpose == self.purpose
            if known and number_of(pr.head.branch, first=self.first) and not pr.is_fork and pr.base.branch == self.base:
                fits.append(pr)
        return fits
