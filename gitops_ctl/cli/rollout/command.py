"""`gitops-ctl rollout`: edits a rollout's document in the checkout, ready to be signed.

The live state is read with the user's permissions. Nothing is committed or pushed.
"""

from collections.abc import Callable, Mapping
from dataclasses import replace
from datetime import datetime
from pathlib import Path
from typing import Final

import click

from gitops_ctl.api.object_names import validate_name, validate_namespace
from gitops_ctl.cli.commands.consent import write_consent
from gitops_ctl.cli.connection import ClusterTarget, cluster_options, connect, run_async
from gitops_ctl.cli.output import echo
from gitops_ctl.cli.prepare_change import EXIT_UNCHANGED, shorten_path, write_document
from gitops_ctl.cli.rollout.approve import approve
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import NotFound, Refused
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_int, get_object, get_str
from gitops_ctl.core.repository.tree_entries import compute_blob_id
from gitops_ctl.core.timestamps import from_rfc3339
from gitops_ctl.devices.model.names import ROLLOUT_KIND, ROLLOUT_UID_KEY, UPGRADE_KIND
from gitops_ctl.devices.model.upgrade import decode_upgrade
from gitops_ctl.devices.upgrades.explain.spec_blocks import (
    ACTIVATION,
    CONTROL,
    INVALIDATION,
    RECOVERY,
    LiveRollout,
    build_activation,
    build_cancel,
    build_invalidation,
    build_pause,
    build_recovery,
    build_resume,
)
from gitops_ctl.documents.edit.editor import ABSENT, YamlEdit, read_documents
from gitops_ctl.documents.edit.flow import splice_any_style
from gitops_ctl.documents.edit.location import DocumentLocation, list_documents, scan_documents
from gitops_ctl.documents.files.worktree import find_repository_root
from gitops_ctl.documents.rules.document_rules import CONSENT_DIRECTORY
from gitops_ctl.documents.rules.holds import HoldInputs, find_hold
from gitops_ctl.documents.single_upgrade import convert_upgrade
from gitops_ctl.kube.resources import ROLLOUT, UPGRADE
from gitops_ctl.workflows.checkout.files import require_checkout

_MAX_REASON_LENGTH: Final = 256
_OUTCOMES: Final = click.Choice(("DeviceRetired", "OutcomeVerifiedByHand"))


def rollout_options(function: Callable[..., int]) -> Callable[..., int]:
    """Add the rollout's NAME argument, and the options that select a cluster and namespace, to a command."""
    return click.argument("name")(cluster_options(function))


class _ReasonType(click.ParamType[str]):
    """The type of `--reason`: a single line that fits the API field."""

    name = "TEXT"

    def convert(self, value: str, param: click.Parameter | None, ctx: click.Context | None) -> str:
        if not value.isprintable() or len(value) > _MAX_REASON_LENGTH:
            self.fail(f"must be one line of at most {_MAX_REASON_LENGTH} characters", param, ctx)
        return value


class _TimeType(click.ParamType[datetime]):
    """An RFC 3339 timestamp with an offset."""

    name = "TIME"

    def convert(self, value: str, param: click.Parameter | None, ctx: click.Context | None) -> datetime:
        try:
            return from_rfc3339(value)
        except ValueError:
            self.fail("must be a time such as 2026-12-01T22:00:00Z", param, ctx)


_REASON: Final = click.option("--reason", type=_ReasonType(), default="", help="Reason to record with the change.")
_REASON_NEEDED: Final = click.option("--reason", type=_ReasonType(), required=True, help="Why.")
_CONSENT: Final = click.option(
    "--consent",
    "is_consent",
    is_flag=True,
    help="As the second person, write a Consent document for the change instead.",
)
_DAYS: Final = click.option(
    "--days",
    type=click.IntRange(1, 365),
    default=14,
    show_default=True,
    help="Number of days for which the consent is valid.",
)


@click.group(commands=[approve])
def rollout() -> None:
    """Approve, pause, resume, cancel, activate, invalidate or recover a software rollout.

    Each command edits the rollout's document in this checkout, for you to sign. Nothing is committed or pushed. NAME is
    the rollout's name, or NAMESPACE/NAME; `approve` takes the rollout's file instead. Your name and the time come from
    your signature.

    Exit code 2: the checkout was changed; 0: no change was needed; 1: rejected.
    """


@rollout.command()
@rollout_options
@_REASON
def pause(*, name: str, target: ClusterTarget, reason: str) -> int:
    """Start nothing new; work that a device has accepted continues."""
    return _edit_control(name, target, build_pause, reason, "pauses")


@rollout.command()
@rollout_options
@_REASON
def resume(*, name: str, target: ClusterTarget, reason: str) -> int:
    """Resume a paused rollout, start the devices after the canaries, or retry a drain."""
    return _edit_control(name, target, build_resume, reason, "resumes")


