"""The diagnostic type: what is wrong with a document, where, and how to fix it.

A diagnostic must never contain a value that could be secret.
"""

from collections.abc import Iterable
from dataclasses import dataclass
from typing import Literal

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.ids import ObjectId

Severity = Literal["error", "warning"]


@dataclass(frozen=True, slots=True)
class Diagnostic:
    """An error or warning at a position in a file.

    Attributes:
        file: slash-separated path, relative to the repository or the checked directory.
        line, column: 1-based; 0 refers to the whole file.
        document: 1-based position among the file's non-empty documents; 0 refers to the whole file.
        pointer: JSON pointer within the object; empty for the object itself.
        severity: an error holds its object and stops pruning; a warning does neither.
        object: the object that the document declares, if known.
    """

    code: ErrorCode
    message: str
    file: str
    line: int = 0
    column: int = 0
    document: int = 0
    pointer: str = ""
    hint: str = ""
    severity: Severity = "error"
    object: ObjectId | None = None

    @property
    def is_error(self) -> bool:
        return self.severity == "error"

    @property
    def place(self) -> str:
        """The position as `file:line:column`, without the unknown parts."""
        if not self.line:
            return self.file
        return f"{self.file}:{self.line}:{self.column}" if self.column else f"{self.file}:{self.line}"

    @property
    def advice(self) -> str:
        """The hint, or the error code's generic fix."""
        return self.hint or self.code.fix

    def render(self) -> str:
        """Format the diagnostic as four lines: severity and code, message, position, and hint."""
        parts = [self.place]
        if self.document:
            parts.append(f"document {self.document}")
        if self.pointer:
            parts.append(self.pointer)
        return "\n".join(
            (
                f"{self.severity} {self.code.label} {self.code.slug}",
                f"  {self.message}",
                f"  place: {', '.join(parts)}",
                f"  hint:  {self.advice}",
            )
        )


def sort_diagnostics(problems: Iterable[Diagnostic]) -> tuple[Diagnostic, ...]:
    """Sort by file, line, column and code, and remove duplicates."""
    ordered = sorted(
        problems, key=lambda problem: (problem.file, problem.line, problem.column, problem.code.value.number)
    )
    return tuple(dict.fromkeys(ordered))
