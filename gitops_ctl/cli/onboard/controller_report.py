"""The result of `onboard` for a network controller: one row, what deleting data will do, and the next commands."""

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Final

from gitops_ctl.cli.output import CommandResult, OutputFormat, Table, echo, write_result
from gitops_ctl.core.conditions import pluralize
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.documents.loader import Document
from gitops_ctl.network_controllers.adapters.registry import Descriptor
from gitops_ctl.workflows.onboarding.controller_comparison import ControllerComparison
from gitops_ctl.workflows.onboarding.controller_files import owns_declared_objects

_COLUMNS: Final = ("CONTROLLER", "PRODUCT", "RELEASE", "OBJECTS", "COMPARISON")


@dataclass(frozen=True, slots=True, kw_only=True)
class OnboardedController:
    """A controller whose `config` is in `commit`, with the worker's first result."""

    name: str
    namespace: str
    descriptor: Descriptor
    release: str
    commit: str
    config: Document
    comparison: ControllerComparison


def write_controller_report(result: OnboardedController, form: OutputFormat) -> None:
    """Print the result. A table is accompanied by the worker's summary and the next commands."""
    comparison = result.comparison
    entry: JsonObject = {
        "name": result.name,
        "type": result.descriptor.type,
        "release": result.release or None,
        "config": result.config.id.name,
        "ownsDeclared": owns_declared_objects(result.config),
        "objects": None if comparison.problem else comparison.objects,
        "differences": None if comparison.problem else comparison.differences,
        "message": comparison.problem or comparison.message,
    }
    data: JsonObject = {"commit": result.commit, "namespace": result.namespace, "devices": [], "controllers": [entry]}
    cells = ("-", "not compared") if comparison.problem else (str(comparison.objects), _describe_comparison(comparison))
    row = (result.name, result.descriptor.display_name, result.release or "-", *cells)
    write_result(CommandResult("Onboarding", data, Table(_COLUMNS, (row,)), (result.name,)), form=form)
    if form.is_table:
        echo("", f"{result.name}: {comparison.problem or comparison.message}", "", *_describe_next_steps(result))


def _describe_comparison(comparison: ControllerComparison) -> str:
    if comparison.differences:
        return pluralize(comparison.differences, "difference")
    return "in sync" if comparison.is_complete else "partly compared"


def _describe_next_steps(result: OnboardedController) -> Iterator[str]:
    if owns_declared_objects(result.config):
        yield "While it is enforced, an object that you remove from the data is deleted on the controller."
    elif get_str(result.config.tree, "spec", "prunePolicy") != "Delete":
        yield "An object that you remove from the data stays on the controller. To have it deleted, run this with --own."
    yield "Onboarding changes nothing on the controller. Next:"
    if result.comparison.problem:
        yield "  gitops-ctl status             # the cause, or the result of a comparison that takes longer"
    elif get_str(result.config.tree, "spec", "mode") == "apply":
        yield "  gitops-ctl commit             # after an edit of the data"
    else:
        yield f"  gitops-ctl commit --enforce {result.config.id.name}   # review the differences, sign, and enforce"
        yield "  gitops-ctl follow"
