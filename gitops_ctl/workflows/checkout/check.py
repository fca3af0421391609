"""Runs the parts of `gitops-ctl check` on a checkout. All paths in the results are relative to the root of the scope.

A cached check of one file must be fast enough for a pre-commit hook. So each part that is slow to import is imported only
when the repository needs it.
"""

from contextlib import suppress
from dataclasses import replace

from gitops_ctl.api.names import POLICY_PATH
from gitops_ctl.core.errors import GitopsError, NotFound
from gitops_ctl.core.repository.git_cli import run_git
from gitops_ctl.documents.check.cache import CheckCache
from gitops_ctl.documents.check.repository import (
    CheckReport,
    CheckRequest,
    check_repository,
)
from gitops_ctl.documents.diagnostic import Diagnostic, sort_diagnostics
from gitops_ctl.documents.files.nac_data import is_data_file
from gitops_ctl.documents.files.selection import is_document_name
from gitops_ctl.workflows.checkout.scope import CheckScope


def check_checkout(request: CheckRequest, scope: CheckScope, *, use_cache: bool, runs_rules: bool) -> CheckReport:
    """Validate a checkout's documents and raw Network as Code data, and return the problems relevant to `scope`.

    A Network as Code project with a file in scope is reported whole. With `runs_rules`, the repository's nac-validate
    rules run too.
    """
    cache = CheckCache(scope.root, scope="\0".join(scope.directories)) if use_cache else None
    report = check_repository(request, cache=cache)
    shown = tuple(problem for problem in report.problems if scope.shows(problem.file))
    if report.render_problems:
        shown = sort_diagnostics([*shown, *report.render_problems])
    if not report.data_files:
        report = replace(report, data_files=_list_upper_case_data(scope))
    if report.data_files or report.config_files:
        from gitops_ctl.workflows.checkout.check_nac import check_raw_data  # noqa: PLC0415

        shown = sort_diagnostics([*shown, *check_raw_data(scope, report, use_cache=use_cache)])
    if runs_rules:
        from gitops_ctl.workflows.checkout.nac_validate import check_rules  # noqa: PLC0415

        shown = sort_diagnostics([*shown, *check_rules(scope)])
    return replace(report, problems=shown)


def _list_upper_case_data(scope: CheckScope) -> tuple[str, ...]:
    """Return data files with an upper-case suffix, such as `data/vlans.YAML`, which only the resolver reads."""
    files = (file for directory in scope.directories for file in (scope.root / directory).glob("data/**/*.[yY]*"))
    return tuple(
        name
        for file in sorted(files)
        if not is_document_name(name := file.relative_to(scope.root).as_posix())
        and file.suffix.lower() in (".yaml", ".yml")
        and name not in scope.excluded
        and file.is_file()
        and is_data_file(name.lower(), file.read_bytes())
    )


def list_holds(scope: CheckScope, against: str | None) -> list[Diagnostic]:
    """Return a diagnostic for each document that the manager will not apply because a commit's signer lacks authority.

    The commits after the revision `against` are judged. Without it, the unpushed commits are, and the results are only
    warnings, because a pull request's reviewers may still authorize them.
    """
    if against:
        return _list_held(scope, against)
    with suppress(GitopsError):  # there is no upstream, or the history cannot be read
        # Running git is faster than loading libgit2 and the cryptography, which most runs do not need.
        unpushed = ("rev-list", "-1", "@{upstream}..HEAD")
        if (scope.root / POLICY_PATH).is_file() and run_git(*unpushed, directory=scope.root):
            return [replace(item, severity="warning") for item in _list_held(scope, None)]
    return []


def _list_held(scope: CheckScope, against: str | None) -> list[Diagnostic]:
    """Return a diagnostic for each document in scope that is held back because a commit's signer lacks authority.

    The commits after `against` are judged, or without it the unpushed ones. Uncommitted edits have no signer, so they
    do not count.
    """
    from gitops_ctl.trust.authority.held import list_held_documents  # noqa: PLC0415 - these load the cryptography
    from gitops_ctl.trust.checkout import open_checkout  # noqa: PLC0415

    with open_checkout(scope.root) as checkout:
        try:
            request = checkout.build_range_request(f"{against}..HEAD" if against else None)
        except NotFound:  # without a trust policy, no commit is accepted
            return []
        held = list_held_documents(checkout.store, request) if against or request.accepted else ()
    return [item for item in held if scope.shows(item.file)]
