"""Commits edits of the vty lines, their ACL and method lists, and judges them by whether the administrator gets in."""

import random
import subprocess
from collections import Counter
from collections.abc import Callable, Sequence

from gitops_ctl.workflows.twins.seed import render_seed
from tests.support.devices.campus.logins import (
    LOGINS,
    RISKY_LOGIN_EDITS,
    SOUND_LOGIN_EDITS,
    LoginEditor,
    admits_administrator,
)
from tests.support.devices.campus.rules import Rule, require
from tests.support.devices.campus.system import CampusSystem, CommandResult


class LoginChanges:
    """It has random numbers of its own, so that the rest of a seed's story stays the same."""

    def __init__(self, system: CampusSystem, seed: int, counts: Counter[str]) -> None:
        self._system = system
        self._draw = random.Random(f"logins {seed}")
        self._counts = counts

    def configure_by_hand(self) -> None:
        for switch in self._system.network.switches.values():
            switch.edit(render_seed(LOGINS, switch.profile))
            with switch.access() as datastores:
                datastores.startup = datastores.running

    def change_sometimes(self) -> None:
        if self._draw.random() < 0.2:
            self.change(self._draw.choices(SOUND_LOGIN_EDITS + RISKY_LOGIN_EDITS, k=2))

    def change(self, edits: Sequence[Callable[[LoginEditor], None]]) -> None:
        """Commit the edits on a healthy campus. If they wait for a consent, revert them."""
        self._system.note(f"edits: {', '.join(edit.__name__ for edit in edits)}")
        editor = LoginEditor(self._system.checkout, self._draw)
        for edit in edits:
            edit(editor)
        editor.save()
        head = self._git("rev-parse", "HEAD")
        preview = self._run_successfully("commit", "--yes")
        if self._git("rev-parse", "HEAD") == head:
            return

        followed = self._system.run("follow")
        self.judge()
        is_held = "Blocked (ConsentRequired)" in followed.text
        require(Rule.PREVIEW_IS_EXACT, is_held == ("lock people out" in preview.text), preview.text)
        self._counts["logins: held" if is_held else "logins: landed"] += 1
        if not is_held:
            require(Rule.HARMLESS_LANDS, followed.code == 0, followed.text)
            return

        require(Rule.SOUND_IS_NOT_HELD, not set(edits) <= set(SOUND_LOGIN_EDITS), followed.text)
        self._git("revert", "--no-commit", "HEAD")
        self._run_successfully("commit", "--yes")
        self._run_successfully("follow")

    def judge(self) -> None:
        """The team never gives the consent for a lockout, so the administrator must always get in."""
        for name, switch in self._system.network.switches.items():
            with switch.access() as datastores:
                require(Rule.ADMINISTRATOR_LOGS_IN, admits_administrator(datastores.show_ios()), name)

    def _run_successfully(self, *arguments: str) -> CommandResult:
        done = self._system.run(*arguments)
        require(Rule.STEP_WORKS, done.code == 0, done.text)
        return done

    def _git(self, *arguments: str) -> str:
        return subprocess.check_output(["git", *arguments], cwd=self._system.checkout, text=True)
