"""`gitops-ctl consent`: write a consent into a checkout, for the user to sign and commit."""

import hashlib
import re
from collections.abc import Callable
from datetime import timedelta
from pathlib import Path
from typing import Final, get_args

import click
import yaml

from gitops_ctl.api import patterns
from gitops_ctl.api.base import digest_spec
from gitops_ctl.api.cisco.config_kinds import CONFIG_SPECS
from gitops_ctl.api.gitops.trust_policy import ConsentVerb, parse_consent
from gitops_ctl.api.names import (
    ANNOTATION_ALLOW_CERTIFICATE,
    ANNOTATION_ALLOW_DRAIN,
    ANNOTATION_ALLOW_HALTED_CHANGE,
    ANNOTATION_ALLOW_MANAGEMENT_CHANGE,
    ANNOTATION_ALLOW_MASS_REMOVAL,
    ANNOTATION_ALLOW_NODE_DROP,
    ANNOTATION_ALLOW_OUTSIDE_WINDOW,
    ANNOTATION_ALLOW_PRUNE,
    ANNOTATION_CONFIRM_SWITCH,
    ANNOTATION_RECREATE,
    API_VERSION,
)
from gitops_ctl.app.checkout.files import normalize_repository_path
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
    shorten_path,
)
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.core.timestamps import to_rfc3339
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


def _document_options(function: Callable[..., int]) -> Callable[..., int]:
    """Add FILE, `--name` and `--no-check`."""
    return _FILE(_NAME(_NO_CHECK(function)))


@consent.command()
@click.argument("mode", type=click.Choice(("enabled", "replaced")))
@_document_options
def switch(mode: str, file: Path, *, name: str, no_check: bool) -> int:
    """Consent to migrating the TalosCluster in FILE to the kube-proxy mode MODE."""
    document = find_document(file, kind="TalosCluster", name=name)
    meaning = f"This consents to migrating {document.id} to the kube-proxy mode {mode}."
    advice = ". To renew a consumed consent, remove it in one commit and add it again in a later one"
    return _annotate(document, ANNOTATION_CONFIRM_SWITCH, mode, meaning, no_check=no_check, advice=advice)


@consent.command()
@click.argument("uid")
@_document_options
def recreate(uid: str, file: Path, *, name: str, no_check: bool) -> int:
    """Consent to recreating the object in FILE, whose live UID is UID."""
    document = find_document(file, kind="", name=name)
    _require_valid(ANNOTATION_RECREATE, uid, document)
    meaning = f"This consents to deleting {document.id} with the UID {uid} and creating it again."
    return _annotate(document, ANNOTATION_RECREATE, uid, meaning, no_check=no_check)


@consent.command()
@click.argument("digest")
@_document_options
def prune(digest: str, file: Path, *, name: str, no_check: bool) -> int:
    """Consent to the Sync in FILE pruning exactly the set DIGEST."""
    document = find_document(file, kind="Sync", name=name)
    _require_valid(ANNOTATION_ALLOW_PRUNE, digest, document)
    meaning = f"This consents to {document.id} pruning the set {digest}."
    return _annotate(document, ANNOTATION_ALLOW_PRUNE, digest, meaning, no_check=no_check)


@consent.command()
@click.argument("digest")
@_document_options
def drain(digest: str, file: Path, *, name: str, no_check: bool) -> int:
    """Consent to one drain of the ClusterQueue in FILE.

    DIGEST identifies the change; `plan topology` and `explain queue` print it.
    """
    document = find_document(file, kind="ClusterQueue", name=name)
    _require_valid_for_scheduling(ANNOTATION_ALLOW_DRAIN, digest, document)
    effect = "Workloads that hold quota in it are evicted"
    meaning = f"This consents to one drain of {document.id} for the change {digest}. {effect}."
    return _annotate(document, ANNOTATION_ALLOW_DRAIN, digest, meaning, no_check=no_check)


@consent.command("node-drop")
@click.argument("digest")
@_document_options
def node_drop(digest: str, file: Path, *, name: str, no_check: bool) -> int:
    """Consent to dropping the Node set DIGEST from the TopologySource in FILE.

    This overrides the drop guard.
    """
    document = find_document(file, kind="TopologySource", name=name)
    _require_valid_for_scheduling(ANNOTATION_ALLOW_NODE_DROP, digest, document)
    meaning = f"This consents to removing the labels of {document.id} from the Node set {digest}."
    return _annotate(document, ANNOTATION_ALLOW_NODE_DROP, digest, meaning, no_check=no_check)


@consent.command()
@click.argument("digest")
@_document_options
def certificate(digest: str, file: Path, *, name: str, no_check: bool) -> int:
    """Consent to installing the first gNOI certificate of the CiscoDevice in FILE.

    DIGEST is `status.certificate.materialDigest` of the device.
    """
    from gitops_ctl.app.domains import upgrades as domain  # noqa: PLC0415 - only needed here

    domain.register()
    document = find_document(file, kind="CiscoDevice", name=name)
    _require_valid(ANNOTATION_ALLOW_CERTIFICATE, digest, document)
    effect = "It replaces the CA bundle of gNOI and gNMI on the device, and restarts both"
    meaning = f"This consents to one install of a certificate on {document.id} from the material {digest}. {effect}."
    advice = ". To try again, remove the consent in one commit, and add it again once that is applied"
    return _annotate(document, ANNOTATION_ALLOW_CERTIFICATE, digest, meaning, no_check=no_check, advice=advice)


