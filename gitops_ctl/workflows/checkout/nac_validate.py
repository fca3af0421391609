"""Runs a repository's nac-validate rules for `gitops-ctl check --nac-validate`.

The rules are Python code from the repository, so nothing runs them unasked, and the manager never does.
"""

import json
import os
import posixpath
import shutil
from collections import defaultdict
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import truncate
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.json_value import JsonObject, get_int, get_objects, get_str
from gitops_ctl.core.redact import redact_text
from gitops_ctl.core.sandbox.program import run_unconfined
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.nac.files import DirectoryFiles
from gitops_ctl.documents.nac.terraform import guess_root
from gitops_ctl.workflows.checkout.check_nac import find_nac_files
from gitops_ctl.workflows.checkout.scope import CheckScope

_PROGRAM: Final = "nac-validate"
_DEFAULTS: Final = (".rules", ".schema.yaml")
_VARIABLES: Final = ("NAC_VALIDATE_RULES", "NAC_VALIDATE_SCHEMA")
_INSTALL: Final = "install version 2 or later, for example with `pipx install nac-validate`"
_MAX_MESSAGE_LENGTH: Final = 1000


def check_rules(scope: CheckScope) -> list[Diagnostic]:
    """Return what nac-validate finds in each project that has rules and a data file in scope.

    Raises:
        Refused: the program is missing or fails, or no project has rules.
    """
    if (program := shutil.which(_PROGRAM)) is None:
        raise Refused(f"{_PROGRAM} is not on PATH", code=ErrorCode.USAGE, hint=_INSTALL)
    data_files = find_nac_files(scope)[0]
    projects = defaultdict(list)
    directories = {posixpath.dirname(path) for path in data_files}
    for path in data_files:
        if (home := _find_home(scope.root, path)) is not None:
            projects[guess_root(DirectoryFiles(scope.root), path, directories), home].append(path)
    if not projects:
        hint = f"put {' or '.join(_DEFAULTS)} beside the data directory, or set {' or '.join(_VARIABLES)}"
        raise Refused("no Network as Code data has nac-validate rules or a schema", code=ErrorCode.USAGE, hint=hint)
    return [
        problem
        for (_, home), files in projects.items()
        if any(map(scope.shows, files))
        for problem in _list_problems(_run(program, home, [scope.root / path for path in files]), scope.root, files)
    ]


def _find_home(root: Path, path: str) -> Path | None:
    """Return the directory in which to run nac-validate for a data file, or None if no rules apply to it.

    It is the current one if an environment variable names the rules or the schema. Otherwise it is the nearest one
    above the file that has `.rules` or `.schema.yaml`.
    """
    if any(map(os.environ.get, _VARIABLES)):
        return Path.cwd()
    above = (root / parent for parent in Path(path).parents)
    return next((directory for directory in above if any((directory / name).exists() for name in _DEFAULTS)), None)


def _run(program: str, home: Path, files: Sequence[Path]) -> JsonObject:
    arguments = ("--format", "json", "--", *map(str, files))
    environment = {**os.environ, "PYTHONDONTWRITEBYTECODE": "1"}
    done = run_unconfined(program, arguments, directory=home, environment=environment)
    try:  # a rule may print before the report
        report: JsonObject = json.loads(b"{" + (b"\n" + done.stdout).rpartition(b"\n{")[2])
    except ValueError:
        message = f"{_PROGRAM} ended with {done.returncode} and without a report"
        raise Refused(message, code=ErrorCode.USAGE, subject=str(home), hint=_INSTALL) from None
    if done.returncode and not (get_objects(report, "syntax_errors") or get_objects(report, "semantic_errors")):
        message = _clean(f"{_PROGRAM} failed: {get_str(report, 'error')}")
        raise Refused(message, code=ErrorCode.USAGE, subject=str(home), hint="correct the rule or the schema")
    return report


def _list_problems(report: JsonObject, root: Path, files: Sequence[str]) -> Iterator[Diagnostic]:
    """Yield the findings in a report of nac-validate as diagnostics.

    A rule judges the merged data, so its findings are reported at the common path of the files.
    """
    code = ErrorCode.NAC_RULE_VIOLATED
    place = posixpath.commonpath(files) or "."
    for error in get_objects(report, "syntax_errors"):
        file = next((path for path in files if str(root / path) == get_str(error, "file")), place)
        yield Diagnostic(
            code, _clean(get_str(error, "message")), file, get_int(error, "line"), get_int(error, "column")
        )
    for rule in get_objects(report, "semantic_errors"):
        for error in get_objects(rule, "errors"):
            where = f" at {path}" if (path := get_str(error, "path")) else ""
            message = f"rule {rule.get('rule_id')} ({get_str(rule, 'description')}){where}: {get_str(error, 'message')}"
            yield Diagnostic(code, _clean(message), place, hint=_clean(get_str(rule, "recommendation")))


def _clean(text: str) -> str:
    return truncate(" ".join(redact_text(text).split()), limit=_MAX_MESSAGE_LENGTH)
