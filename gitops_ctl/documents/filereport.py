"""What one file gave: its findings, and the little that the check across files needs.  Small, and storable as JSON."""

from typing import NamedTuple, TypeAlias

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.documents.problem import Problem, Severity
from gitops_ctl.documents.references import Node

ProblemRow: TypeAlias = tuple[str, str, int, int, int, str, str, Severity, ObjectId | None]


class Row(NamedTuple):
    """A report as it is stored.  Tuples, which msgspec reads and writes by itself: ten thousand are read at every start."""

    digest: str
    problems: tuple[ProblemRow, ...]
    nodes: tuple[Node, ...]
    lines: tuple[int, ...]
    documents: int
    is_data: bool = False
    server_only: tuple[str, ...] = ()


class FileReport(NamedTuple):
    """One file.

    Attributes:
        digest: of the bytes.
        problems: of the loader and of the checks on single documents.
        nodes: the sound documents with what they refer to, in the order of the file; Git-only kinds are not among them.
        lines: where each of them begins.
        documents: how many there are, Git-only ones included.
        lasts_s: how long it may be taken over; None for as long as the bytes are the same.
        is_data: the file holds raw Network as Code data.
        server_only: rules about its documents that only the API server can evaluate.
    """

    path: str
    digest: str
    problems: tuple[Problem, ...]
    nodes: tuple[Node, ...]
    lines: tuple[int, ...]
    documents: int
    lasts_s: int | None = None
    is_data: bool = False
    server_only: tuple[str, ...] = ()

    def to_row(self) -> Row:
        problems = tuple(map(encode_problem, self.problems))
        return Row(self.digest, problems, self.nodes, self.lines, self.documents, self.is_data, self.server_only)


def report_from(path: str, *, row: Row) -> FileReport:
    """The report of a row.

    Raises:
        KeyError: it names a code that there is not.
    """
    problems = tuple(decode_problem(path, one) for one in row.problems) if row.problems else ()
    return FileReport(
        path, row.digest, problems, row.nodes, row.lines, row.documents, None, row.is_data, row.server_only
    )


def encode_problem(one: Problem) -> ProblemRow:
    """Return a problem as it is stored, without its file."""
    return (
        one.code.name,
        one.message,
        one.line,
        one.column,
        one.document,
        one.pointer,
        one.hint,
        one.severity,
        one.object,
    )


def decode_problem(path: str, row: ProblemRow) -> Problem:
    """Return the problem that a row stands for in the file `path`."""
    return Problem(ErrorCode[row[0]], row[1], path, *row[2:])
