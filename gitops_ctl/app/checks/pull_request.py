"""The child process in which the manager checks one pull request, with the rules of all domains."""

import sys
from typing import TYPE_CHECKING

import msgspec

from gitops_ctl.app.checks.cilium_values import check_cilium_values
from gitops_ctl.app.checks.job_inputs import JobInputs
from gitops_ctl.app.registry import register_domains
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.documents.document_set import DocumentSet
from gitops_ctl.documents.files.nac_data import RESOLVED_KINDS
from gitops_ctl.git.source.checks.completion import Completion
from gitops_ctl.git.source.checks.completion_plan import register_completion_planner
from gitops_ctl.git.source.checks.device_comparison import PullChange, PullDeviceComparison, register_device_comparison
from gitops_ctl.git.source.checks.job_plans import register_live_inputs
from gitops_ctl.git.source.checks.merge_rules import MergeFindings, register_data_rule, register_merge_rule
from gitops_ctl.git.source.checks.model import PullCheckRequest
from gitops_ctl.git.source.checks.sandbox import serve
from gitops_ctl.git.source.checks.trial_merge import TrialMerge
from gitops_ctl.trust.changes.config_verbs import DEVICE_CONFIG_KINDS

if TYPE_CHECKING:
    from gitops_ctl.app.checks.raw_data import RawDataCheck


def prepare(settings: str) -> None:
    """Register the validation rules and device checks that the check of a pull request uses.

    `settings` is the JSON of the scheduling options, or empty for the defaults.
    """
    options = msgspec.json.decode(settings, type=SchedulingOptions) if settings else None
    register_domains(options)
    register_device_checks()
    register_merge_rule("cilium", check_cilium_values)
    register_live_inputs("jobs", JobInputs(options or SchedulingOptions()))


def register_device_checks() -> None:
    """Register the rule for raw Network as Code data, the gate for secrets, and the comparison of device configurations.

    The resolver and the mapping tables are imported on first use.
    """
    checks = _DeviceChecks()
    register_data_rule("nac", checks.check_raw_data)
    register_merge_rule("values", checks.check_new_values)
    register_device_comparison("iosxe", checks.compare)
    register_completion_planner("nac", checks.plan_completion)


def _has_configs(documents: DocumentSet) -> bool:
    return any(document.id.group_kind in DEVICE_CONFIG_KINDS for document in documents.documents)


class _DeviceChecks:
    """Checks the raw data, and keeps the result, so that the later steps of the same check need not resolve it all."""

    def __init__(self) -> None:
        self._last: RawDataCheck | None = None

    def check_raw_data(self, change: PullChange, request: PullCheckRequest) -> list[Diagnostic]:
        head = change.head
        if not head.data_files and all(document.id.kind not in RESOLVED_KINDS for document in head.documents):
            return []
        from gitops_ctl.app.checks.raw_data import RawDataCheck  # noqa: PLC0415

        data = self._last = RawDataCheck(change, request)
        return data.problems

    def check_new_values(self, change: PullChange, request: PullCheckRequest) -> MergeFindings:
        from gitops_ctl.app.checks.new_values import check_new_values  # noqa: PLC0415

        return check_new_values(change, request, self._find_data(change.store))

    def compare(self, change: PullChange) -> PullDeviceComparison:
        if not _has_configs(change.base) and not _has_configs(change.head):
            return PullDeviceComparison()
        from gitops_ctl.app.checks.device_preview import preview_devices  # noqa: PLC0415

        data = self._find_data(change.store)
        return preview_devices(change, data.overrides if data else [])

    def plan_completion(self, trial: TrialMerge) -> Completion | None:
        from gitops_ctl.app.checks.completion import CompletionPlanner  # noqa: PLC0415

        data = self._find_data(trial.store)
        return CompletionPlanner(trial, data.results if data else None).plan()

    def _find_data(self, store: ObjectStore) -> RawDataCheck | None:
        """Each check opens its own store."""
        data = self._last
        return data if data and data.store is store else None


if __name__ == "__main__":
    serve(sys.argv[1:], prepare=prepare)
