"""Stops a commit that would bring a secret into Git, or a value that YAML does not read as it was typed.

What Git has already stays a warning, so that it blocks no other change.
"""

import re
from collections.abc import Iterator, Sequence
from itertools import chain, takewhile
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import get_object
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.core.repository.tree import find_entry
from gitops_ctl.core.repository.tree_entries import TreeEntry
from gitops_ctl.devices.config.driver import describe_unusable_driver
from gitops_ctl.devices.config.explain.commit_specs import ChangedSpecs
from gitops_ctl.devices.config.explain.device_spec import DeclaredSpec
from gitops_ctl.devices.config.validation.configuration import find_secret_leaves
from gitops_ctl.devices.yang.data.leaves import ConfigLeaf
from gitops_ctl.devices.yang.text_secrets import list_cli_secrets
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.nac.model import KEPT_SECRET, SECRET_PLACEHOLDER
from gitops_ctl.documents.tree_documents import load_documents
from gitops_ctl.kube.resources import SECRET
from gitops_ctl.workflows.projects.resolve import DirectoryUpdate

_HARMFUL: Final = (ErrorCode.PLAIN_SECRET, ErrorCode.VALUE_CUT)
_KEY: Final = re.compile(r"""([\w-]+)["']? *: +$""")
_BLOCK: Final = re.compile(r"[|>][-+0-9]*(?: +#.*)?")
_QUOTED: Final = re.compile(r"""(["'])(?P<value>.*?)\1(?=\s*(?:[,}\]#]|$))""")
_PLAIN: Final = re.compile(r"(?P<value>.+?)(?: +#|$)")
_PLAIN_IN_BRACES: Final = re.compile(r"(?P<value>.+?) *(?:[,}\]]| #|$)")
_VALUE_START: Final = r"(?:^|[-:,\[])\s*"
_VALUE_END: Final = r"""["']?(?: *[,}\]]| +#|\s*$)"""
_ENV_HINT: Final = "write `!env NAME` in the data instead of the value"
_SOPS_HINT: Final = "encrypt it with SOPS, or take it out of the repository and create it with kubectl"


def require_safe_values(store: ObjectStore, changed: ChangedSpecs, updates: Sequence[DirectoryUpdate]) -> None:
    """Refuse the first such value that the parent commit lacks. The error does not quote it."""
    problems = chain(
        _list_in_data(store, changed, updates),
        _list_in_variables(store, changed, updates),
        _list_in_configs(changed, updates),
        _list_plain_secrets(store, changed),
    )
    if found := next(problems, None):
        place = f"{found.file}:{found.line}" if found.line else found.file
        raise Refused(f"nothing was committed: {found.message}", code=found.code, subject=place, hint=found.hint)


def _list_in_data(
    store: ObjectStore, changed: ChangedSpecs, updates: Sequence[DirectoryUpdate]
) -> Iterator[Diagnostic]:
    """Yield the harmful warnings of Network as Code data whose text is new. A value may move between files."""
    edited = {change.path: change for change in changed.files}
    for update in updates:
        for problem in update.problems:
            if problem.code not in _HARMFUL or problem.file not in edited or not problem.line:
                continue
            lines = _read_text(store, edited[problem.file].new).splitlines()[problem.line - 1 :]
            if not lines:
                continue  # a link has no text
            patterns = _build_patterns(lines, max(problem.column - 1, 0), is_cut=problem.code == ErrorCode.VALUE_CUT)
            if not all(_is_in_git(pattern, store, changed, update) for pattern in patterns):
                yield problem


def _list_in_variables(
    store: ObjectStore, changed: ChangedSpecs, updates: Sequence[DirectoryUpdate]
) -> Iterator[Diagnostic]:
    """Yield a problem for each new secret that a variable fills in. The line that uses it has not changed."""
    for update in updates:
        if all(problem.code != ErrorCode.PLAIN_SECRET for problem in update.problems):
            continue
        generated = update.plan.created.keys() | update.plan.changed.keys()
        known = {str(leaf.value) for spec in changed.before for leaf in _list_literals(spec)}
        written = ((spec, leaf) for spec in changed.after if spec.file in generated for leaf in _list_literals(spec))
        for spec, leaf in written:
            value = str(leaf.value)
            pattern = f"{_VALUE_START}[\"']?{re.escape(value)}{_VALUE_END}"
            if value not in known and not _is_in_git(pattern, store, changed, update):
                message = f"{leaf.path} of {spec.device} is a secret"
                yield Diagnostic(ErrorCode.PLAIN_SECRET, message, spec.file, hint=_ENV_HINT)
            known.add(value)


