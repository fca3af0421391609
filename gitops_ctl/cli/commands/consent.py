"""`gitops-ctl consent`: write a consent into a checkout, for the user to sign and commit."""

import hashlib
import re
from collections.abc import Sequence
from datetime import timedelta
from pathlib import Path
from typing import Any, Final, get_args

import click
import yaml

from gitops_ctl.api import patterns
from gitops_ctl.api.gitops.trust_policy import ConsentVerb, parse_consent
from gitops_ctl.api.names import (
    ANNOTATION_ALLOW_DRAIN,
    ANNOTATION_ALLOW_HALTED_CHANGE,
    ANNOTATION_ALLOW_MANAGEMENT_CHANGE,
    ANNOTATION_ALLOW_MASS_REMOVAL,
    ANNOTATION_ALLOW_NODE_DROP,
    ANNOTATION_ALLOW_PRUNE,
    ANNOTATION_CONFIRM_SWITCH,
    ANNOTATION_RECREATE,
    API_VERSION,
)
from gitops_ctl.cli.checkout_files import normalize_repository_path
from gitops_ctl.cli.connection import ClusterTarget, cluster_options
from gitops_ctl.cli.output import echo
from gitops_ctl.cli.prepare_change import (
    EXIT_CHANGED,
    EXIT_UNCHANGED,
    DocumentLocation,
    apply_edits,
    build_annotation_edits,
    find_document,
    print_change,
    print_signing_steps,
    read_regular_file,
    replace_file,
)
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.documents.edit.editor import YamlEdit
from gitops_ctl.documents.files.worktree import find_repository_root
from gitops_ctl.documents.rules.annotations import list_annotations
from gitops_ctl.documents.rules.document_rules import CONSENT_DIRECTORY

DELETED_BLOB: Final = "0" * 40
"""The blob id that stands for a deleted file."""

_FILE = click.argument("file", type=click.Path(exists=True, dir_okay=False, path_type=Path))
_NAME = click.option("--name", default="", metavar="NAME", help="Name of the object, if the file declares several.")
_NO_CHECK = click.option("--no-check", is_flag=True, help="Write the consent even if it would be refused.")


@click.group()
def consent() -> None:
    """Write a consent annotation or a Consent document, for you to sign.

    Nothing is committed or sent. An annotation that your key may not sign, or that would have no effect, is refused.
    Exit code: 2 if the checkout was changed, 0 if the consent already exists, 1 on error.
    """


@consent.command()
@click.argument("mode", type=click.Choice(("enabled", "replaced")))
@_FILE
@_NAME
@_NO_CHECK
def switch(mode: str, file: Path, *, name: str, no_check: bool) -> int:
    """Consent to migrating the TalosCluster in FILE to the kube-proxy mode MODE."""
    document = find_document(file, kind="TalosCluster", name=name)
    edits = build_annotation_edits(document, name=ANNOTATION_CONFIRM_SWITCH, value=mode)
    known = (
        f"{document.id} already consents to {mode}. To renew a consumed consent, remove it in one commit and add "
        "it again in a later one"
    )
    meaning = f"This consents to migrating {document.id} to the kube-proxy mode {mode}."
    return _write(document, edits, meaning, known, no_check=no_check)


@consent.command()
@click.argument("uid")
@_FILE
@_NAME
@_NO_CHECK
def recreate(uid: str, file: Path, *, name: str, no_check: bool) -> int:
    """Consent to recreating the object in FILE, whose live UID is UID."""
    document = find_document(file, kind="", name=name)
    _require_valid(ANNOTATION_RECREATE, uid, document)
    edits = build_annotation_edits(document, name=ANNOTATION_RECREATE, value=uid)
    meaning = f"This consents to deleting {document.id} with the UID {uid} and creating it again."
    return _write(document, edits, meaning, f"{document.id} already consents to {uid}", no_check=no_check)


@consent.command()
@click.argument("digest")
@_FILE
@_NAME
@_NO_CHECK
def prune(digest: str, file: Path, *, name: str, no_check: bool) -> int:
    """Consent to the Sync in FILE pruning exactly the set DIGEST."""
    document = find_document(file, kind="Sync", name=name)
    _require_valid(ANNOTATION_ALLOW_PRUNE, digest, document)
    edits = build_annotation_edits(document, name=ANNOTATION_ALLOW_PRUNE, value=digest)
    meaning = f"This consents to {document.id} pruning the set {digest}."
    return _write(document, edits, meaning, f"{document.id} already consents to {digest}", no_check=no_check)


@consent.command()
@click.argument("digest")
@_FILE
@_NAME
@_NO_CHECK
def drain(digest: str, file: Path, *, name: str, no_check: bool) -> int:
    """Consent to one drain of the ClusterQueue in FILE.

    DIGEST identifies the change; `plan topology` and `explain queue` print it.
    """
    return _consent_to_digest(
        find_document(file, kind="ClusterQueue", name=name),
        ANNOTATION_ALLOW_DRAIN,
        digest,
        meaning="This consents to one drain of {object} for the change {digest}. Workloads that hold quota in it are "
        "evicted.",
        no_check=no_check,
    )


