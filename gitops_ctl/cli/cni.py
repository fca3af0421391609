"""`gitops-ctl cni`: prepares a switch of kube-proxy in a checkout, and shows what must change in Cilium's values.

Both commands are offline: they open no connection and start nothing (cni-switch.md, section 5.3).
"""

import stat
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from typing import Final, Literal

import click

from gitops_ctl.api.names import ANNOTATION_CONFIRM_SWITCH
from gitops_ctl.cli.checkoutfiles import files_below, require_checkout
from gitops_ctl.cli.output import Format, Result, Table, output_option, say, write_result
from gitops_ctl.cli.preparing import (
    CHANGED,
    SAME,
    Place,
    annotation_edits,
    difference,
    places_in,
    replace_file,
    say_what_to_sign,
    show_change,
    show_patch,
)
from gitops_ctl.cni.announcement import announcement
from gitops_ctl.cni.features import FEATURE_NAMES
from gitops_ctl.cni.values import Locator, ValuesPlan, ValuesRefused, Wanted, plan_values
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.jsonvalue import JsonObject, JsonValue, text_at
from gitops_ctl.documents.splice import ABSENT, Absent, Edit, SpliceRefused, splice
from gitops_ctl.documents.worktree import repository_root, scan

Mode = Literal["enabled", "replaced"]
_MODE: Final = click.Choice(("enabled", "replaced"))
_FIELD: Final = "/spec/cni/kubeProxy"
_DEFAULT_MODE: Final = "enabled"


@click.group()
def cni() -> None:
    """Prepare a switch between kube-proxy and Cilium, and look at Cilium's values.  No connection is opened."""


@cni.command()
@click.argument("path", type=click.Path(exists=True, path_type=Path))
@click.option("--target", type=_MODE, default="replaced", show_default=True, help="Mode that the values are for.")
@click.option("--kind", default="", metavar="KIND", help="Kind of the object that deploys Cilium.")
@click.option("--name", default="", metavar="NAME", help="Name of that object.")
@click.option(
    "--key-prefix", default="", metavar="KEYS", help="Keys above the values in the file PATH, with dots between."
)
@click.option("--port", type=click.IntRange(1, 65535), default=7445, show_default=True, help="Port of KubePrism.")
@click.option(
    "--ignore-feature",
    "ignored",
    type=click.Choice(FEATURE_NAMES),
    metavar="VALUE",
    multiple=True,
    help="Helm value of a feature that may break without the replacement, such as bpf.masquerade.  Repeatable.",
)
@output_option
def values(  # noqa: PLR0913 - one parameter for each option
    path: Path,
    *,
    target: Mode,
    kind: str,
    name: str,
    key_prefix: str,
    port: int,
    ignored: tuple[str, ...],
    output: Format,
) -> int:
    """Show what must change in the Cilium values at PATH, a file or a folder of a checkout.

    Says which place wins and why, and prints the exact difference; nothing is written.  Exit code 0: nothing to change;
    2: a change is shown; 1: refused, with the reason and the values to set by hand.
    """
    root = repository_root(path)
    inside = path.resolve().relative_to(root).as_posix()
    locator = Locator(path="" if inside == "." else inside, kind=kind, name=name, key_prefix=key_prefix)
    files = files_below(root)
    try:
        plan = _plan(files, locator, Wanted(target, kube_prism_port=port, ignored_features=ignored))
    except ValuesRefused as refused:
        raise _with_candidates(refused) from None
    diff = list(_differences(files, plan))
    if output in (Format.TABLE, Format.WIDE):
        _say(plan, diff)
    else:
        write_result(_result(plan, target, diff), form=output)
    return CHANGED if diff else SAME


@cni.command("kube-proxy")
@click.argument("mode", type=_MODE)
@click.option("--cluster", default="", metavar="NAME", help="The TalosCluster, where the checkout declares several.")
def kube_proxy(mode: Mode, *, cluster: str) -> int:
    """Write the field and the consent for a switch to MODE into this checkout, for you to sign.

    Exit code 2: the checkout was changed; 0: both are there already; 1: refused.
    """
    root = repository_root(Path())
    require_checkout(root)
    place = _cluster(root, cluster)
    before = place.value(_FIELD)
    edits = (*_field_edits(place, mode), *annotation_edits(place, name=ANNOTATION_CONFIRM_SWITCH, value=mode))
    shown = place.file.relative_to(root)
    if not edits:
        say(f"nothing to do: {place.id} in {shown} names {mode} in the field and in the consent already")
        return SAME
    try:
        fresh = splice(place.text, edits)
    except SpliceRefused as refused:
        raise SpliceRefused(refused.why, refused.message, subject=str(shown), hint=_by_hand(mode)) from None
    replace_file(place.file, fresh, before=place.text)
    show_change(shown, before=place.text, after=fresh)
    old = str(before) if before is not ABSENT else _DEFAULT_MODE
    other = old if old != mode else {"enabled": "replaced", "replaced": "enabled"}[mode]
    machines = _machines(root, place)
    told = announcement(place.id.name, before=other, after=mode, machines=machines)
    say_what_to_sign(shown, meaning=f"{told}\n", root=root)
    return CHANGED


