"""Prepare the file of a Consent document: check that the change is new, choose its name, and read an earlier one."""

import hashlib
from pathlib import Path
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.documents.edit.location import (
    read_regular_file,
)
from gitops_ctl.documents.loader import load

DELETED_BLOB: Final = "0" * 40
"""The blob id that stands for a deleted file."""


def require_new_content(root: Path, path: str, *, blob: str) -> None:
    """Refuse a consent to give `path` the content `blob` if HEAD already has that, or already lacks a file to delete.

    The consent's own commit would use it up.

    Raises:
        Refused: the content is unchanged, or HEAD cannot be read.
    """
    import pygit2  # noqa: PLC0415 - only this command needs Git

    try:
        current = _read_head_blob(root, path)
    except (pygit2.GitError, ValueError, KeyError) as error:
        raise Refused(
            f"cannot read the last commit: {error}", code=ErrorCode.USAGE, subject=str(root), hint="check `git status`"
        ) from error
    if current == blob:
        raise Refused(
            f"{path} already has this content" if blob != DELETED_BLOB else f"{path} does not exist in the last commit",
            code=ErrorCode.USAGE,
            subject=path,
            hint="pass the new content with --result",
        )


def _read_head_blob(root: Path, path: str) -> str:
    """Return the blob ID of `path` in HEAD; DELETED_BLOB if HEAD lacks the file, and "" if there is no commit."""
    import pygit2  # noqa: PLC0415 - only this command needs Git

    from gitops_ctl.core.repository.checkout import find_repository  # noqa: PLC0415

    repository = find_repository(root)
    if repository is None or repository.head_is_unborn:
        return ""
    tree = repository.head.peel(pygit2.Tree)
    base = Path(repository.workdir or root).resolve()
    inside = path if base == root.resolve() else f"{root.resolve().relative_to(base).as_posix()}/{path}"
    return str(tree[inside].id) if inside in tree else DELETED_BLOB


def choose_consent_file(directory: Path, *, verb: str, path: str, blob: str) -> Path:
    """Return the file in `directory` for a Consent document, named after its verb, blob ID and `path`.

    A hash is appended if a Consent for another path already has that name.

    Raises:
        Refused: the directory or its parent is a symbolic link.
    """
    for path_to_check in (directory, directory.parent):
        if path_to_check.is_symlink():
            raise Refused(
                "the path is a symbolic link",
                code=ErrorCode.USAGE,
                subject=str(path_to_check),
                hint="replace it with a directory",
            )
    name = f"{verb}-{blob[:12]}-{_slugify(path)}"
    first = directory / f"{name}.yaml"
    if not first.exists() or get_str(parse_consent_file(read_regular_file(first)), "path") == path:
        return first
    return directory / f"{name}-{hashlib.sha256(path.encode()).hexdigest()[:8]}.yaml"


def _slugify(path: str) -> str:
    return "".join(character if character.isalnum() else "-" for character in path).strip("-")[-64:].strip("-")


def parse_consent_file(data: bytes) -> JsonObject:
    """Return the first document of a Consent file, unvalidated; empty if it has none."""
    result = load(data, file="consent.yaml").documents
    return result[0].tree if result else {}