@rollout.command()
@rollout_options
@_REASON
def cancel(*, name: str, target: ClusterTarget, reason: str) -> int:
    """Stop permanently; accepted work is observed until its outcome is proven."""
    return _edit_control(name, target, build_cancel, reason, "cancels")


@rollout.command()
@rollout_options
@click.option("--not-before", type=_TimeType(), required=True, help="Start of the activation window.")
@click.option("--not-after", type=_TimeType(), required=True, help="End of the window; no activation starts after it.")
def activate(*, name: str, target: ClusterTarget, not_before: datetime, not_after: datetime) -> int:
    """Approve the activation of prepared devices in a window."""
    if not_before >= not_after:
        raise click.BadParameter("must be after --not-before", param_hint="--not-after")
    location, live = _load_rollout(name, target)
    begins, ends = (f"{timestamp:%Y-%m-%dT%H:%M:%SZ}" for timestamp in (not_before, not_after))
    block = build_activation(live, not_before=begins, not_after=ends)
    summary = f"This activates {len(live.targets)} prepared devices of {live.name} between {begins} and {ends}."
    return _write(location, _add_block(location, live, ACTIVATION, block), summary)


@rollout.command()
@rollout_options
@_REASON_NEEDED
@_CONSENT
@_DAYS
def invalidate(*, name: str, target: ClusterTarget, reason: str, is_consent: bool, days: int) -> int:
    """Invalidate what a cancelled rollout prepared; nothing is deleted on a device.

    If the verb recover needs two people, the second runs the same command with --consent and commits that first.
    """
    location, live = _load_rollout(name, target)
    changed = _add_block(location, live, INVALIDATION, build_invalidation(live, reason=reason))
    if is_consent:
        return _write_consent(location, changed, days=days)
    if changed != location.text and not _has_consent(location, changed):
        echo(
            "note: this checkout has no Consent from a second person for this exact change. If the verb recover "
            f"needs two people, commit one first: `gitops-ctl rollout invalidate {live.name} --reason … "
            "--consent`"
        )
    return _write(location, changed, f"This invalidates the unused preparations of {live.name}.")


@rollout.command()
@rollout_options
@click.argument("device")
@click.option("--outcome", type=_OUTCOMES, required=True, help="The outcome that both of you attest.")
@_REASON_NEEDED
@_CONSENT
@_DAYS
def recover(  # noqa: PLR0913  each is an option
    *,
    name: str,
    device: str,
    target: ClusterTarget,
    outcome: str,
    reason: str,
    is_consent: bool,
    days: int,
) -> int:
    """Attest, with a second person, an outcome for DEVICE that cannot be observed.

    The second person runs the same command with --consent and commits that first. Commit the recovery block after it.
    """
    location, live = _load_rollout(name, target)
    block = build_recovery(live, device=device, outcome=outcome, reason=reason)
    changed = _replace_block(location, RECOVERY, block)
    _require_accepted(location, live, changed)
    if is_consent:
        return _write_consent(location, changed, days=days)
    if not _has_consent(location, changed):
        echo(
            "note: this checkout has no Consent from a second person for this exact change. Commit one first: "
            f"`gitops-ctl rollout recover {live.name} {device} --outcome {outcome} --reason … --consent`"
        )
    summary = f"This attests that {device} of {live.name} ended as {outcome}: {reason}."
    return _write(location, changed, summary)


def _edit_control(name: str, target: ClusterTarget, build: Callable[..., JsonObject], reason: str, verb: str) -> int:
    location, live = _load_rollout(name, target)
    declared = get_object(location.obj, "spec")
    block = build(live, declared, reason=reason)
    changed = splice_any_style(location.text, _build_field_edits(location, CONTROL, block)).text
    _require_accepted(location, live, changed)
    return _write(location, changed, f"This {verb} {live.name}, with control revision {get_int(block, 'revision')}.")


def _add_block(location: DocumentLocation, live: LiveRollout, pointer: str, block: JsonObject) -> bytes:
    """Return the contents of a rollout's file with `block` added at the JSON pointer `pointer`.

    Raises if a different block is there already, since it is immutable, or if a Sync would not apply the result.
    """
    present = location.get_value(pointer)
    if present is not ABSENT and present != block:
        raise live.state_error(
            f"already has a different {pointer.rpartition('/')[2]} in {location.file}, which cannot be changed"
        )
    changed = _replace_block(location, pointer, block)
    _require_accepted(location, live, changed)
    return changed


def _replace_block(location: DocumentLocation, pointer: str, block: JsonObject) -> bytes:
    """Return the contents of a document's file with the value at the JSON pointer `pointer` set to `block`."""
    present = location.get_value(pointer)
    if present == block:
        return location.text
    edits = [YamlEdit(location.index, pointer, "remove"), YamlEdit(location.index, pointer, "add", after=block)]
    return splice_any_style(location.text, edits).text


