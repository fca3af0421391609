"""Print what a commit will change before it is signed: each device's diff, the files, and the order of the writes."""

from gitops_ctl.cli.nac.diff_output import print_diffs
from gitops_ctl.cli.output import echo
from gitops_ctl.core.conditions import format_list
from gitops_ctl.devices.config.explain.commit_specs import ChangedSpecs
from gitops_ctl.workflows.changes.draft import CommitDraft
from gitops_ctl.workflows.changes.preview import ChangePreview


def print_review(draft: CommitDraft, changed: ChangedSpecs, preview: ChangePreview) -> None:
    """Print the preview of an unsigned commit: the diff of each device, and the files that change or are left out.

    It also names the devices that are not enforced and so will not be written, and says if the cluster could not be
    read.
    """
    print_diffs(preview.diffs)
    for line in preview.caveats:
        echo(line)

    configs = {spec.file for spec in (*changed.before, *changed.after)}
    others = [file.path + ("" if file.new else " (deleted)") for file in changed.files if file.path not in configs]
    counted = [f"{len(configs)} configuration {'file' if len(configs) == 1 else 'files'}"] if configs else []
    echo("", "The commit changes:", *(f"  {line}" for line in (*others, *counted)))
    print_left_out(draft)

    for line in preview.schedule:
        echo(line)


def print_left_out(draft: CommitDraft) -> None:
    """Name the untracked files that are not committed."""
    if draft.left_out:
        echo(f"Untracked files that are not included (`git add` includes one): {format_list(draft.left_out)}")
