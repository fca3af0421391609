"""Command output: tables, JSON, YAML and errors.

Results go to stdout and everything else to stderr. JSON and YAML carry an `apiVersion`, so that scripts can detect
incompatible changes.
"""

import enum
import errno
import json
import os
import shutil
import sys
import textwrap
import traceback
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import TextIO

import click

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, GitopsError, Refused
from gitops_ctl.core.ids import sort_names
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.core.system.full_disk import find_full_disk, find_mount_point, is_out_of_space

_PRINTED = "gitops_ctl.printed"
_BEFORE_QUESTIONS = "gitops_ctl.before_questions"
"""Keys in the `meta` of the running command's context."""

API_VERSION = "cli.gitops-ctl.dev/v1"
_GAP = "   "
_ELLIPSIS = "…"
_HEADING_WIDTH = 100
_MIN_LAST_WIDTH = 20
"""Minimum width of the last column before other columns are dropped."""
_NO_ACCESS = (errno.EACCES, errno.EPERM, errno.EROFS)


class OutputFormat(enum.Enum):
    """Values of `-o`."""

    TABLE = "table"
    WIDE = "wide"
    JSON = "json"
    YAML = "yaml"
    NAME = "name"

    @property
    def is_table(self) -> bool:
        """True if the output is for people, so that more text may follow it."""
        return self in (OutputFormat.TABLE, OutputFormat.WIDE)


@dataclass(frozen=True, slots=True)
class Table:
    """A table of strings.

    Attributes:
        wide_from: index of the first column that only `-o wide` shows; 0 shows all.
        droppable: columns to drop, in order, if the terminal is too narrow for the last one. If that is not enough, the
            last column wraps below its row. Without any, lines are truncated.
    """

    columns: tuple[str, ...]
    rows: tuple[tuple[str, ...], ...]
    wide_from: int = 0
    droppable: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class CommandResult:
    """A result for every output format: `kind` and `data` for JSON and YAML, `names` for `-o name`."""

    kind: str
    data: JsonObject
    table: Table
    names: tuple[str, ...] = ()


def output_option[FunctionT: Callable[..., object]](
    function: FunctionT,
) -> FunctionT:
    """Add `-o/--output`, which the command receives as an OutputFormat."""
    choices = click.Choice([form.value for form in OutputFormat])
    option = click.option(
        "-o",
        "--output",
        type=choices,
        default=OutputFormat.TABLE.value,
        callback=lambda _context, _parameter, value: OutputFormat(value),
        show_default=True,
        help="Output format.",
    )
    return option(function)


def write_result(result: CommandResult, *, form: OutputFormat, stream: TextIO | None = None) -> None:
    """Write a result in the given format to `stream`, by default stdout."""
    out = stream or sys.stdout
    match form:
        case OutputFormat.JSON:
            data = {"apiVersion": API_VERSION, "kind": result.kind, **result.data}
            out.write(format_json(data))
        case OutputFormat.YAML:
            out.write(_format_yaml({"apiVersion": API_VERSION, "kind": result.kind, **result.data}))
        case OutputFormat.NAME:
            out.writelines(f"{sanitize(name)}\n" for name in result.names)
        case OutputFormat.TABLE | OutputFormat.WIDE:
            width = shutil.get_terminal_size().columns if out.isatty() else None  # a pipe or file gets full lines
            out.write(format_table(result.table, wide=form is OutputFormat.WIDE, width=width))
    out.flush()  # `--watch` into a pipe must show each result at once


def format_json(data: object) -> str:
    """Format indented JSON, escaping all non-printable characters so that it is safe for a terminal."""
    text = json.dumps(data, indent=2, ensure_ascii=False)
    if not _is_readable(text):
        text = "\n".join(map(_escape_line, text.split("\n")))
    return f"{text}\n"


def _format_yaml(data: object) -> str:
    import yaml  # noqa: PLC0415 - only this form needs it

    text: str = yaml.safe_dump(data, sort_keys=False, allow_unicode=True)
    return text if _is_readable(text) else str(yaml.safe_dump(data, sort_keys=False, allow_unicode=False))


