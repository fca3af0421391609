"""Output formats of `gitops-ctl check`: text, JSON, SARIF and GitHub annotations."""

import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from typing import Final, TextIO
from urllib.parse import quote

from gitops_ctl import __version__
from gitops_ctl.cli.output import API_VERSION, format_json, sanitize
from gitops_ctl.core.conditions import pluralize
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.documents.diagnostic import Diagnostic

_COMMAND: Final = re.compile(r"^\s*:(?=:)|##(?=\[)")
"""What a GitHub runner parses as a command in a log: `::` at the start of a line, or `##[` anywhere."""


@dataclass(frozen=True, slots=True)
class CheckResult:
    """The result of `gitops-ctl check`: its diagnostics, and how many files and documents it read.

    Attributes:
        problems: diagnostics in reading order, with display paths.
        hidden: files excluded by `.gitops-ctlignore`.
        server_only: admission policies and CEL rules that only the API server evaluates.
    """

    problems: tuple[Diagnostic, ...]
    files: int
    documents: int
    hidden: tuple[str, ...] = ()
    server_only: tuple[str, ...] = ()

    @property
    def errors(self) -> int:
        return sum(1 for problem in self.problems if problem.is_error)

    @property
    def warnings(self) -> int:
        return len(self.problems) - self.errors

    @property
    def summary(self) -> str:
        text = f"{pluralize(self.errors, 'error')}, {pluralize(self.warnings, 'warning')} in {pluralize(self.documents, 'document')}"
        text += f" from {pluralize(self.files, 'file')}"
        if self.hidden:
            text += f"; {pluralize(len(self.hidden), 'file')} ignored"
        if self.server_only:
            text += f"; {self.server_only_note}"
        return text

    @property
    def server_only_note(self) -> str:
        return f"checked only by the API server: {', '.join(self.server_only)}"


def write_findings(findings: CheckResult, *, form: str, stream: TextIO) -> None:
    """Write the result of `check` to `stream` in the format `form`: `table`, `json`, `sarif` or `github`."""
    stream.write(_WRITERS[form](findings))


def render_diagnostic(problem: Diagnostic, *, clean: Callable[[str], str] = sanitize) -> str:
    """Return a diagnostic as text for a terminal. `clean` is applied to each field that may come from a document."""
    message, file, pointer, hint = map(clean, (problem.message, problem.file, problem.pointer, problem.hint))
    return replace(problem, message=message, file=file, pointer=pointer, hint=hint).render()


def _format_text(findings: CheckResult) -> str:
    blocks = [render_diagnostic(problem, clean=_neutralize) for problem in findings.problems]
    return "\n\n".join([*blocks, f"{_neutralize(findings.summary)}\n"])


def _neutralize(text: str) -> str:
    """Return untrusted text changed so that it cannot start a new line or a GitHub Actions workflow command."""
    return _COMMAND.sub(r"\g<0> ", sanitize(text))


def _format_json(findings: CheckResult) -> str:
    data = {
        "apiVersion": API_VERSION,
        "kind": "Check",
        "files": findings.files,
        "documents": findings.documents,
        "errors": findings.errors,
        "warnings": findings.warnings,
        "hidden": list(findings.hidden),
        "serverOnly": list(findings.server_only),
        "problems": [_problem_to_json(problem) for problem in findings.problems],
    }
    return format_json(data)


def _problem_to_json(problem: Diagnostic) -> JsonObject:
    return {
        "code": problem.code.label,
        "slug": problem.code.slug,
        "severity": problem.severity,
        "message": problem.message,
        "file": problem.file,
        "line": problem.line,
        "column": problem.column,
        "document": problem.document,
        "pointer": problem.pointer,
        "object": "" if problem.object is None else str(problem.object),
        "hint": problem.advice,
    }


def _format_sarif(findings: CheckResult) -> str:
    codes = sorted({problem.code for problem in findings.problems}, key=lambda code: code.value.number)
    rules = [{"id": code.label, "name": code.slug, "help": {"text": code.fix}} for code in codes]
    driver = {"name": "gitops-ctl", "version": __version__, "rules": rules}
    run: dict[str, object] = {
        "tool": {"driver": driver},
        "results": [_sarif_result(problem) for problem in findings.problems],
    }
    if findings.server_only:
        note = {"level": "note", "message": {"text": findings.server_only_note}}
        run["invocations"] = [{"executionSuccessful": True, "toolExecutionNotifications": [note]}]
    data = {"$schema": "https://json.schemastore.org/sarif-2.1.0.json", "version": "2.1.0", "runs": [run]}
    return format_json(data)


def _sarif_result(problem: Diagnostic) -> JsonObject:
    physical: dict[str, object] = {"artifactLocation": {"uri": quote(problem.file, errors="surrogateescape")}}
    if problem.line:
        physical["region"] = {"startLine": problem.line, "startColumn": max(1, problem.column)}
    location: dict[str, object] = {"physicalLocation": physical}
    if problem.object is not None:
        location["logicalLocations"] = [{"fullyQualifiedName": f"{problem.object}{problem.pointer}", "kind": "object"}]
    return {
        "ruleId": problem.code.label,
        "level": problem.severity,
        "message": {"text": f"{problem.message}. {problem.advice}"},
        "locations": [location],  # type: ignore[list-item]
    }


def _format_github(findings: CheckResult) -> str:
    notice = f"::notice title=policies::{_escape_data(findings.server_only_note)}\n" if findings.server_only else ""
    return "".join(_format_annotation(problem) for problem in findings.problems) + notice


def _format_annotation(problem: Diagnostic) -> str:
    """Return the workflow command that makes GitHub show a diagnostic at its line."""
    parts = [f"file={_escape_property(problem.file)}"]
    if problem.line:
        parts += [f"line={problem.line}", f"col={max(1, problem.column)}"]
    parts.append(f"title={_escape_property(f'{problem.code.label} {problem.code.slug}')}")
    return f"::{problem.severity} {','.join(parts)}::{_escape_data(f'{problem.message}. {problem.advice}')}\n"


def _escape_data(text: str) -> str:
    return sanitize(text.replace("%", "%25").replace("\r", "%0D").replace("\n", "%0A"))


def _escape_property(text: str) -> str:
    return _escape_data(text).replace(":", "%3A").replace(",", "%2C")


_WRITERS: Final[Mapping[str, Callable[[CheckResult], str]]] = {
    "table": _format_text,
    "json": _format_json,
    "sarif": _format_sarif,
    "github": _format_github,
}
OUTPUT_FORMATS: Final = tuple(_WRITERS)
"""Values of `-o`; the first is the default."""
