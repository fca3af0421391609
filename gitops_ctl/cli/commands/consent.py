"""`gitops-ctl consent`: write a consent into a checkout, for the user to sign and commit."""

import re
from collections.abc import Callable
from dataclasses import dataclass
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
from gitops_ctl.cli.commands.consent_list import list_consents
from gitops_ctl.cli.commands.consent_waiting import consent_waiting
from gitops_ctl.cli.connection import ClusterTarget, cluster_options
from gitops_ctl.cli.default_group import DefaultGroup
from gitops_ctl.cli.output import echo
from gitops_ctl.cli.prepare_change import (
    EXIT_CHANGED,
    EXIT_UNCHANGED,
    apply_edits,
    print_change,
    print_signing_steps,
    shorten_path,
)
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.core.repository.tree_entries import compute_blob_id
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.documents.edit.location import (
    DocumentLocation,
    build_annotation_edits,
    find_document,
    read_regular_file,
    replace_file,
)
from gitops_ctl.documents.files.worktree import find_repository_root
from gitops_ctl.documents.rules.annotations import list_annotations
from gitops_ctl.documents.rules.document_rules import CONSENT_DIRECTORY
from gitops_ctl.trust.consent_files import (
    DELETED_BLOB,
    choose_consent_file,
    parse_consent_file,
    require_new_content,
)
from gitops_ctl.workflows.checkout.files import normalize_repository_path

_FILE = click.argument("file", type=click.Path(exists=True, dir_okay=False, path_type=Path))
_NAME = click.option("--name", default="", metavar="NAME", help="Name of the object, if the file declares several.")
_NO_CHECK = click.option("--no-check", is_flag=True, help="Write the consent even if it would be refused.")


class _ConsentGroup(DefaultGroup):
    default = "list"

    def resolve_command(
        self, ctx: click.Context, args: list[str]
    ) -> tuple[str | None, click.Command | None, list[str]]:
        if args[0] not in self.commands and not ctx.resilient_parsing:  # `list` takes no argument
            message = f"No such command {args[0]!r}."
            if args[0] == "switch":
                raise Refused(message, code=ErrorCode.USAGE, hint="run `gitops-ctl consent kube-proxy`")
            raise click.UsageError(message, ctx)
        return super().resolve_command(ctx, args)


@click.group(cls=_ConsentGroup, subcommand_metavar="[COMMAND] [ARGS]...")
def consent() -> None:
    """Write a consent annotation or a Consent document, for you to sign.

    Without a command, this is `consent list`: it shows all that waits for a consent, in every job.

    Nothing is committed or sent. An annotation that your key may not sign is refused, and so is a consent to a device's
    plan or halt that would have no effect.

    Exit code: 2 if the checkout was changed, 0 if the consent already exists, 1 on error.
    """


consent.add_command(list_consents)
consent.add_command(consent_waiting)


def _document_options(function: Callable[..., int]) -> Callable[..., int]:
    """Add FILE, `--name` and `--no-check`."""
    return _FILE(_NAME(_NO_CHECK(function)))


@consent.command("kube-proxy")
@click.argument("mode", type=click.Choice(("enabled", "replaced")))
@_document_options
def allow_kube_proxy_mode(mode: str, file: Path, *, name: str, no_check: bool) -> int:
    """Consent to migrating the TalosCluster in FILE to the kube-proxy mode MODE."""
    document = find_document(file, kind="TalosCluster", name=name)
    meaning = f"This consents to migrating {document.id} to the kube-proxy mode {mode}."
    advice = ". To renew a consumed consent, remove it in one commit and add it again in a later one"
    return _annotate(document, ANNOTATION_CONFIRM_SWITCH, mode, meaning, no_check=no_check, advice=advice)


@consent.command("outside-window")
@_document_options
def allow_outside_window(file: Path, *, name: str, no_check: bool) -> int:
    """Consent to writing a device's configuration while the windows of its Sync are closed.

    The consent is for the spec that the configuration in FILE has now, so resolve the data first.
    """
    document = find_document(file, kind=tuple(CONFIG_SPECS), name=name)
    if not (digest := digest_spec(CONFIG_SPECS[document.id.kind], document.obj)):
        message = f"the spec of {document.id} is invalid"
        hint = "run `gitops-ctl check`"
        raise Refused(message, code=ErrorCode.SCHEMA, subject=str(document.file), hint=hint)
    meaning = f"This consents to writing the spec {digest} of {document.id} outside the windows of its Sync."
    return _annotate(document, ANNOTATION_ALLOW_OUTSIDE_WINDOW, digest, meaning, no_check=no_check)


