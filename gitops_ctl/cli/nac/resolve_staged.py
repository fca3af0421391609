"""The part of `gitops-ctl nac resolve` that reads and writes Git's index, for a pre-commit hook."""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

from gitops_ctl.cli.commit.carried import ask_in_hook, note_resolved_head, show_carried
from gitops_ctl.cli.commit.checks import report_copies, report_data_warnings, require_valid_data
from gitops_ctl.cli.nac.options import show_problems
from gitops_ctl.cli.output import echo
from gitops_ctl.core.conditions import format_list
from gitops_ctl.documents.nac.export import ExportPlan
from gitops_ctl.trust.checkout import open_checkout
from gitops_ctl.workflows.changes.draft import STAND_IN_IDENTITY, plan_resolved_files
from gitops_ctl.workflows.changes.new_values import list_new_values, require_no_new_value
from gitops_ctl.workflows.projects.resolve import DirectoryUpdate
from gitops_ctl.workflows.projects.staged import StagedFiles
from gitops_ctl.workflows.projects.trees import find_resolved_files


@contextmanager
def open_staged(directory: Path) -> Iterator[StagedFiles]:
    """Open the index of the repository that contains `directory`."""
    with open_checkout(directory) as checkout:
        yield StagedFiles(checkout)


def plan_all(staged: StagedFiles) -> list[DirectoryUpdate]:
    """Plan the update of every directory of resolved files in the index. An error in the data ends the command."""
    note_resolved_head(staged.checkout)
    resolved = find_resolved_files(staged.tree)
    updates = plan_resolved_files(staged.checkout, staged.tree, resolved, enforced=None)
    if resolved.controllers:
        from gitops_ctl.workflows.projects.controllers import plan_controller_updates  # noqa: PLC0415 - loads the adapters

        updates += plan_controller_updates(staged.tree.files, resolved.controllers, enforced=None)
    report_copies(resolved)
    require_valid_data(staged.checkout, updates)
    return updates


def write_plans(
    staged: StagedFiles, plans: Sequence[ExportPlan], *, stages: bool, updates: Sequence[DirectoryUpdate] = ()
) -> None:
    """Write the planned files, and name those that stay as they are in the working tree.

    `updates` are those that made the plans, if they cover the whole repository.

    Raises:
        Refused: the commit has a new secret or a cut value, or carries along a colleague's change; nothing is
            written. Or it starts to enforce a device that would keep deleted values, which needs an answer.
    """
    checkout = staged.checkout
    tree = staged.build_tree(plans)
    parents = staged.list_parents()
    errors = list_new_values(checkout.store, parents, tree, updates=updates, cache=checkout.documents)
    show_problems(errors[1:], checkout.path)  # the refusal has the first
    require_no_new_value(errors)

    report_data_warnings(checkout, updates, device="")
    ask_in_hook(checkout, show_carried(checkout, parents, tree, is_resolved=bool(updates)))

    if kept := staged.write(plans, stages=stages):
        echo(f"note: {format_list(kept)} has edits that are not staged, so its working copy is left as it is", err=True)

    if commit := staged.build_enforcing_commit(STAND_IN_IDENTITY):
        from gitops_ctl.cli.commit.removals import choose_removal  # noqa: PLC0415 - few commits enforce a device
        from gitops_ctl.devices.config.explain.commit_specs import load_changed_specs  # noqa: PLC0415
        from gitops_ctl.workflows.changes.deleted_values import find_unanswered, list_newly_enforced  # noqa: PLC0415

        store = checkout.store
        specs = list_newly_enforced(load_changed_specs(store, checkout.commit("HEAD"), commit))
        choose_removal([*find_unanswered(store, commit, specs).values()], None, may_ask=False)