def _add_config_consent(command: str, annotation: str, *, subject: str, risk: str, help_text: str) -> None:
    """Add the command that consents to one kind of risk in the plan of an IOSXEConfig."""

    @consent.command(command, help=help_text)
    @click.argument("digest")
    @_document_options
    @cluster_options
    def write(digest: str, file: Path, *, name: str, no_check: bool, target: ClusterTarget) -> int:
        document = find_document(file, kind=tuple(CONFIG_SPECS), name=name)
        if not re.fullmatch(patterns.DIGEST, digest):
            raise Refused(
                f"{annotation} needs the digest of the {subject}: sha256: and 64 hex digits",
                code=ErrorCode.ANNOTATION_INVALID,
                subject=str(document.file),
                hint=f"copy it from `gitops-ctl explain {document.id.kind.lower()}/{document.id.name}`",
            )
        meaning = f"This consents to the {subject} {digest} of {document.id}, which {risk}."
        if build_annotation_edits(document, name=annotation, value=digest) and not no_check:
            from gitops_ctl.cli.consent_checks import require_effective  # noqa: PLC0415 - it loads Git and the API client

            require_effective(document, annotation, digest, target)
        return _annotate(document, annotation, digest, meaning, no_check=no_check)


_PLAN_DIGEST: Final = "\n\nDIGEST identifies the plan of the configuration in FILE."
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
    "DIGEST identifies the halt of the configuration in FILE. If the write succeeds, the other halted devices follow.",
)
_add_config_consent(
    "after-restore",
    ANNOTATION_ALLOW_HALTED_CHANGE,
    subject="plan",
    risk="may repeat what was written after the backup was made",
    help_text=f"Consent to the first write after a backup was restored.{_PLAN_DIGEST}",
)


@consent.command("outside-window")
@_document_options
def allow_outside_window(file: Path, *, name: str, no_check: bool) -> int:
    """Consent to writing a device's configuration while the windows of its Sync are closed.

    The consent is for the spec that the configuration in FILE has now, so resolve the data first.
    """
    document = find_document(file, kind=tuple(CONFIG_SPECS), name=name)
    if not (digest := digest_spec(CONFIG_SPECS[document.id.kind], document.obj)):
        message, hint = f"the spec of {document.id} is invalid", "run `gitops-ctl check`"
        raise Refused(message, code=ErrorCode.SCHEMA, subject=str(document.file), hint=hint)
    meaning = f"This consents to writing the spec {digest} of {document.id} outside the windows of its Sync."
    return _annotate(document, ANNOTATION_ALLOW_OUTSIDE_WINDOW, digest, meaning, no_check=no_check)


def _require_valid_for_scheduling(annotation: str, value: str, document: DocumentLocation) -> None:
    from gitops_ctl.app.domains import scheduling as domain  # noqa: PLC0415 - only needed here

    domain.register()
    _require_valid(annotation, value, document)


def _annotate(
    document: DocumentLocation, annotation: str, value: str, meaning: str, *, no_check: bool, advice: str = ""
) -> int:
    """Write a consent annotation. `advice` follows the message that it is there already."""

    def check(content: bytes) -> None:
        if not no_check:
            from gitops_ctl.cli.consent_checks import require_authorized  # noqa: PLC0415 - it loads Git

            require_authorized(document.file, content)

    edits = build_annotation_edits(document, name=annotation, value=value)
    known = f"{document.id} already consents to {value}{advice}"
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
    existing, now = _parse_document(before) if before else {}, SystemClock().wall()
    is_same = (existing.get("verb"), existing.get("path"), existing.get("blob")) == (verb, path, blob)
    if is_same and (expiry := get_str(existing, "notAfter")) > to_rfc3339(now):
        echo(f"nothing to do: {shorten_path(target)} already consents to this change until {expiry}")
        return EXIT_UNCHANGED
    until = to_rfc3339(now + timedelta(days=days))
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
    print_change(shorten_path(target), before=before, after=text)
    what = f"{path} is deleted" if blob == DELETED_BLOB else f"{path} becomes the blob {blob}"
    meaning = f"This consents to the verb {verb}: {what}. It is valid for one change that is first seen before {until}."
    print_signing_steps(shorten_path(target), meaning=meaning)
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
        error.hint = "pass the new content with --result, or use --delete"
        raise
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


def _parse_document(data: bytes) -> JsonObject:
    from gitops_ctl.documents.loader import load  # noqa: PLC0415 - only where a file is there already

    result = load(data, file="consent.yaml").documents
    return result[0].tree if result else {}
