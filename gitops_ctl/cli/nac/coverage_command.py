"""`gitops-ctl nac coverage`: counts the keys of the data model that the mapping tables cover."""

import re
from collections import Counter
from pathlib import Path
from typing import Final

import click

from gitops_ctl.cli.nac.options import product_option
from gitops_ctl.cli.output import CommandResult, OutputFormat, Table, echo, output_option, write_result
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.config.validation.products import build_product_profile
from gitops_ctl.devices.yang.tables.catalog import list_leaves, list_unsupported
from gitops_ctl.devices.yang.tables.table import TableSet
from gitops_ctl.documents.nac.files import DirectoryFiles, read_text
from gitops_ctl.documents.nac.model import NacError

_LEAF_PATH: Final = re.compile(r"[\w-]+(\.[\w-]+)*", re.ASCII)
_FORM: Final = "write one dotted path per line, without list positions, such as vlan.vlans.name"


@click.command("coverage")
@click.argument("file", required=False, type=click.Path(exists=True, dir_okay=False, path_type=Path))
@product_option
@output_option
def command(file: Path | None, product: str, output: OutputFormat) -> None:
    """Count the leaves that the mapping tables cover, per top-level key; `-o name` lists them.

    FILE has one dotted leaf path per line, such as vlan.vlans.name. With it, the share of those leaves that is covered
    is shown, and `-o name` lists the missing ones.
    """
    tables = build_product_profile(product).dialect.tables
    leaves = {key: list_leaves(tables, key) for key in tables.keys}
    if file is None:
        result, lines = _count_leaves(leaves)
    else:
        result, lines = _compare_leaves(
            tables, _read_paths(file), {leaf for key_leaves in leaves.values() for leaf in key_leaves}
        )
    write_result(result, form=output)
    if output.is_table:
        echo("", *lines)


def _count_leaves(leaves: dict[str, list[str]]) -> tuple[CommandResult, list[str]]:
    names = tuple(leaf for key_leaves in leaves.values() for leaf in key_leaves)
    table = Table(("KEY", "LEAVES"), tuple((key, str(len(key_leaves))) for key, key_leaves in leaves.items()))
    data: JsonObject = {
        "total": len(names),
        "keys": [{"key": key, "leaves": key_leaves} for key, key_leaves in leaves.items()],
    }
    return CommandResult("NacCoverage", data, table, names), [f"{len(names)} leaves in {len(leaves)} keys"]


def _compare_leaves(tables: TableSet, paths: list[str], mapped: set[str]) -> tuple[CommandResult, list[str]]:
    reasons = {path: reason for key in tables.keys for path, reason in list_unsupported(tables, key).items()}
    missing = {path: _find_reason(path, reasons) for path in paths if path not in mapped}
    totals = Counter(path.partition(".")[0] for path in paths)
    covered = Counter(path.partition(".")[0] for path in paths if path in mapped)
    data: JsonObject = {
        "total": len(paths),
        "covered": covered.total(),
        "share": covered.total() / len(paths),
        "keys": [{"key": key, "total": total, "covered": covered[key]} for key, total in totals.items()],
        "missing": [{"path": path, "reason": reason} for path, reason in missing.items()],
    }
    rows = tuple(
        (key, str(total), str(covered[key]), _format_share(covered[key], total)) for key, total in totals.items()
    )
    lines = [f"missing: {path}{reason and f' ({reason})'}" for path, reason in missing.items()]
    lines.append(f"{covered.total()} of {len(paths)} leaves are covered: {_format_share(covered.total(), len(paths))}")
    return CommandResult("NacCoverage", data, Table(("KEY", "LEAVES", "COVERED", "SHARE"), rows), tuple(missing)), lines


def _find_reason(path: str, reasons: dict[str, str]) -> str:
    while path and path not in reasons:
        path = path.rpartition(".")[0]
    return reasons.get(path, "")


def _format_share(part: int, total: int) -> str:
    """Format a percentage, rounded down so that 100% means all."""
    return f"{part * 1000 // total / 10:.1f}%"


def _read_paths(file: Path) -> list[str]:
    real = file.resolve()
    try:
        text = read_text(DirectoryFiles(real.parent), real.name)
    except NacError as error:
        raise Refused(error.problem.message, code=ErrorCode.USAGE, subject=str(file), hint=_FORM) from None
    paths = set()
    for number, line in enumerate(text.split("\n"), start=1):
        if path := line.partition("#")[0].strip():
            if not _LEAF_PATH.fullmatch(path):
                raise Refused(
                    "this line is not a leaf path", code=ErrorCode.USAGE, subject=f"{file}:{number}", hint=_FORM
                )
            paths.add(path)
    if not paths:
        raise Refused("the file has no leaf path", code=ErrorCode.USAGE, subject=str(file), hint=_FORM)
    return sorted(paths)
