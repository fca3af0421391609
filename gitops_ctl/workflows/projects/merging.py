"""Resolved files in a checkout where Git is at work: in a hook, or in a merge, rebase or revert that has stopped."""

import os
from pathlib import Path
from typing import Final

from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.repository.git_cli import run_git, run_git_on_index
from gitops_ctl.documents.nac.export import ExportPlan

_CONTINUE_BY_STATE_FILE: Final = {
    "rebase-merge": "git rebase --continue",
    "rebase-apply/rebasing": "git rebase --continue",
    "MERGE_HEAD": "git commit -S --no-edit",
}


def is_run_as_hook() -> bool:
    """Return True while Git makes a commit. It tells its hooks which index that commit is made from."""
    return bool(os.environ.get("GIT_INDEX_FILE"))


def find_continue_command(git_directory: Path) -> str:
    """Return the command that commits a stopped merge or rebase; empty if there is none."""
    return next((command for name, command in _CONTINUE_BY_STATE_FILE.items() if (git_directory / name).exists()), "")


def stage_repaired_files(checkout: Path, plan: ExportPlan) -> str:
    """Stage the files of a written plan if Git waits for conflicts to be settled, and return the user's next step.

    Files without a conflict are staged too, since Git would otherwise commit their stale content. At any other time,
    nothing is staged and the result is empty.
    """
    git_directory = checkout / ".git"
    if git_directory.is_file():  # a linked worktree, or a submodule
        git_directory = checkout / git_directory.read_text().removeprefix("gitdir:").strip()
    command = find_continue_command(git_directory)
    # Git prepares MERGE_MSG for a stopped revert, cherry-pick or squash too.
    if not command and not (git_directory / "MERGE_MSG").exists():
        return ""

    planned = map(os.path.normpath, (*plan.created, *plan.changed, *plan.removed, *plan.unchanged))
    names = b"".join(os.fsencode(path) + b"\0" for path in planned if not path.startswith("../"))
    if not names:
        return ""
    arguments = ("update-index", "--add", "--remove", "-z", "--stdin")
    run_git_on_index(*arguments, directory=checkout, index=git_directory / "index", data=names)

    last_step = f"run `{command or 'gitops-ctl commit'}`"
    if unstaged := set(run_git("diff", "--name-only", "-z", directory=checkout).split("\0")) - {""}:
        return f"finish and `git add` {format_list(sorted(unstaged))}, then {last_step}"
    return last_step