@consent.command("node-drop")
@click.argument("digest")
@_FILE
@_NAME
@_NO_CHECK
def node_drop(digest: str, file: Path, *, name: str, no_check: bool) -> int:
    """Consent to dropping the Node set DIGEST from the TopologySource in FILE.

    This overrides the drop guard.
    """
    return _consent_to_digest(
        find_document(file, kind="TopologySource", name=name),
        ANNOTATION_ALLOW_NODE_DROP,
        digest,
        meaning="This consents to removing the labels of {object} from the Node set {digest}.",
        no_check=no_check,
    )


def _add_config_consent(command: str, annotation: str, *, subject: str, risk: str, help_text: str) -> None:
    """Add the command that consents to one kind of risk in the plan of an IOSXEConfig."""

    @consent.command(command, help=help_text)
    @click.argument("digest")
    @_FILE
    @_NAME
    @_NO_CHECK
    @cluster_options
    def write(digest: str, file: Path, *, name: str, no_check: bool, **cluster: Any) -> int:
        document = find_document(file, kind="IOSXEConfig", name=name)
        if not re.fullmatch(patterns.DIGEST, digest):
            raise Refused(
                f"{annotation} needs the digest of the {subject}: sha256: and 64 hex digits",
                code=ErrorCode.ANNOTATION_INVALID,
                subject=str(document.file),
                hint=f"copy it from `gitops-ctl explain iosxeconfig/{document.id.name}`",
            )
        edits = build_annotation_edits(document, name=annotation, value=digest)
        meaning = f"This consents to the {subject} {digest} of {document.id}, which {risk}."
        if edits and not no_check:
            from gitops_ctl.cli.consent_checks import require_effective  # noqa: PLC0415 - it loads Git and the API client

            require_effective(document, annotation, digest, ClusterTarget(**cluster))
        return _write(document, edits, meaning, f"{document.id} already consents to {digest}", no_check=no_check)


_PLAN_DIGEST: Final = "\n\nDIGEST identifies the plan of the IOSXEConfig in FILE."
_add_config_consent(
    "mass-removal",
    ANNOTATION_ALLOW_MASS_REMOVAL,
    subject="plan",
    risk="removes many entries from the device",
    help_text=f"Consent to a plan that removes much of a device's configuration.{_PLAN_DIGEST}",
)
_add_config_consent(
    "management-change",
    ANNOTATION_ALLOW_MANAGEMENT_CHANGE,
    subject="plan",
    risk="changes management access; the device will not roll back if that locks someone out",
    help_text=f"Consent to a plan that changes a login, or management access without automatic rollback.{_PLAN_DIGEST}",
)
_add_config_consent(
    "halted-change",
    ANNOTATION_ALLOW_HALTED_CHANGE,
    subject="halted change",
    risk="failed on another device; if it succeeds here, the other halted devices get it too",
    help_text="Consent to writing a change that failed on another device.\n\n"
    "DIGEST identifies the halt of the IOSXEConfig in FILE. If the write succeeds, the other halted devices follow.",
)
_add_config_consent(
    "after-restore",
    ANNOTATION_ALLOW_HALTED_CHANGE,
    subject="plan",
    risk="may repeat what was written after the backup was made",
    help_text=f"Consent to the first write after a backup was restored.{_PLAN_DIGEST}",
)


def _consent_to_digest(
    document: DocumentLocation, annotation: str, digest: str, *, meaning: str, no_check: bool
) -> int:
    from gitops_ctl.app.domains import scheduling as domain  # noqa: PLC0415 - only needed here

    domain.register()
    _require_valid(annotation, digest, document)
    edits = build_annotation_edits(document, name=annotation, value=digest)
    known = f"{document.id} already consents to {digest}"
    return _write(document, edits, meaning.format(object=document.id, digest=digest), known, no_check=no_check)


def _write(document: DocumentLocation, edits: Sequence[YamlEdit], meaning: str, known: str, *, no_check: bool) -> int:
    def check(content: bytes) -> None:
        if not no_check:
            from gitops_ctl.cli.consent_checks import require_authorized  # noqa: PLC0415 - it loads Git

            require_authorized(document.file, content)

    return apply_edits(document, edits, meaning=meaning, unchanged_message=known, check=check)


def _require_valid(annotation: str, value: str, document: DocumentLocation) -> None:
    problem = list_annotations()[annotation](value, document.id)
    if problem:
        raise Refused(f"{annotation} {problem}", code=ErrorCode.ANNOTATION_INVALID, subject=str(document.file))