def _plan(files: dict[str, bytes], locator: Locator, wanted: Wanted) -> ValuesPlan:
    """Whether agents restart by themselves is not known offline: `rollOutCiliumPods` goes with another change only."""
    plan = plan_values(files, locator=locator, wanted=replace(wanted, roll_out_pods=False))
    return plan_values(files, locator=locator, wanted=wanted) if plan.edits else plan


def _field_edits(place: Place, mode: Mode) -> tuple[Edit, ...]:
    found = place.value(_FIELD)
    if found == mode or (found is ABSENT and mode == _DEFAULT_MODE):
        return ()
    if found is not ABSENT:
        return (Edit(place.index, _FIELD, "replace", before=str(found), after=mode),)
    if place.value("/spec/cni") is not ABSENT:
        return (Edit(place.index, _FIELD, "add", after=mode),)
    return (Edit(place.index, "/spec/cni", "add", after={"kubeProxy": mode}),)


def _by_hand(mode: Mode) -> str:
    return f'set spec.cni.kubeProxy to {mode} and the annotation {ANNOTATION_CONFIRM_SWITCH} to "{mode}" by hand'


def _cluster(root: Path, name: str) -> Place:
    found = [place for place in _declared(root, "TalosCluster") if place.is_named(name)]
    if len(found) == 1:
        return found[0]
    listed = ", ".join(sorted(f"{_named(place)} in {place.file.relative_to(root)}" for place in found))
    raise Refused(
        f"the checkout declares several: {listed}"
        if found
        else f"the checkout declares no TalosCluster {name}".rstrip(),
        code=ErrorCode.USAGE,
        subject=str(root),
        hint="name one with --cluster NAME or NAMESPACE/NAME"
        if found
        else "run it in the checkout that declares the cluster",
    )


def _named(place: Place) -> str:
    return f"{place.id.namespace}/{place.id.name}" if place.id.namespace else place.id.name


def _machines(root: Path, cluster: Place) -> list[str]:
    """Names of the machines of a cluster, as far as this checkout declares them."""
    return sorted(
        place.id.name
        for place in _declared(root, "TalosMachine")
        if text_at(place.tree, "spec", "clusterRef", "name") == cluster.id.name
        and place.id.namespace in ("", cluster.id.namespace)
    )


def _declared(root: Path, kind: str) -> Iterator[Place]:
    for entry in scan(root):
        if stat.S_ISREG(entry.mode) and kind.encode() in (data := (root / entry.path).read_bytes()):
            yield from (place for place in places_in(root / entry.path, data) if text_at(place.tree, "kind") == kind)


def _with_candidates(refused: ValuesRefused) -> ValuesRefused:
    """The refusal with its reason word first, and what else was found below."""
    lines = [f"{refused.reason}: {refused.message}", *(f"- {one}" for one in refused.candidates)]
    return ValuesRefused(refused.reason, "\n".join(lines), by_hand=refused.by_hand, subject=refused.subject)


def _differences(files: dict[str, bytes], plan: ValuesPlan) -> Iterator[str]:
    for name in dict.fromkeys(file for file, _ in plan.edits):
        after = splice(files[name], [edit for file, edit in plan.edits if file == name])
        yield from difference(name, before=files[name], after=after)


def _say(plan: ValuesPlan, diff: list[str]) -> None:
    say(f"shape {plan.shape}: {plan.why}")
    for warning in plan.warnings:
        say(f"note: {warning}")
    if not diff:
        say("nothing to change: the values are there already")
    show_patch(diff)


def _result(plan: ValuesPlan, target: Mode, diff: list[str]) -> Result:
    place = plan.place
    data: JsonObject = {
        "target": target,
        "shape": plan.shape,
        "place": None
        if place is None
        else {
            "file": place.file,
            "document": place.document,
            "pointer": place.pointer,
            "inner": [{"document": one.document, "pointer": one.pointer} for one in place.inner],
        },
        "why": plan.why,
        "byHand": plan.by_hand,
        "warnings": list(plan.warnings),
        "changes": [_change_tree(file, edit) for file, edit in plan.edits],
        "diff": diff,
    }
    names = tuple(dict.fromkeys(file for file, _ in plan.edits))
    return Result("CiliumValues", data, Table((), ()), names)


def _change_tree(file: str, edit: Edit) -> JsonObject:
    tree: dict[str, JsonValue] = {
        "file": file,
        "document": edit.document,
        "pointer": edit.pointer,
        "op": edit.op,
    }
    if edit.inner:
        tree["inner"] = [{"document": one.document, "pointer": one.pointer} for one in edit.inner]
    if not isinstance(edit.before, Absent):
        tree["from"] = edit.before
    if not isinstance(edit.after, Absent):
        tree["to"] = edit.after
    return tree
