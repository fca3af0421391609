"""Finish a `git revert --no-commit`: name the commit for what it takes back, and keep enforcing on.

If a commit both edited the data and began to enforce it, Git would also take back `driftPolicy: revert`. The devices that
have the edit would then keep it, and be only compared.
"""

from itertools import takewhile
from pathlib import Path

from gitops_ctl.api.names import DRIVER_BY_CONFIG_KIND
from gitops_ctl.core.json_value import JsonObject, get_object, get_str
from gitops_ctl.core.repository.git_cli import run_git
from gitops_ctl.core.repository.tree import diff_trees, find_entry
from gitops_ctl.documents.loader import load
from gitops_ctl.documents.nac.files import ProjectFiles
from gitops_ctl.documents.nac.spacing import format_spaced, is_spaced
from gitops_ctl.documents.nac.writer import format_yaml
from gitops_ctl.trust.checkout import Checkout
from gitops_ctl.trust.emergency.switch_data import GENERATED_FIELDS, SwitchDataFiles, get_generated, list_settings
from gitops_ctl.workflows.projects.trees import RepositoryTree, ResolvedFiles, open_commit_tree


def list_kept_enforced(checkout: Checkout, tree: RepositoryTree, resolved: ResolvedFiles) -> list[str]:
    """Return the configurations that HEAD enforces, and that the uncommitted revert in `tree` would only compare.

    It is empty if the revert changes no configuration itself: to stop enforcing is then all that it is for.
    """
    if not _is_reverting(checkout):
        return []

    changed = run_git("diff", "--name-only", "-z", "HEAD", directory=checkout.path).split("\0")
    paths = {path for paths in resolved.devices.values() for path in paths} | {
        item.file for item in resolved.controllers
    }
    head = open_commit_tree(checkout.store, checkout.commit("HEAD")).files
    pairs = [(_read(head, path), _read(tree.files, path)) for path in sorted(paths.intersection(changed))]
    if all(_get_content(old) == _get_content(new) for old, new in pairs):
        return []
    return [
        get_str(new, "metadata", "name")
        for old, new in pairs
        if _get_policy(old) in ("revert", "apply") and _get_policy(new) == "report"
    ]


def plan_kept_files(checkout: Checkout) -> dict[str, bytes | None]:
    """Return the edits that limit an uncommitted revert to switch data and generated fields, as an emergency must be.

    A file that was edited after the revert is left alone.
    """
    if not _is_reverting(checkout):
        return {}

    store = checkout.store
    head = store.links(checkout.commit("HEAD")).tree
    reverted = store.links(checkout.commit("REVERT_HEAD"))
    before = store.links(reverted.parents[0]).tree
    data = SwitchDataFiles(store, head, before)
    staged, edited = (
        set(run_git("diff", *options, "--no-renames", "--name-only", "-z", directory=checkout.path).split("\0"))
        for options in (("--cached",), ())
    )

    edits: dict[str, bytes | None] = {}
    for change in diff_trees(store, before, reverted.tree):
        if change.path not in staged - edited or data.includes(change.path, change.old, change.new):
            continue
        entry = find_entry(store, head, change.path)
        file = checkout.path / change.path
        text = file.read_bytes() if file.is_file() else None
        kept = _keep_settings(change.path, store.blob(entry.id) if entry else None, text)
        if kept != text:
            edits[change.path] = kept
    return edits


def _keep_settings(path: str, committed: bytes | None, reverted: bytes | None) -> bytes | None:
    """Return a device's configuration with only its generated fields reverted, and any other file as it is committed."""
    old, new = ([item.tree for item in load(text or b"", file=path).documents] for text in (committed, reverted))
    if committed is None or all(get_str(item, "kind") not in DRIVER_BY_CONFIG_KIND for item in old):
        return committed
    if len(old) != 1 or len(new) != 1 or list_settings(old[0]) == list_settings(new[0]):
        return reverted

    settings = {name: value for name, value in get_object(old[0], "spec").items() if name not in GENERATED_FIELDS}
    document = {**old[0], "spec": {**settings, **get_generated(new[0])}}
    comments = takewhile(lambda line: line.startswith(b"#"), committed.splitlines(keepends=True))
    header = b"".join(comments)
    return header + (format_spaced(document) if is_spaced(committed) else format_yaml(document)).encode()


def describe_revert(checkout: Checkout) -> str:
    """Return the message that Git would give to the uncommitted revert in a checkout; "" if there is none."""
    if not _is_reverting(checkout):
        return ""
    form = '--format=Revert "%s"%n%nThis reverts commit %H.'
    return run_git("log", "-1", "--no-show-signature", form, "REVERT_HEAD", "--", directory=checkout.path).strip()


def _is_reverting(checkout: Checkout) -> bool:
    return Path(checkout.repository.path, "REVERT_HEAD").exists()


def _read(files: ProjectFiles, path: str) -> JsonObject:
    documents = load(files.read_file(path), file=path).documents if files.is_file(path) else ()
    return documents[0].tree if documents else {}


def _get_content(config: JsonObject) -> list[object]:
    return [get_object(config, "spec").get(field) for field in ("source", "cli", "secretRefs")]


def _get_policy(config: JsonObject) -> str:
    """Return the drift policy of a device, or the mode of a network controller."""
    return get_str(config, "spec", "driftPolicy") or get_str(config, "spec", "mode") or "report"