def _annotate(
    document: DocumentLocation, annotation: str, value: str, meaning: str, *, no_check: bool, advice: str = ""
) -> int:
    """Write a consent annotation into a document's file, print `meaning` and how to sign it, and return the exit code.

    Unless `no_check` is set, a consent that the user may not sign is refused. If the annotation already has this value,
    that is printed, followed by `advice`.
    """

    def check(content: bytes) -> None:
        if not no_check:
            from gitops_ctl.cli.consent_checks import require_authorized  # noqa: PLC0415 - it loads Git

            require_authorized({document.file: content})

    edits = build_annotation_edits(document, name=annotation, value=value)
    known = f"{document.id} already consents to {value}{advice}"
    return apply_edits(document, edits, meaning=meaning, unchanged_message=known, check=check)


@dataclass(frozen=True, slots=True)
class _AnnotationConsent:
    """Describes a `consent` subcommand that takes one value, such as a digest, and writes it into an annotation.

    Attributes:
        kind: the kind of the document; empty for any. The commands for a `subject` take any device configuration.
        meaning: the text that the user sees before signing, with the fields `{id}` and `{value}`.
        advice: follows the message that the consent is there already.
        register: loads the domain that has the rule for the annotation.
        subject: for a device configuration, what the digest identifies. The cluster is asked whether it is current.
    """

    command: str
    annotation: str
    help: str
    meaning: str
    kind: str = ""
    argument: str = "digest"
    advice: str = ""
    register: Callable[[], None] = lambda: None
    subject: str = ""


def _register_scheduling() -> None:
    from gitops_ctl.app.domains import scheduling  # noqa: PLC0415 - few consents need this domain

    scheduling.register()


def _register_upgrades() -> None:
    from gitops_ctl.app.domains import upgrades  # noqa: PLC0415 - few consents need this domain

    upgrades.register()


_PLAN_DIGEST: Final = "\n\nDIGEST identifies the plan of the configuration in FILE."
_ANNOTATION_CONSENTS: Final = (
    _AnnotationConsent(
        "recreate",
        ANNOTATION_RECREATE,
        help="Consent to recreating the object in FILE, whose live UID is UID.",
        meaning="This consents to deleting {id} with the UID {value} and creating it again.",
        argument="uid",
    ),
    _AnnotationConsent(
        "prune",
        ANNOTATION_ALLOW_PRUNE,
        help="Consent to the Sync in FILE pruning exactly the set DIGEST.",
        meaning="This consents to {id} pruning the set {value}.",
        kind="Sync",
    ),
    _AnnotationConsent(
        "drain",
        ANNOTATION_ALLOW_DRAIN,
        help="Consent to one drain of the ClusterQueue in FILE.\n\n"
        "DIGEST identifies the change; `plan topology` and `explain queue` print it.",
        meaning="This consents to one drain of {id} for the change {value}. "
        "Workloads that hold quota in it are evicted.",
        kind="ClusterQueue",
        register=_register_scheduling,
    ),
    _AnnotationConsent(
        "node-drop",
        ANNOTATION_ALLOW_NODE_DROP,
        help="Consent to dropping the Node set DIGEST from the TopologySource in FILE.\n\n"
        "This overrides the drop guard.",
        meaning="This consents to removing the labels of {id} from the Node set {value}.",
        kind="TopologySource",
        register=_register_scheduling,
    ),
    _AnnotationConsent(
        "certificate",
        ANNOTATION_ALLOW_CERTIFICATE,
        help="Consent to installing the first gNOI certificate of the CiscoDevice in FILE.\n\n"
        "DIGEST is `status.certificate.materialDigest` of the device.",
        meaning="This consents to one install of a certificate on {id} from the material {value}. "
        "It replaces the CA bundle of gNOI and gNMI on the device, and restarts both.",
        kind="CiscoDevice",
        advice=". To try again, remove the consent in one commit, and add it again once that is applied",
        register=_register_upgrades,
    ),
    _AnnotationConsent(
        "mass-removal",
        ANNOTATION_ALLOW_MASS_REMOVAL,
        help=f"Consent to a plan that removes much of a device's configuration.{_PLAN_DIGEST}",
        meaning="This consents to the plan {value} of {id}, which removes many entries from the device.",
        subject="plan",
    ),
    _AnnotationConsent(
        "management-change",
        ANNOTATION_ALLOW_MANAGEMENT_CHANGE,
        help=f"Consent to a plan that changes a login, or management access without automatic rollback.{_PLAN_DIGEST}",
        meaning="This consents to the plan {value} of {id}, which changes management access; "
        "the device will not roll back if that locks someone out.",
        subject="plan",
    ),
    _AnnotationConsent(
        "halted-change",
        ANNOTATION_ALLOW_HALTED_CHANGE,
        help="Consent to writing a change that failed on another device.\n\n"
        "DIGEST identifies the halt of the configuration in FILE. "
        "If the write succeeds, the other halted devices follow.",
        meaning="This consents to the halted change {value} of {id}, which failed on another device; "
        "if it succeeds here, the other halted devices get it too.",
        subject="halted change",
    ),
    _AnnotationConsent(
        "after-restore",
        ANNOTATION_ALLOW_HALTED_CHANGE,
        help=f"Consent to the first write after a restore, or in a rebuilt cluster.{_PLAN_DIGEST}",
        meaning="This consents to the plan {value} of {id}, "
        "which may repeat what was written after the backup was made.",
        subject="plan",
    ),
)


