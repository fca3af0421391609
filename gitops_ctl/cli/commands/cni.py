"""`gitops-ctl cni`: prepare a kube-proxy migration and show the Cilium values that it needs.

All subcommands but `import` work offline.
"""

from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from typing import Final, Literal

import click

from gitops_ctl.api.names import ANNOTATION_CONFIRM_SWITCH
from gitops_ctl.cli.cni_import.command import import_cluster
from gitops_ctl.cli.output import CommandResult, OutputFormat, Table, echo, output_option, write_result
from gitops_ctl.cli.prepare_change import (
    EXIT_CHANGED,
    EXIT_UNCHANGED,
    format_unified_diff,
    print_change,
    print_patch,
    print_signing_steps,
)
from gitops_ctl.clusters.operations.kube_proxy.announcement import describe_migration
from gitops_ctl.clusters.operations.kube_proxy.cilium_features import FEATURE_NAMES
from gitops_ctl.clusters.operations.kube_proxy.values.locate import (
    DesiredValues,
    ValuesLocator,
    ValuesPlan,
    ValuesRefused,
    plan_values,
)
from gitops_ctl.clusters.operations.kube_proxy.values.notes import list_repository_notes
from gitops_ctl.clusters.operations.messages import describe_leftover_control
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_bool, get_object, get_str
from gitops_ctl.documents.edit.editor import ABSENT, Absent, SpliceRefused, YamlEdit, splice
from gitops_ctl.documents.edit.location import DocumentLocation, build_annotation_edits, replace_file, scan_documents
from gitops_ctl.documents.files.worktree import find_repository_root
from gitops_ctl.workflows.checkout.files import read_checkout_files, require_checkout
from gitops_ctl.workflows.cni_import.repository import find_deployed_checkout, get_default_checkout, read_tracked_files

Mode = Literal["enabled", "replaced"]
_MODE: Final = click.Choice(("enabled", "replaced"))
_FIELD: Final = "/spec/cni/kubeProxy"
_DEFAULT_MODE: Final = "enabled"
_RETRY_NOTE: Final = (
    f"note: a consent counts once; to migrate again, remove the annotation {ANNOTATION_CONFIRM_SWITCH} and any "
    "cancel or breakLock, commit that, and run this command again"
)


@click.group()
def cni() -> None:
    """Prepare a migration between kube-proxy and Cilium."""


cni.add_command(import_cluster)


@cni.command()
@click.argument("path", type=click.Path(exists=True, path_type=Path))
@click.option(
    "--target", type=_MODE, default="replaced", show_default=True, help="kube-proxy mode to compute the values for."
)
@click.option("--kind", default="", metavar="KIND", help="Kind of the object that deploys Cilium.")
@click.option("--name", default="", metavar="NAME", help="Name of that object.")
@click.option(
    "--key-prefix", default="", metavar="KEYS", help="Dot-separated keys under which the file PATH nests the values."
)
@click.option("--port", type=click.IntRange(1, 65535), default=7445, show_default=True, help="KubePrism port.")
@click.option(
    "--ignore-feature",
    "ignored",
    type=click.Choice(FEATURE_NAMES),
    metavar="VALUE",
    multiple=True,
    help="A feature that may break, such as bpf.masquerade or istio. Repeatable.",
)
@output_option
def values(  # noqa: PLR0913 - one parameter per option
    path: Path,
    *,
    target: Mode,
    kind: str,
    name: str,
    key_prefix: str,
    port: int,
    ignored: tuple[str, ...],
    output: OutputFormat,
) -> int:
    """Show the changes that the Cilium values at PATH need.

    PATH is a file or directory in a checkout. The command reports which definition of the values takes effect and
    prints a diff. It writes nothing.

    Exit code: 0 if nothing needs to change, 2 if a diff is shown, 1 if the values cannot be edited automatically. In
    that case the reason and the values to set by hand are printed.
    """
    root = find_repository_root(path)
    inside = path.resolve().relative_to(root).as_posix()
    locator = ValuesLocator(path="" if inside == "." else inside, kind=kind, name=name, key_prefix=key_prefix)
    files = read_checkout_files(root)
    try:
        plan = _plan(files, locator, DesiredValues(target, kube_prism_port=port, ignored_features=ignored))
    except ValuesRefused as error:
        echo(*(f"note: {finding}" for finding in error.findings), err=True)
        message = "\n".join([f"{error.reason}: {error.message}", *(f"- {item}" for item in error.candidates)])
        raise ValuesRefused(error.reason, message, manual_steps=error.manual_steps, subject=error.subject) from None
    diff = list(_build_diff(files, plan))
    if output.is_table:
        _print_plan(plan, diff)
    else:
        write_result(_build_result(plan, target, diff), form=output)
    return EXIT_CHANGED if diff else EXIT_UNCHANGED


