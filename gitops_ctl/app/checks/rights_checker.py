"""Add to the check of a pull request the rights that a Sync lacks for it. The check itself cannot reach the cluster."""

from dataclasses import dataclass, replace
from typing import Final

import structlog

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.errors import GitopsError, TransientError
from gitops_ctl.core.ids import NamespacedName, ObjectId
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.git.source.checks.model import FailedRead, PullCheckRequest, PullReport, summarize_diagnostics
from gitops_ctl.git.source.checks.previews import MAX_RISKS, limit_lines
from gitops_ctl.git.source.checks.publisher import PullChecker
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.reviews import is_allowed_as
from gitops_ctl.workflows.changes.missing_rights import DeclaredObject, list_denied_objects, list_missing_rights

_NO_ANSWER: Final = FailedRead("the API server did not answer")
_TAKEOVER_HINT: Final = "give it the serviceAccountName of the Sync that has these objects now"

log = structlog.get_logger(__name__)


@dataclass(frozen=True, slots=True)
class RightsChecker:
    """Runs `checker`, and puts the missing rights before the other risks of its report."""

    checker: PullChecker
    client: KubeClient
    manager_namespace: str

    async def check(self, request: PullCheckRequest) -> PullReport:
        report = await self._check_takeovers(request, await self.checker.check(request))
        if not report.applied:
            return report

        source = NamespacedName(*request.source)
        objects = [DeclaredObject(ObjectId(*name), file) for name, file in report.applied]
        try:
            lines = await list_missing_rights(
                self.client, source, objects, self._ask, manager_namespace=self.manager_namespace
            )
        except GitopsError as error:
            log.warning("rights not read for a pull request", source=str(source), error=error.message)
            lines = ["Not known: whether the Sync has the rights for these objects."]
            if isinstance(error, TransientError):
                report = replace(report, failed_read=report.failed_read or _NO_ANSWER)
        return replace(report, risks=(*limit_lines(lines, limit=MAX_RISKS), *report.risks))

    async def _check_takeovers(self, request: PullCheckRequest, report: PullReport) -> PullReport:
        """Add an error for each Sync that may not apply the objects that it takes from another."""
        by_sync: dict[tuple[str, str], list[ObjectId]] = {}
        for takeover in report.takeovers:
            by_sync.setdefault((takeover.sync, takeover.account), []).append(ObjectId(*takeover.object))

        problems = []
        for (sync, account), names in by_sync.items():
            try:
                denied = await list_denied_objects(
                    self.client, NamespacedName(request.source[0], account), names, self._ask
                )
            except TransientError:
                return replace(report, failed_read=report.failed_read or _NO_ANSWER)
            except GitopsError:  # the manager may not act as that account, so the Sync cannot either
                denied = names
            if denied:
                listed = format_list([str(name) for name in denied])
                message = f"the Sync {sync} cannot take over {listed}: its ServiceAccount {account} lacks the rights"
                problems.append(Diagnostic(ErrorCode.FORBIDDEN, message, "", hint=_TAKEOVER_HINT))

        findings, errors, _ = summarize_diagnostics(problems)
        return replace(report, findings=(*findings, *report.findings), errors=report.errors + errors)

    async def _ask(self, account: str, action: JsonObject) -> bool:
        # The manager may not ask about others, but it may act as the account of a Sync.
        return await is_allowed_as(self.client, account=account, action=action)