def _add_command(row: _AnnotationConsent) -> None:
    """Add to the `consent` group the subcommand that `row` describes, which writes one consent annotation."""

    def write(value: str, file: Path, *, name: str, no_check: bool, target: ClusterTarget | None = None) -> int:
        row.register()
        document = find_document(file, kind=tuple(CONFIG_SPECS) if row.subject else row.kind, name=name)
        if target is not None:
            _check_config_digest(row, document, value, target, no_check=no_check)
        elif problem := list_annotations()[row.annotation](value, document.id):
            raise Refused(f"{row.annotation} {problem}", code=ErrorCode.ANNOTATION_INVALID, subject=str(document.file))
        meaning = row.meaning.format(id=document.id, value=value)
        return _annotate(document, row.annotation, value, meaning, no_check=no_check, advice=row.advice)

    function = _document_options(cluster_options(write) if row.subject else write)
    consent.command(row.command, help=row.help)(click.argument("value", metavar=row.argument.upper())(function))


def _check_config_digest(
    row: _AnnotationConsent, document: DocumentLocation, digest: str, target: ClusterTarget, *, no_check: bool
) -> None:
    """Refuse a malformed digest and, unless `no_check` is set, a new consent that would not let the write happen."""
    if not re.fullmatch(patterns.DIGEST, digest):
        raise Refused(
            f"{row.annotation} needs the digest of the {row.subject}: sha256: and 64 hex digits",
            code=ErrorCode.ANNOTATION_INVALID,
            subject=str(document.file),
            hint=f"copy it from `gitops-ctl explain {document.id.kind.lower()}/{document.id.name}`",
        )
    if build_annotation_edits(document, name=row.annotation, value=digest) and not no_check:
        from gitops_ctl.cli.consent_checks import require_effective  # noqa: PLC0415 - it loads Git and the API client

        require_effective(document, row.annotation, digest, target)


for _row in _ANNOTATION_CONSENTS:
    _add_command(_row)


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
    """Write a Consent document for one change of `path` into the checkout at `root`, and print how to sign it.

    Returns the exit code: 2, or 0 if an unexpired Consent for the same change exists.

    Args:
        blob: Git blob id of the new content, or DELETED_BLOB.
        days: lifetime of the consent.

    Raises:
        Refused: the path already has this content, or the consent directory is unusable.
    """
    require_new_content(root, path, blob=blob)
    target = choose_consent_file(root / CONSENT_DIRECTORY, verb=verb, path=path, blob=blob)
    before = read_regular_file(target) if target.exists() else b""
    existing = parse_consent_file(before) if before else {}
    now = SystemClock().wall()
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


def _hash_file(file: Path) -> str:
    """Return the Git blob id of a file's content."""
    try:
        data = read_regular_file(file)
    except Refused as error:
        error.hint = "pass the new content with --result, or use --delete"
        raise
    return compute_blob_id(data)