@cni.command("kube-proxy")
@click.argument("mode", type=_MODE)
@click.option(
    "--cluster", default="", metavar="NAME", help="Name of the TalosCluster, if the checkout declares several."
)
def kube_proxy(mode: Mode, *, cluster: str) -> int:
    """Set the kube-proxy mode to MODE and add the consent, for you to sign.

    Exit code: 2 if the checkout was changed, 0 if both are already set, 1 on error.
    """
    root = find_repository_root(Path())
    require_checkout(root)
    document = _find_cluster(root, cluster)
    edits = (
        *_build_field_edits(document, mode),
        *build_annotation_edits(document, name=ANNOTATION_CONFIRM_SWITCH, value=mode),
    )
    shown = document.file.relative_to(root)
    if not edits:
        echo(f"nothing to do: {document.id} in {shown} already has the mode {mode} and its consent")
        echo(_RETRY_NOTE, err=True)
        return EXIT_UNCHANGED
    try:
        updated = splice(document.text, edits)
    except SpliceRefused as error:
        hint = f'set spec.cni.kubeProxy to {mode} and the annotation {ANNOTATION_CONFIRM_SWITCH} to "{mode}" by hand'
        raise SpliceRefused(error.splice_reason, error.message, subject=str(shown), hint=hint) from None

    # This can fail, so it comes before the write.
    deployed = find_deployed_checkout(root)
    files = read_tracked_files(deployed) if deployed else read_checkout_files(root)
    notes = list_repository_notes(files, target=mode, cluster=document.obj)
    controls = get_object(document.obj, "spec", "cni", "operation")
    notes += [describe_leftover_control(name) for name in ("cancel", "breakLock") if get_bool(controls, name)]

    replace_file(document.file, updated, before=document.text)
    print_change(shown, before=document.text, after=updated)
    echo(*(f"note: {note}" for note in notes))
    _print_consequences(root, document, mode)
    return EXIT_CHANGED


def _print_consequences(root: Path, document: DocumentLocation, mode: Mode) -> None:
    """Print what the migration will do, and how to sign it."""
    other = "enabled" if mode == "replaced" else "replaced"
    machines = _list_machines(root, document)
    announcement_text = describe_migration(document.id.name, before=other, after=mode, machines=machines)

    if find_deployed_checkout(root):
        echo("", *announcement_text.splitlines(), "", "Next: `gitops-ctl commit --push`, then `gitops-ctl follow`.")
    else:
        print_signing_steps(document.file.relative_to(root), meaning=f"{announcement_text}\n", root=root)


def _plan(files: dict[str, bytes], locator: ValuesLocator, desired: DesiredValues) -> ValuesPlan:
    """Plan the edits of the Cilium values, adding `rollOutCiliumPods` only together with another change.

    Whether the agents restart automatically cannot be determined offline.
    """
    plan = plan_values(files, locator=locator, desired=replace(desired, roll_out_pods=False))
    return plan_values(files, locator=locator, desired=desired) if plan.edits else plan