def _build_field_edits(location: DocumentLocation, pointer: str, desired: Mapping[str, JsonValue]) -> list[YamlEdit]:
    """Return the YAML edits that make the mapping at `pointer` equal to `desired`, field by field.

    Fields that `desired` lacks are removed, including a recorded person or time.
    """
    present = location.get_value(pointer)
    if not isinstance(present, Mapping):
        return [YamlEdit(location.index, pointer, "add", after=dict(desired))]
    edits = [
        YamlEdit(location.index, f"{pointer}/{name}", "replace" if name in present else "add", after=value)
        for name, value in desired.items()
        if present.get(name) != value
    ]
    return [
        *edits,
        *(YamlEdit(location.index, f"{pointer}/{name}", "remove") for name in present if name not in desired),
    ]


def _write(location: DocumentLocation, changed: bytes, summary: str) -> int:
    if changed == location.text:
        echo(f"nothing to do: {location.id} in {location.file} is up to date")
        return EXIT_UNCHANGED
    return write_document(location, changed, meaning=summary)


def _require_accepted(location: DocumentLocation, live: LiveRollout, changed: bytes) -> None:
    """Refuse the edited rollout file `changed` if a Sync would hold it back, given the rollout in the cluster.

    Raises:
        Refused: with the message that the Sync would report.
    """
    from gitops_ctl.app.domains import upgrades as domain  # noqa: PLC0415 - only needed here

    domain.register()
    obj = read_documents(changed)[location.index]
    assert isinstance(obj, dict)
    diagnostic = find_hold(HoldInputs(convert_upgrade(obj), live.obj))
    if diagnostic is not None:
        raise Refused(
            diagnostic.message,
            code=diagnostic.code,
            subject=f"{location.file}{diagnostic.pointer}",
            hint=diagnostic.hint,
        )


def _locate_in_repository(location: DocumentLocation) -> tuple[Path, str]:
    """Return the checkout's root and the file's path relative to it."""
    root = find_repository_root(location.file)
    return root, location.file.resolve().relative_to(root.resolve()).as_posix()


def _write_consent(location: DocumentLocation, changed: bytes, *, days: int) -> int:
    root, path = _locate_in_repository(location)
    return write_consent(root, verb="recover", path=path, blob=compute_blob_id(changed), days=days)


def _has_consent(rollout_location: DocumentLocation, changed: bytes) -> bool:
    root, path = _locate_in_repository(rollout_location)
    wanted = {"verb": "recover", "path": path, "blob": compute_blob_id(changed)}
    for file in sorted((root / CONSENT_DIRECTORY).glob("*.yaml")):
        data = file.read_bytes() if file.is_file() and not file.is_symlink() else b""
        for location in list_documents(file, data):
            if all(location.obj.get(name) == value for name, value in wanted.items()):
                return True
    return False


# ---- finding the rollout ----


def _load_rollout(name: str, target: ClusterTarget) -> tuple[DocumentLocation, LiveRollout]:
    """Return the named rollout's document in the checkout, and the rollout with its upgrades from the cluster."""
    location = _find_declared(find_repository_root(Path()), name)
    namespace = location.id.namespace or target.namespace
    if not namespace:
        message = f"{location.id} in {location.file} has no namespace"
        raise Refused(message, code=ErrorCode.USAGE, subject=str(location.file), hint="add --namespace")
    return location, run_async(_read(target, namespace, location.id.name))


async def _read(target: ClusterTarget, namespace: str, name: str) -> LiveRollout:
    async with connect(target) as client:
        obj = await client.find(ROLLOUT.path(validate_namespace(namespace), validate_name(name)))
        if obj is None:
            message = f"there is no rollout {namespace}/{name} in the cluster"
            raise NotFound(message, subject=name, hint=f"see `gitops-ctl explain rollout {namespace}/{name}`")
        uid = get_str(obj, "metadata", "uid")
        upgrades = (await client.list_all(UPGRADE.path(namespace), label_selector=f"{ROLLOUT_UID_KEY}={uid}")).items
        ordered = sorted(upgrades, key=lambda upgrade: get_str(upgrade, "metadata", "creationTimestamp"))
        return LiveRollout(obj, tuple(map(decode_upgrade, ordered)))


def _find_declared(root: Path, name: str) -> DocumentLocation:
    require_checkout(root)
    declared = scan_documents(root, ROLLOUT_KIND, aliases=[UPGRADE_KIND])
    matches = [replace(location, file=shorten_path(location.file)) for location in declared if location.is_named(name)]
    if len(matches) == 1:
        return matches[0]
    where = ", ".join(sorted(f"{location.id} in {location.file}" for location in matches))
    message = (
        f"the checkout declares several rollouts with this name: {where}"
        if matches
        else f"the checkout declares no {ROLLOUT_KIND} {name}"
    )
    hint = "name one as NAMESPACE/NAME" if matches else "run it in the checkout that declares the rollout"
    raise Refused(message, code=ErrorCode.USAGE, subject=str(root), hint=hint)