def _is_readable(text: str) -> bool:
    return text.replace("\n", "").isprintable()


def _escape_line(line: str) -> str:
    if line.isprintable():
        return line
    # json.dumps does not escape DEL.
    escapes = {ord(character): json.dumps(character)[1:-1] for character in set(line) if not character.isprintable()}
    return line.translate({**escapes, 0x7F: "\\u007f"})


def format_table(table: Table, *, wide: bool, width: int | None) -> str:
    """Format a table. It is fitted to `width` unless `wide` is set or `width` is None.

    rich is not used for this: to import it and lay out the rows would slow `status` by more than 5 %.
    """
    shown = len(table.columns) if wide or not table.wide_from else table.wide_from
    lines = [tuple(sanitize(cell) for cell in row[:shown]) for row in (table.columns, *table.rows)]
    limit = None if wide else width
    if limit is None or not table.droppable:
        return "".join(_format_rows(lines, limit))
    for name in table.droppable:
        if _fits(lines, limit):
            break
        index = lines[0].index(name)
        lines = [(*line[:index], *line[index + 1 :]) for line in lines]
    return _format_folded(lines, limit) if not _fits(lines, limit) else "".join(_format_rows(lines, limit))


def _measure_columns(lines: Sequence[Sequence[str]]) -> list[int]:
    return [max(map(len, column)) for column in zip(*lines, strict=True)]


def _fits(lines: Sequence[Sequence[str]], limit: int) -> bool:
    """Return True if a table's rows fit into `limit` characters, counting at most 20 for the last column."""
    *before, last = _measure_columns(lines)
    return sum(before) + len(_GAP) * len(before) + min(last, _MIN_LAST_WIDTH) <= limit


def _format_rows(lines: Sequence[Sequence[str]], limit: int | None) -> list[str]:
    widths = _measure_columns(lines)
    return [_format_line(line, widths, limit) + "\n" for line in lines]


def _format_folded(lines: Sequence[Sequence[str]], limit: int) -> str:
    """Format each row with its last cell wrapped below it."""
    text = ""
    for row, line in zip(_format_rows([line[:-1] for line in lines], limit), lines, strict=True):
        below = textwrap.wrap(line[-1], max(_MIN_LAST_WIDTH, limit - 2)) if line is not lines[0] else []
        text += row + "".join(f"  {part}\n" for part in below)
    return text


def sanitize(text: str) -> str:
    """Replace control characters in untrusted text, so that it cannot move the cursor or end the line."""
    return "".join(character if character.isprintable() else " " for character in text)


def echo(*lines: str, err: bool = False) -> None:
    """Print each argument as exactly one sanitized line."""
    for line in lines:
        click.echo(sanitize(line), err=err)  # noqa: TID251


def format_device_heading(names: Iterable[str]) -> list[str]:
    """Return the lines that name all devices of the block below them. A long list is wrapped, and ends with its count."""
    ordered = sort_names(names)
    if len(line := f"{', '.join(ordered)}:") <= _HEADING_WIDTH:
        return [line]
    lines = textwrap.wrap(", ".join(ordered), _HEADING_WIDTH, break_long_words=False, break_on_hyphens=False)
    return [*lines, f"({len(ordered)} devices):"]


def echo_once(line: str) -> None:
    """Print a line to stderr, unless the running command has printed it already."""
    context = click.get_current_context(silent=True)
    printed = context.meta.setdefault(_PRINTED, set()) if context else set()
    if line not in printed:
        printed.add(line)
        echo(line, err=True)


def echo_before_questions(line: str) -> None:
    """Have `confirm` print a line once, should the running command ask something."""
    if context := click.get_current_context(silent=True):
        context.meta[_BEFORE_QUESTIONS] = line


def confirm(question: str, *, hint: str, err: bool = False) -> None:
    """Ask the user, and abort unless they agree.

    Raises:
        Refused: USAGE, there is no terminal. `hint` says what a script passes instead.
    """
    if not sys.stdin.isatty():
        raise Refused("cannot ask for confirmation: stdin is not a terminal", code=ErrorCode.USAGE, hint=hint)
    context = click.get_current_context(silent=True)
    if context and (line := context.meta.get(_BEFORE_QUESTIONS)):
        echo_once(line)
    click.confirm(question, abort=True, err=err)