def _build_field_edits(document: DocumentLocation, mode: Mode) -> tuple[YamlEdit, ...]:
    current = document.get_value(_FIELD)
    if current == mode or (current is ABSENT and mode == _DEFAULT_MODE):
        return ()
    if current is not ABSENT:
        return (YamlEdit(document.index, _FIELD, "replace", before=str(current), after=mode),)
    if document.get_value("/spec/cni") is not ABSENT:
        return (YamlEdit(document.index, _FIELD, "add", after=mode),)
    return (YamlEdit(document.index, "/spec/cni", "add", after={"kubeProxy": mode}),)


def _find_cluster(root: Path, name: str) -> DocumentLocation:
    matches = [document for document in scan_documents(root, "TalosCluster") if document.is_named(name)]
    if len(matches) == 1:
        return matches[0]
    names = ", ".join(sorted(f"{_format_name(document)} in {document.file.relative_to(root)}" for document in matches))
    message = f"the checkout declares no TalosCluster {name}".rstrip()
    hint = "run the command in the checkout that declares the cluster; `gitops-ctl cni import` makes one"
    if find_deployed_checkout(get_default_checkout(root)) == root:
        hint = f"run the command in {get_default_checkout(root)}"
    if matches:
        message = f"the checkout declares several TalosClusters: {names}"
        hint = "choose one with --cluster NAME or NAMESPACE/NAME"
    raise Refused(message, code=ErrorCode.USAGE, subject=str(root), hint=hint)


def _format_name(document: DocumentLocation) -> str:
    return f"{document.id.namespace}/{document.id.name}" if document.id.namespace else document.id.name


def _list_machines(root: Path, cluster: DocumentLocation) -> list[str]:
    """Return the names of the cluster's machines that this checkout declares."""
    return sorted(
        document.id.name
        for document in scan_documents(root, "TalosMachine")
        if get_str(document.obj, "spec", "clusterRef", "name") == cluster.id.name
        and document.id.namespace in ("", cluster.id.namespace)
    )


def _build_diff(files: dict[str, bytes], plan: ValuesPlan) -> Iterator[str]:
    for name in dict.fromkeys(file for file, _ in plan.edits):
        after = splice(files[name], [edit for file, edit in plan.edits if file == name])
        yield from format_unified_diff(name, before=files[name], after=after)


def _print_plan(plan: ValuesPlan, diff: list[str]) -> None:
    echo(plan.rationale)
    for warning in plan.warnings:
        echo(f"note: {warning}")
    if not diff:
        echo("nothing to change: the values are already set")
    print_patch(diff)


def _build_result(plan: ValuesPlan, target: Mode, diff: list[str]) -> CommandResult:
    location = plan.location
    data: dict[str, JsonValue] = {
        "target": target,
        "shape": plan.shape,
        "place": None
        if location is None
        else {
            "file": location.file,
            "document": location.document,
            "pointer": location.pointer,
            "inner": [{"document": item.document, "pointer": item.pointer} for item in location.inner],
        },
        "why": plan.rationale,
        "byHand": plan.manual_steps,
        "warnings": list(plan.warnings),
        "changes": [_change_to_json(file, edit) for file, edit in plan.edits],
        "diff": diff,
    }
    names = tuple(dict.fromkeys(file for file, _ in plan.edits))
    return CommandResult("CiliumValues", data, Table((), ()), names)


def _change_to_json(file: str, edit: YamlEdit) -> JsonObject:
    data: dict[str, JsonValue] = {
        "file": file,
        "document": edit.document,
        "pointer": edit.pointer,
        "op": edit.op,
    }
    if edit.inner:
        data["inner"] = [{"document": item.document, "pointer": item.pointer} for item in edit.inner]
    if not isinstance(edit.before, Absent):
        data["from"] = edit.before
    if not isinstance(edit.after, Absent):
        data["to"] = edit.after
    return data