def _build_patterns(lines: Sequence[str], start: int, *, is_cut: bool) -> list[str]:
    """Return the patterns that find the value at `start` of the first line again, whole and under the same key."""
    before = lines[0][:start]
    typed = lines[0][start:].strip()
    if is_cut:
        return [re.escape(typed)]

    if _BLOCK.fullmatch(typed):
        indent = len(before) - len(before.lstrip(" -"))
        block = [line.strip() for line in takewhile(lambda line: not line[: indent + 1].strip(), lines[1:])]
        secrets = [line for _, line in list_cli_secrets("\n".join(block))] or [line for line in block if line]
        return [rf"^ *{re.escape(line)}\s*$" for line in secrets]

    is_in_braces = "{" in before or "[" in before
    scalar = _QUOTED.match(typed) or (_PLAIN_IN_BRACES if is_in_braces else _PLAIN).match(typed)
    value = scalar["value"] if scalar else typed
    if value.lower() in ("true", "false"):
        return []  # a network controller's secrets are told by their keys, and some of those are flags
    key = _KEY.search(before)
    lead = rf"(?<![\w-]){re.escape(key[1])}[\"']? *:\s+" if key else _VALUE_START
    return [f"{lead}[\"']?{re.escape(value)}{_VALUE_END}"]


def _is_in_git(pattern: str, store: ObjectStore, changed: ChangedSpecs, update: DirectoryUpdate) -> bool:
    texts = (_read_text(store, entry) for entry in _list_earlier_files(store, changed, update))
    return any(re.search(pattern, text, re.MULTILINE) for text in texts)


def _list_earlier_files(
    store: ObjectStore, changed: ChangedSpecs, update: DirectoryUpdate
) -> Iterator[TreeEntry | None]:
    """Yield the parent commit's version of the changed files, and then of the rest of the data."""
    yield from (change.old for change in changed.files)
    tree = store.links(changed.parent).tree
    yield from (find_entry(store, tree, path) for path in update.project.input_files)


def _read_text(store: ObjectStore, entry: TreeEntry | None) -> str:
    return store.blob(entry.id).decode("utf-8-sig", errors="replace") if entry and entry.is_file else ""


def _list_in_configs(changed: ChangedSpecs, updates: Sequence[DirectoryUpdate]) -> Iterator[Diagnostic]:
    """Yield a problem for each new secret that is written out in a device configuration that no data generates."""
    generated = {path for update in updates for path in update.plan.created.keys() | update.plan.changed.keys()}
    written = [(spec, leaf) for spec in changed.after if spec.file not in generated for leaf in _list_literals(spec)]
    if not written:
        return

    known = {str(leaf.value) for spec in changed.before for leaf in _list_literals(spec)}
    for spec, leaf in written:
        if str(leaf.value) not in known:
            hint = f'write "{SECRET_PLACEHOLDER}" instead, and refer to a Secret in spec.secretRefs'
            yield Diagnostic(ErrorCode.PLAIN_SECRET, f"{leaf.path} of {spec.device} is a secret", spec.file, hint=hint)


def _list_literals(spec: DeclaredSpec) -> list[ConfigLeaf]:
    if describe_unusable_driver(spec.driver):
        return []
    leaves = find_secret_leaves(spec.profile.dialect.tables, spec.configuration)
    return [leaf for leaf in leaves if leaf.pointer not in spec.secrets and leaf.value != KEPT_SECRET]


def _list_plain_secrets(store: ObjectStore, changed: ChangedSpecs) -> Iterator[Diagnostic]:
    """Yield a problem for each unencrypted value of a Secret that none of the changed files had before."""
    known = {value for change in changed.files for _, value in _list_secret_values(store, change.path, change.old)}
    for change in changed.files:
        for line, value in _list_secret_values(store, change.path, change.new):
            if value not in known:
                message = "the Secret would have its values in Git"
                yield Diagnostic(ErrorCode.PLAIN_SECRET, message, change.path, line, hint=_SOPS_HINT)


def _list_secret_values(store: ObjectStore, path: str, entry: TreeEntry | None) -> Iterator[tuple[int, str]]:
    """Yield each value that a file's Secrets have in clear text, with the line of its document."""
    for document in load_documents(store, path, entry, [SECRET]):
        if document.encrypted:
            continue
        for value in (*get_object(document.tree, "data").values(), *get_object(document.tree, "stringData").values()):
            if value and "${" not in str(value):  # a render fills that in
                yield document.line, str(value)
