"""The validation result of one file: its diagnostics, and the IDs and references that cross-file checks need."""

from typing import NamedTuple, TypeAlias

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.documents.diagnostic import Diagnostic, Severity
from gitops_ctl.documents.rules.references import ReferenceNode

ProblemRow: TypeAlias = tuple[str, str, int, int, int, str, str, Severity, ObjectId | None]


class ReportRow(NamedTuple):
    """A `FileReport` in its cached form. It uses plain tuples, which decode fast, because a run reads thousands."""

    digest: str
    problems: tuple[ProblemRow, ...]
    nodes: tuple[ReferenceNode, ...]
    lines: tuple[int, ...]
    documents: int
    is_data: bool = False
    server_only: tuple[str, ...] = ()


class FileReport(NamedTuple):
    """The validation result of one file.

    Attributes:
        digest: digest of the file's content.
        problems: diagnostics from the loader and the per-document checks.
        nodes: the valid documents and their references, in file order, without Git-only kinds.
        lines: the first line of each of those documents.
        documents: the number of documents, including Git-only ones.
        ttl_s: how long the report may be reused; None for as long as the content is unchanged.
        is_data: the file contains raw Network as Code data.
        server_only: rules for its documents that only the API server can evaluate.
    """

    path: str
    digest: str
    problems: tuple[Diagnostic, ...]
    nodes: tuple[ReferenceNode, ...]
    lines: tuple[int, ...]
    documents: int
    ttl_s: int | None = None
    is_data: bool = False
    server_only: tuple[str, ...] = ()

    def to_row(self) -> ReportRow:
        problems = tuple(map(encode_problem, self.problems))
        return ReportRow(self.digest, problems, self.nodes, self.lines, self.documents, self.is_data, self.server_only)


def decode_report(path: str, *, row: ReportRow) -> FileReport:
    """Rebuild a report from its cached form.

    Raises:
        KeyError: the row contains an unknown error code.
    """
    problems = tuple(decode_problem(path, problem) for problem in row.problems) if row.problems else ()
    return FileReport(
        path, row.digest, problems, row.nodes, row.lines, row.documents, None, row.is_data, row.server_only
    )


def encode_problem(problem: Diagnostic) -> ProblemRow:
    """Return the cached form of a diagnostic, without its file."""
    return (
        problem.code.name,
        problem.message,
        problem.line,
        problem.column,
        problem.document,
        problem.pointer,
        problem.hint,
        problem.severity,
        problem.object,
    )


def decode_problem(path: str, row: ProblemRow) -> Diagnostic:
    """Rebuild a diagnostic in the file `path` from its cached form."""
    return Diagnostic(ErrorCode[row[0]], row[1], path, *row[2:])
