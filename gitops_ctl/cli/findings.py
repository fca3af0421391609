"""Findings in the forms that people, scripts, code scanning and GitHub's annotations read."""

import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from typing import Final, TextIO
from urllib.parse import quote

from gitops_ctl import __version__
from gitops_ctl.cli.output import API_VERSION, clean, json_text
from gitops_ctl.core.jsonvalue import JsonObject
from gitops_ctl.documents.problem import Problem

_COMMAND: Final = re.compile(r"^\s*:(?=:)|##(?=\[)")
"""What a runner of GitHub takes for a command in a log: `::` at the start of a line, `##[` anywhere."""


@dataclass(frozen=True, slots=True)
class Findings:
    """What a check found.

    Attributes:
        problems: in reading order; paths as they are shown.
        hidden: files that `.gitops-ctlignore` leaves out.
        server_only: admission policies and CEL rules that only the API server evaluates.
    """

    problems: tuple[Problem, ...]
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
        text = f"{_count(self.errors, 'error')}, {_count(self.warnings, 'warning')} in {_count(self.documents, 'document')}"
        text += f" of {_count(self.files, 'file')}"
        if self.hidden:
            text += f"; {_count(len(self.hidden), 'file')} ignored"
        if self.server_only:
            text += f"; {self.left_to_the_server}"
        return text

    @property
    def left_to_the_server(self) -> str:
        return f"left to the API server: {', '.join(self.server_only)}"


def write_findings(findings: Findings, *, form: str, stream: TextIO) -> None:
    """Write them in one of `FORMS`."""
    stream.write(_WRITERS[form](findings))


def _as_text(findings: Findings) -> str:
    blocks = [
        replace(
            one, message=_inert(one.message), file=_inert(one.file), pointer=_inert(one.pointer), hint=_inert(one.hint)
        ).render()
        for one in findings.problems
    ]
    return "\n\n".join([*blocks, f"{_inert(findings.summary)}\n"])


def _inert(text: str) -> str:
    """Text of a document, which can then begin neither a line nor a command."""
    return _COMMAND.sub(r"\g<0> ", clean(text))


def _as_json(findings: Findings) -> str:
    tree = {
        "apiVersion": API_VERSION,
        "kind": "Check",
        "files": findings.files,
        "documents": findings.documents,
        "errors": findings.errors,
        "warnings": findings.warnings,
        "hidden": list(findings.hidden),
        "serverOnly": list(findings.server_only),
        "problems": [_problem_tree(problem) for problem in findings.problems],
    }
    return json_text(tree)


def _problem_tree(problem: Problem) -> JsonObject:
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


def _as_sarif(findings: Findings) -> str:
    codes = sorted({problem.code for problem in findings.problems}, key=lambda code: code.value.number)
    rules = [{"id": code.label, "name": code.slug, "help": {"text": code.fix}} for code in codes]
    driver = {"name": "gitops-ctl", "version": __version__, "rules": rules}
    run: dict[str, object] = {"tool": {"driver": driver}, "results": [_sarif_result(one) for one in findings.problems]}
    if findings.server_only:
        note = {"level": "note", "message": {"text": findings.left_to_the_server}}
        run["invocations"] = [{"executionSuccessful": True, "toolExecutionNotifications": [note]}]
    tree = {"$schema": "https://json.schemastore.org/sarif-2.1.0.json", "version": "2.1.0", "runs": [run]}
    return json_text(tree)


def _sarif_result(problem: Problem) -> JsonObject:
    place: dict[str, object] = {"artifactLocation": {"uri": quote(problem.file, errors="surrogateescape")}}
    if problem.line:
        place["region"] = {"startLine": problem.line, "startColumn": max(1, problem.column)}
    location: dict[str, object] = {"physicalLocation": place}
    if problem.object is not None:
        location["logicalLocations"] = [{"fullyQualifiedName": f"{problem.object}{problem.pointer}", "kind": "object"}]
    return {
        "ruleId": problem.code.label,
        "level": problem.severity,
        "message": {"text": f"{problem.message}. {problem.advice}"},
        "locations": [location],  # type: ignore[list-item]
    }


def _as_github(findings: Findings) -> str:
    notice = f"::notice title=policies::{_data(findings.left_to_the_server)}\n" if findings.server_only else ""
    return "".join(_annotation(problem) for problem in findings.problems) + notice


def _annotation(problem: Problem) -> str:
    """One workflow command for each finding; GitHub shows it at the line."""
    parts = [f"file={_property(problem.file)}"]
    if problem.line:
        parts += [f"line={problem.line}", f"col={max(1, problem.column)}"]
    parts.append(f"title={_property(f'{problem.code.label} {problem.code.slug}')}")
    return f"::{problem.severity} {','.join(parts)}::{_data(f'{problem.message}. {problem.advice}')}\n"


def _data(text: str) -> str:
    return clean(text.replace("%", "%25").replace("\r", "%0D").replace("\n", "%0A"))


def _property(text: str) -> str:
    return _data(text).replace(":", "%3A").replace(",", "%2C")


def _count(number: int, name: str) -> str:
    return f"{number} {name}" if number == 1 else f"{number} {name}s"


_WRITERS: Final[Mapping[str, Callable[[Findings], str]]] = {
    "table": _as_text,
    "json": _as_json,
    "sarif": _as_sarif,
    "github": _as_github,
}
FORMS: Final = tuple(_WRITERS)
"""Values of `-o`, the default first."""