def report_error(error: GitopsError) -> None:
    """Write a GitopsError to stderr."""
    full = _describe_full_disk(error.__context__) if error.code is not ErrorCode.DISK_SHORT else ""
    message = f"{error.message}; {full}" if full else error.message
    _write_error(error.code, message, location=error.subject, hint=error.hint)


def report_usage(error: click.ClickException) -> None:
    """Write a usage error to stderr."""
    context = getattr(error, "ctx", None)
    command = context.command_path if isinstance(context, click.Context) else "gitops-ctl"
    _write_error(ErrorCode.USAGE, error.format_message(), hint=f"see `{command} --help`")


def report_os_error(error: OSError) -> None:
    """Report a denied path on stderr. Any other OSError is reported as `report_internal` does."""
    location = str(error.filename or "")
    if error.errno in _NO_ACCESS and location:
        hint = "grant this user access, or set XDG_STATE_HOME and XDG_CACHE_HOME to writable directories"
        report_error(BlockedError(str(error.strerror), code=ErrorCode.LOCAL_SYSTEM, subject=location, hint=hint))
    else:
        report_internal(error)


def report_internal(error: Exception) -> None:
    """Report a full disk on stderr, or else a bug, with a traceback if GITOPS_CTL_TRACEBACK is set."""
    if full := _describe_full_disk(error):
        cause = getattr(error, "strerror", None) or str(error)
        location = str(getattr(error, "filename", None) or "")
        _write_error(ErrorCode.DISK_SHORT, f"{cause}; {full}", location=location, hint=ErrorCode.DISK_SHORT.fix)
        return

    frame = traceback.extract_tb(error.__traceback__)[-1]
    message = f"{type(error).__name__}: {error}"
    location = f"{frame.filename}:{frame.lineno}"
    hint = "run the command again with GITOPS_CTL_TRACEBACK=1 and report the output"
    _write_error(ErrorCode.INTERNAL, message, location=location, hint=hint)
    if os.environ.get("GITOPS_CTL_TRACEBACK"):
        traceback.print_exception(error)


def _describe_full_disk(error: BaseException | None) -> str:
    """Name the disk that an error, or one that it was raised for, has found full. Return "" for any other error."""
    while error is not None and not is_out_of_space(error):
        error = error.__context__
    if error is None:
        return ""

    if isinstance(error, OSError) and isinstance(error.filename, str):
        return f"the disk at {find_mount_point(Path(error.filename))} is full"
    places = (os.environ.get(name) or "." for name in ("XDG_CACHE_HOME", "XDG_STATE_HOME", "HOME"))
    disk = find_full_disk([Path(), *map(Path, places)])
    return f"the disk at {disk} is full" if disk else "a disk or a quota is full"


def uses_color(stream: TextIO) -> bool:
    """Return True if `stream` is a capable terminal and NO_COLOR is not set."""
    return stream.isatty() and not os.environ.get("NO_COLOR") and os.environ.get("TERM") != "dumb"


def _write_error(code: ErrorCode, message: str, *, location: str = "", hint: str) -> None:
    head = f"error {code.label} {code.slug}"
    lines = [click.style(head, fg="red", bold=True) if uses_color(sys.stderr) else head]
    lines += [f"  {sanitize(line)}" for line in message.splitlines() or [""]]
    if location:
        lines.append(f"  place: {sanitize(location)}")
    if hint:
        lines.append(f"  hint:  {sanitize(hint)}")
    sys.stderr.write("\n".join(lines) + "\n")
    sys.stderr.flush()


def _format_line(cells: Sequence[str], widths: Sequence[int], limit: int | None) -> str:
    text = _GAP.join(cell.ljust(width) for cell, width in zip(cells, widths, strict=True)).rstrip()
    if limit is not None and len(text) > limit:
        return text[: max(0, limit - 1)] + _ELLIPSIS
    return text
