"""Judges both green marks of a team's pull requests, from Gitea's API and the consoles of the simulated switches."""

import os
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any
from unittest import mock

from gitops_ctl.lab.devices.failures import send_request
from gitops_ctl.lab.devices.state import LabDirectory
from tests.support.git.forge.pull_team import Member, PullTeam
from tests.support.waiting import block_until

_DEADLINE_S = 240


@dataclass
class Pull:
    """A pull request that puts the unique text `marker` on `switches`.

    Attributes:
        heads: each commit that was its head.
        approved: the heads that another person with the role approved.
        merge: the commit that the forge made.
    """

    author: Member = field(repr=False)
    branch: str
    marker: str
    switches: tuple[str, ...] = ()
    number: int = 0
    heads: list[str] = field(default_factory=list)
    approved: set[str] = field(default_factory=set)
    merge: str = ""

    @property
    def is_approved(self) -> bool:
        return self.heads[-1] in self.approved


class PullRequestInvariants:
    """Checks the invariants whenever the test waits.

    Attributes:
        undelivered: merged, and expected to turn green.
        lost: merged, and never to turn green.
        unpowered: the switches that are off.
    """

    def __init__(self, team: PullTeam) -> None:
        self._team = team
        with mock.patch.dict(os.environ, team.lead.terminal.environment, clear=True):
            self._lab = LabDirectory("example")
        self.pulls: list[Pull] = []
        self.undelivered: list[Pull] = []
        self.lost: list[Pull] = []
        self.unpowered: set[str] = set()

    def has_text(self, switch: str, text: str) -> bool:
        return switch not in self.unpowered and text in send_request(self._lab, "read", name=switch)

    def find_comment(self, pull: Pull, kind: str) -> dict[str, Any]:
        """Return the one comment of the kind `check` or `delivery`. Its body is empty if there is none."""
        comments = self._team.call(self._team.lead, "GET", f"/issues/{pull.number}/comments")
        found = [comment for comment in comments if f"<!-- gitops-ctl:{kind} -->" in comment["body"]]
        assert len(found) <= 1, pull
        return found[0] if found else {"body": ""}

    def wait_until(self, pull: Pull, condition: Callable[[], object]) -> None:
        def check_and_read() -> object:
            self._check_switches()
            return condition()

        try:
            block_until(check_and_read, timeout_s=_DEADLINE_S)
        except AssertionError as error:
            error.add_note(self.describe(pull))
            raise

    def wait_for_deliveries(self) -> None:
        for pull in list(self.undelivered):
            self.wait_until(pull, lambda pull=pull: pull not in self.undelivered)

    def describe(self, pull: Pull) -> str:
        check = self._team.get_status(pull.heads[-1], "check")
        verdict = pull.merge and self._team.get_status(pull.merge, "verdict")
        comments = (self.find_comment(pull, kind)["body"] for kind in ("check", "delivery"))
        return "\n".join((f"{pull}: {check} {verdict}", *comments))

    def check_history(self) -> None:
        """Look at every status that was ever posted, since a wrong one may have been replaced between two looks."""
        for pull in self.pulls:
            for head in set(pull.heads) - pull.approved:
                assert "success" not in self._list_states(head, "check"), self.describe(pull)
        for pull in self.lost:
            assert "success" not in self._list_states(pull.merge, "verdict"), self.describe(pull)

    def _check_switches(self) -> None:
        # The oldest turns green next, and the newest is the most likely to do so too early.
        for pull in self.undelivered[:1] + self.undelivered[1:][-1:]:
            if self._team.get_state(pull.merge, "verdict") == "success":
                assert all(self.has_text(name, pull.marker) for name in pull.switches), self.describe(pull)
                self.undelivered.remove(pull)

        for pull in self.lost:
            if not pull.is_approved:
                assert not any(self.has_text(name, pull.marker) for name in pull.switches), self.describe(pull)

    def _list_states(self, commit: str, name: str) -> set[str]:
        statuses = self._team.call(self._team.lead, "GET", f"/statuses/{commit}?limit=50")
        assert len(statuses) < 50
        return {item["status"] for item in statuses if item["context"] == f"gitops-ctl/{name}"}