@consent.command()
@click.option(
    "--verb", required=True, type=click.Choice(get_args(ConsentVerb)), help="Trust policy verb of the change."
)
@click.option(
    "--path",
    required=True,
    type=normalize_repository_path,
    metavar="PATH",
    help="File that will change, relative to the repository root.",
)
@click.option(
    "--result",
    type=click.Path(exists=True, dir_okay=False, path_type=Path),
    help="File with the new content. Default: the content in this checkout.",
)
@click.option("--delete", "is_gone", is_flag=True, help="The change deletes the file.")
@click.option(
    "--days",
    type=click.IntRange(1, 365),
    default=14,
    show_default=True,
    help="Number of days until the consent expires.",
)
def change(*, verb: str, path: str, result: Path | None, is_gone: bool, days: int) -> int:
    """Write a Consent document for one change that another person commits later."""
    if is_gone and result is not None:
        raise click.UsageError("--delete and --result are mutually exclusive")
    root = find_repository_root(Path())
    blob = DELETED_BLOB if is_gone else _hash_file(result or root / path)
    return write_consent(root, verb=verb, path=path, blob=blob, days=days)


def write_consent(root: Path, *, verb: str, path: str, blob: str, days: int) -> int:
    """Write the Consent document for one change, print what to sign, and return the exit code.

    Args:
        blob: Git blob id of the new content, or DELETED_BLOB.
        days: lifetime of the consent.

    Raises:
        Refused: the path already has this content, or the consent directory is unusable.
    """
    _require_new(root, path, blob=blob)
    target = _choose_file(root / CONSENT_DIRECTORY, verb=verb, path=path, blob=blob)
    before = read_regular_file(target) if target.exists() else b""
    if before and _is_same(before, verb=verb, path=path, blob=blob):
        echo(f"nothing to do: {_display_path(target)} already consents to this change until {_get_expiry(before)}")
        return EXIT_UNCHANGED
    until = to_rfc3339(SystemClock().wall() + timedelta(days=days))
    document: JsonObject = {
        "apiVersion": API_VERSION,
        "kind": "Consent",
        "verb": verb,
        "path": path,
        "blob": blob,
        "notAfter": until,
    }
    parse_consent(document)
    text = yaml.safe_dump(dict(document), sort_keys=False).encode()
    replace_file(target, text, before=before)
    print_change(_display_path(target), before=before, after=text)
    what = f"{path} is deleted" if blob == DELETED_BLOB else f"{path} becomes the blob {blob}"
    meaning = f"This consents to the verb {verb}: {what}. It is valid for one change that is first seen before {until}."
    print_signing_steps(_display_path(target), meaning=meaning)
    return EXIT_CHANGED


def _require_new(root: Path, path: str, *, blob: str) -> None:
    """Reject content that the path already has: the consent's own commit would consume it.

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
    """Return the blob id of `path` at HEAD, or "" if there is no commit."""
    import pygit2  # noqa: PLC0415 - only this command needs Git

    from gitops_ctl.core.repository.checkout import find_repository  # noqa: PLC0415

    repository = find_repository(root)
    if repository is None or repository.head_is_unborn:
        return ""
    tree = repository.head.peel(pygit2.Tree)
    base = Path(repository.workdir or root).resolve()
    inside = path if base == root.resolve() else f"{root.resolve().relative_to(base).as_posix()}/{path}"
    return str(tree[inside].id) if inside in tree else DELETED_BLOB


def compute_blob_id(data: bytes) -> str:
    """Return the Git blob id of `data`."""
    return hashlib.sha1(b"blob %d\0" % len(data) + data, usedforsecurity=False).hexdigest()


def _hash_file(file: Path) -> str:
    """Return the Git blob id of a file's content."""
    try:
        data = read_regular_file(file)
    except Refused as error:
        raise Refused(
            error.message,
            code=ErrorCode.USAGE,
            subject=str(file),
            hint="pass the new content with --result, or use --delete",
        ) from error
    return compute_blob_id(data)


def _choose_file(directory: Path, *, verb: str, path: str, blob: str) -> Path:
    """Choose the file for a Consent document without overwriting one for a similarly named path.

    Raises:
        Refused: the directory is a symbolic link.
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
    if not first.exists() or get_str(_parse_document(read_regular_file(first)), "path") == path:
        return first
    return directory / f"{name}-{hashlib.sha256(path.encode()).hexdigest()[:8]}.yaml"


def _slugify(path: str) -> str:
    return "".join(character if character.isalnum() else "-" for character in path).strip("-")[-64:].strip("-")


def _is_same(data: bytes, *, verb: str, path: str, blob: str) -> bool:
    document = _parse_document(data)
    return (document.get("verb"), document.get("path"), document.get("blob")) == (verb, path, blob) and _get_expiry(
        data
    ) > to_rfc3339(SystemClock().wall())


def _parse_document(data: bytes) -> JsonObject:
    from gitops_ctl.documents.loader import load  # noqa: PLC0415 - only where a file is there already

    result = load(data, file="consent.yaml").documents
    return result[0].tree if result else {}


def _get_expiry(data: bytes) -> str:
    return get_str(_parse_document(data), "notAfter")


def _display_path(file: Path) -> Path:
    """Return `file` relative to the current directory if it is below it."""
    here = Path.cwd()
    return file.relative_to(here) if here in file.parents else file
