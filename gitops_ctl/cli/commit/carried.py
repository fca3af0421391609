"""Say whose unresolved change of the data a commit would carry along, and ask. For `commit` and for the hook."""

import sys
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING, Final

import click

from gitops_ctl.cli.output import confirm, echo
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.repository.git_cli import read_git_config, run_git
from gitops_ctl.core.repository.tree import diff_trees
from gitops_ctl.devices.config.explain.commit_specs import ChangedSpecs
from gitops_ctl.documents.check.cache import CheckCache
from gitops_ctl.trust.checkout import Checkout
from gitops_ctl.workflows.projects.resolve_cache import ResolveCache, is_tree_unchanged, open_resolve_cache
from gitops_ctl.workflows.projects.trees import open_tree
from gitops_ctl.workflows.projects.unresolved import UnresolvedChange, find_unresolved_changes

if TYPE_CHECKING:
    from gitops_ctl.workflows.changes.network_report import NetworkReport

_SETTING: Final = "gitops-ctl.carry"
"""Git's setting with the commits that the user has agreed to carry along. It is the answer without a terminal."""
_QUESTION: Final = "Carry that change along?"
_TREES_SCOPE: Final = "\0resolved trees"
_KEPT_TREES: Final = 20


def show_carried(
    checkout: Checkout, parents: Sequence[str], tree: str, *, is_resolved: bool = True
) -> list[UnresolvedChange]:
    """Print and return the unresolved changes that a commit of `tree` would be the first to resolve.

    `is_resolved` says that all resolved files of `tree` match its data.
    """
    store = checkout.store
    trees = {parent: store.links(parent).tree for parent in parents}
    changed = [{change.path for change in diff_trees(store, earlier, tree)} for earlier in trees.values()]

    resolved = _load_resolved_trees(checkout)
    if is_resolved:
        _remember_resolved(checkout, tree)

    with open_resolve_cache(checkout.path) as cache:
        known = ResolveCache(cache.program, dict(cache.results), validates=False)
    carried = [
        change
        for parent in parents
        if trees[parent] not in resolved
        for change in find_unresolved_changes(store, parent, set.intersection(*changed), known)
    ]

    if carried:
        echo("This commit carries along a change of the data that was committed without its resolved files:", err=True)
    for change in carried:
        echo(f"  {_describe(checkout, change)}, for {format_list(sorted(change.files), limit=3)}", err=True)
    return carried


def note_resolved_head(checkout: Checkout) -> None:
    """Remember that HEAD has no unresolved change, if the last resolve shows that. Call it before the next one."""
    if checkout.repository.head_is_unborn:
        return
    tree = checkout.store.links(checkout.commit("HEAD")).tree
    if tree not in _load_resolved_trees(checkout) and is_tree_unchanged(checkout.path, open_tree(checkout.store, tree)):
        _remember_resolved(checkout, tree)


def _load_resolved_trees(checkout: Checkout) -> list[str]:
    """Return the last trees whose resolved files matched their data. They need not be resolved again."""
    return CheckCache(checkout.path.resolve(), scope=_TREES_SCOPE).load_as(list[str]) or []


def _remember_resolved(checkout: Checkout, tree: str) -> None:
    trees = dict.fromkeys((tree, *_load_resolved_trees(checkout)))
    CheckCache(checkout.path.resolve(), scope=_TREES_SCOPE).save(list(trees)[:_KEPT_TREES])


def ask_in_commit(
    checkout: Checkout,
    carried: Sequence[UnresolvedChange],
    changed: ChangedSpecs,
    report: NetworkReport | None,
    *,
    yes: bool,
) -> None:
    """Ask before `commit` carries along a colleague's change, or an outage. `yes` answers only without an outage."""
    risky = _list_with_outage(carried, changed, report)
    asked = _list_unanswered(checkout, risky if yes else [*risky, *_list_foreign(checkout, carried)])
    if asked and yes:
        raise _build_refusal(checkout, asked, carried, "it may cause the outage above, and --yes is no answer to that")
    if asked and not sys.stdin.isatty():
        hint = "review the change above, then pass --yes"
        confirm(_QUESTION, hint=f"{_format_answer(carried)}, and {hint}" if risky else hint)
    elif asked:
        click.confirm(_QUESTION, abort=True)


def ask_in_hook(checkout: Checkout, carried: Sequence[UnresolvedChange]) -> None:
    """Ask before the hook carries along a colleague's change. Raises Refused if there is no terminal to ask on."""
    asked = _list_unanswered(checkout, _list_foreign(checkout, carried))
    if not asked:
        return

    answer = _read_terminal_answer()
    if answer is None:
        raise _build_refusal(checkout, asked, carried, "the hook has no terminal to ask on")
    if answer not in ("y", "yes"):
        raise click.Abort


def _read_terminal_answer() -> str | None:
    """Ask on the user's terminal, since Git gives a hook no input. Return None if nobody would see the question."""
    if sys.stderr.isatty():
        with suppress(OSError), Path("/dev/tty").open(encoding="utf-8", errors="replace") as terminal:
            sys.stderr.write(f"`gitops-ctl plan` shows what it does. {_QUESTION} [y/N]: ")
            sys.stderr.flush()
            return terminal.readline().strip().lower()
    return None


def _list_with_outage(
    carried: Sequence[UnresolvedChange], changed: ChangedSpecs, report: NetworkReport | None
) -> list[UnresolvedChange]:
    """Return the changes that touch a switch at which an outage has its cause."""
    if report is None:
        return []

    devices = set()
    for item in report.consequences:
        if item.needs_consent:
            ends = [name for cause in item.causes for name in (cause.device, cause.peer)]
            devices.update(ends or [item.device])
    files = {spec.file for spec in (*changed.before, *changed.after) if spec.device in devices}
    return [change for change in carried if change.files & files]


def _list_foreign(checkout: Checkout, carried: Sequence[UnresolvedChange]) -> list[UnresolvedChange]:
    if not carried:
        return []

    # With `--amend`, Git gives a hook the author of the amended commit. Only the committer is the user.
    identity = ""
    with suppress(Refused):
        identity = run_git("var", "GIT_COMMITTER_IDENT", directory=checkout.path)

    def is_own(change: UnresolvedChange) -> bool:
        author = checkout.store.commit(change.commit).author
        return change.is_exact and identity.startswith(f"{author.name} <{author.email}>")

    return [change for change in carried if not is_own(change)]


def _list_unanswered(checkout: Checkout, changes: Sequence[UnresolvedChange]) -> list[UnresolvedChange]:
    agreed = read_git_config(_SETTING, directory=checkout.path).split(",") if changes else []
    return [change for change in changes if change.commit[:12] not in agreed]


def _describe(checkout: Checkout, change: UnresolvedChange) -> str:
    if not change.is_exact:
        return f"{change.commit[:12]} or an earlier commit"
    commit = checkout.store.commit(change.commit)
    return f"{commit.id[:12]} {commit.subject} ({commit.author.name})"


def _format_answer(carried: Sequence[UnresolvedChange]) -> str:
    return f"to carry it along, run `git config {_SETTING} {','.join(change.commit[:12] for change in carried)}`"


def _build_refusal(
    checkout: Checkout, asked: Sequence[UnresolvedChange], carried: Sequence[UnresolvedChange], why: str
) -> Refused:
    changes = format_list([_describe(checkout, change) for change in asked], limit=3)
    return Refused(
        f"nothing was committed: this would carry along the unresolved change {changes}; {why}",
        code=ErrorCode.NAC_RESOLVED_STALE,
        hint=f"{_format_answer(carried)} and commit again; or let its author resolve or revert it first",
    )
