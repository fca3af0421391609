"""Select the files in a tree that contain documents.

These are the `*.yaml`, `*.yml` and `*.json` files under a path, except for dotfiles and files listed in
`.gitops-ctlignore`. Symlinks, submodules, invalid names and the input of renderers such as Kustomize are reported
instead of selected.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import Final, NamedTuple, Protocol

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.folded_name import fold_name
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.files.ignore import IGNORE_FILE, IgnoreRules, parse_ignore
from gitops_ctl.documents.files.renderers import (
    RendererFile,
    find_claims,
    find_claims_from_above,
    is_renderer_file,
    read_renderer,
)

DOCUMENT_SUFFIXES: Final = (".yaml", ".yml", ".json")
CONTROL_DIRECTORY: Final = ".gitops-ctl"
"""The directory at the repository root that holds the trust policy and consents."""

MAX_PATH_LENGTH: Final = 4096
"""Maximum characters in a path that a status or Inventory can record."""


class SelectableFile(Protocol):
    """The path and mode of a file."""

    @property
    def path(self) -> str: ...

    @property
    def mode(self) -> int: ...


class TreeFile(NamedTuple):
    """An entry of a Git tree or directory, with its Git mode and object ID. The ID is empty outside Git."""

    path: str
    mode: int
    id: str = ""


@dataclass(frozen=True, slots=True)
class FileSelection[EntryT: SelectableFile]:
    """The files under a path, by category.

    Attributes:
        files: document files, sorted by path.
        hidden: document files that are ignored, sorted by path.
        unrendered: document files that are renderer input. Each has an error in `problems`.
    """

    files: tuple[EntryT, ...]
    hidden: tuple[EntryT, ...]
    problems: tuple[Diagnostic, ...]
    unrendered: tuple[EntryT, ...] = ()


_MAX_DEPTH: Final = 64
"""The number of directories that are compared individually for lookalikes. The rest is compared as a whole."""
_UNPORTABLE: Final = (" /", "./", " \n", ".\n", "\\")
"""Name endings that some file systems strip, and the backslash that marks an escaped name."""

_MAX_TARGET: Final = 200
_NOT_FOLLOWED: Final = f"replace it with the files themselves, or list it in {IGNORE_FILE}"

_FORMAT: Final = 0o170000
_REGULAR: Final = 0o100000
_SYMLINK: Final = 0o120000
SUBMODULE: Final = 0o160000


def is_document_name(path: str) -> bool:
    """Return True if the path has a document suffix. The match is case-sensitive, as in Git."""
    return path.endswith(DOCUMENT_SUFFIXES)


def _is_ignore_file(entry: SelectableFile) -> bool:
    """Return True for a `.gitops-ctlignore` that is a regular file."""
    return has_ignore_name(entry.path) and entry.mode & _FORMAT == _REGULAR


def has_ignore_name(path: str) -> bool:
    """Return True if the file name is `.gitops-ctlignore`."""
    return path.endswith(IGNORE_FILE) and path.rpartition("/")[2] == IGNORE_FILE


def is_symlink(entry: SelectableFile) -> bool:
    """Return True if the entry is a symlink."""
    return entry.mode & _FORMAT == _SYMLINK


def select_files[EntryT: SelectableFile](
    entries: Iterable[EntryT], *, path: str, read: Callable[[EntryT], bytes]
) -> FileSelection[EntryT]:
    """Classify the entries under `path` as documents, hidden files or errors, honoring ignore files.

    `read` returns an entry's content as Git stores it; for a symlink, that is its target. Among the entries above
    `path`, only renderer files are considered.
    """
    ordered = sorted(entries, key=lambda entry: entry.path)
    ignores = [
        parse_ignore(read(entry), directory=entry.path.rpartition("/")[0])
        for entry in ordered
        if _is_ignore_file(entry)
    ]
    files: list[EntryT] = []
    hidden: list[EntryT] = []
    problems = [problem for rules in ignores for problem in rules.problems]
    by_directory = {rules.directory: rules for rules in ignores}
    for entry in ordered:
        if _is_skipped(entry.path, base=path) and not _is_linked_ignore_file(entry, base=path):
            continue
        if _is_ignored(entry, by_directory):
            if is_document_name(entry.path):
                hidden.append(entry)
            continue
        problem = check_path(entry, read=read)
        if problem is not None:
            problems.append(problem)
        elif is_document_name(entry.path):
            files.append(entry)
    claims = _find_unrendered(ordered, files, path=path, read=read, ignores=by_directory)
    problems += (*claims.values(), *_find_lookalikes(entry.path for entry in files))
    unrendered = tuple(entry for entry in files if entry.path in claims)
    return FileSelection(
        tuple(file for file in files if file.path not in claims), tuple(hidden), tuple(problems), unrendered
    )


def _find_unrendered[EntryT: SelectableFile](
    ordered: Sequence[EntryT],
    files: Sequence[EntryT],
    *,
    path: str,
    read: Callable[[EntryT], bytes],
    ignores: dict[str, IgnoreRules],
) -> dict[str, Diagnostic]:
    """Return the error for each of `files` that is renderer input."""
    inside: list[RendererFile] = []
    above: list[RendererFile] = []
    ignored: set[str] = set()
    for entry in ordered:
        if not is_renderer_file(entry.path) or entry.mode & _FORMAT == SUBMODULE:
            continue
        directory = entry.path.rpartition("/")[0]
        is_above = bool(path) and (not directory or path.startswith(f"{directory}/"))
        if not is_above and (
            _is_skipped(entry.path, base=path) or _is_ignored(TreeFile(directory, SUBMODULE), ignores)
        ):
            continue
        if renderer := read_renderer(entry.path, read(entry)):
            (above if is_above else inside).append(renderer)
        if _is_ignored(entry, ignores):
            ignored.add(entry.path)
    if not inside and not above:
        return {}
    names = [entry.path for entry in files]
    return find_claims_from_above(above, names) | find_claims(inside, names, ignored=ignored)


def _find_lookalikes(paths: Iterable[str]) -> Iterator[Diagnostic]:
    """Warn about each path that some file system would confuse with another file or directory.

    In such a checkout, a user who may write to one of two lookalike directories could write to both.
    """
    ordered = list(paths)
    if _is_plain("\n".join(ordered)):
        return  # the common case: no file system folds any of these names
    unusual = [path for path in ordered if not _is_plain(path)]
    known = _index_with_parents(set(ordered).difference(unusual))
    for path in unusual:
        lookalike = _find_lookalike(path, known)
        if lookalike:
            message = f"some file systems treat {path!r} as {lookalike!r}, or as a file in it"
            hint = "rename one of the two"
            yield Diagnostic(ErrorCode.PATH_REFUSED, message, path, severity="warning", hint=hint)


def _is_plain(text: str) -> bool:
    """Return True if paths, one per line, are lowercase ASCII that no file system could confuse with another name."""
    return text.isascii() and text == text.lower() and not any(mark in f"{text}\n" for mark in _UNPORTABLE)


def _index_with_parents(paths: Iterable[str]) -> dict[str, str]:
    """Map the paths and their ancestor directories to themselves."""
    known = {path: path for path in paths}
    for directory in {path.rpartition("/")[0] for path in known}:
        end = 0
        for _ in range(_MAX_DEPTH):
            end = directory.find("/", end + 1)
            part = directory[:end] if end > 0 else directory
            known[part] = part
            if end < 0:
                break
    return known


def _find_lookalike(path: str, known: dict[str, str]) -> str:
    """Return a path in `known` that some file system would confuse with `path` or one of its parents, or "".

    `known` maps normalized names to real ones. The path and its parents are added to it, up to a conflict.
    """
    folded_path = ""
    end = 0
    for segment in path.split("/", _MAX_DEPTH):
        end += len(segment) + 1
        folded_path = f"{folded_path}/{fold_name(segment)}" if folded_path else fold_name(segment)
        part = path[: end - 1]
        if known.setdefault(folded_path, part) != part:
            return known[folded_path]
    return ""


def _is_skipped(file: str, *, base: str) -> bool:
    if base and not file.startswith(f"{base}/"):
        return file != base
    inside = file[len(base) + 1 :] if base else file
    return inside.startswith(".") or "/." in inside


def _is_linked_ignore_file(entry: SelectableFile, *, base: str) -> bool:
    """Return True for a symlinked ignore file. It has no effect, so it is reported although it is a dotfile."""
    directory = entry.path.removesuffix(IGNORE_FILE)
    return is_symlink(entry) and has_ignore_name(entry.path) and not _is_skipped(directory, base=base)


def _is_ignored(entry: SelectableFile, by_directory: dict[str, IgnoreRules]) -> bool:
    if not by_directory:
        return False
    directory = entry.path
    while directory:
        directory = directory.rpartition("/")[0]
        rules = by_directory.get(directory)
        if rules is not None and rules.is_ignored(entry.path, is_directory=entry.mode & _FORMAT == SUBMODULE):
            return True
    return False


def format_path(path: str) -> str:
    """Format a path for diagnostics, escaping and truncating it if necessary."""
    is_valid = path.isprintable() and "\\" not in path and len(path) <= MAX_PATH_LENGTH
    return path if is_valid else path.encode("unicode_escape").decode()[:MAX_PATH_LENGTH]


def check_path[EntryT: SelectableFile](entry: EntryT, *, read: Callable[[EntryT], bytes]) -> Diagnostic | None:
    """Return an error for a symlink, a submodule, or a document file with an unprintable or too long path, else None.

    `read` gives a symlink's target, for the message.
    """
    shown = format_path(entry.path)
    if entry.mode & _FORMAT == _REGULAR and shown == entry.path:
        return None
    # Report it whatever its name: it may replace a directory of documents, whose objects would look deleted.
    if is_symlink(entry):
        target = read(entry)[:_MAX_TARGET].decode(errors="replace")
        return Diagnostic(ErrorCode.PATH_REFUSED, f"a symlink to {target!r} is not followed", shown, hint=_NOT_FOLLOWED)
    if entry.mode & _FORMAT == SUBMODULE:
        return Diagnostic(ErrorCode.PATH_REFUSED, "a submodule is not followed", shown, hint=_NOT_FOLLOWED)
    if is_document_name(entry.path):
        hint = (
            f"rename it: use printable characters, no backslash, and at most {MAX_PATH_LENGTH} characters in the path"
        )
        return Diagnostic(ErrorCode.PATH_REFUSED, "the file name is not printable or is too long", shown, hint=hint)
    return None
