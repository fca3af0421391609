"""Tell what an emergency revert passes on each device, and which holds would remain. It asks what the manager asks."""

from collections.abc import Iterator, Mapping
from typing import Final

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.ids import NamespacedName, sort_names
from gitops_ctl.core.repository.history import list_commits_between
from gitops_ctl.devices.config.cached import read_state
from gitops_ctl.devices.config.emergency import EmergencyQuestion, build_question, judge_emergency_write
from gitops_ctl.devices.config.grant_reasons import STAGE_REASONS, GrantReason
from gitops_ctl.devices.config.outages.files import NetworkFiles
from gitops_ctl.devices.config.outages.versions import ConfigWrite
from gitops_ctl.devices.config.reasons import TransactionReason
from gitops_ctl.devices.config.wait_reasons import WAITS, needs_person
from gitops_ctl.documents.diagnostic import Diagnostic
from gitops_ctl.trust.emergency.declaration import Emergency
from gitops_ctl.workflows.changes.cluster_view import ClusterView
from gitops_ctl.workflows.changes.forecast import WaveForecast

_LONG_WAITS: Final = frozenset({GrantReason.WINDOW_CLOSED, *STAGE_REASONS})
_HINT: Final = "end that first, or revert without the trailer and have a colleague approve it"


class EmergencyPreview:
    """The emergency of a draft, on the devices whose live configuration is known. `edits` are by namespace."""

    def __init__(
        self, files: NetworkFiles, emergency: Emergency, edits: Mapping[str, list[ConfigWrite]], view: ClusterView
    ) -> None:
        self._files = files
        self._emergency = emergency
        versions = {NamespacedName(namespace, new.name): new for namespace, own in edits.items() for _, new in own}
        self._questions = {
            key: build_question(emergency, version, read_state(view.configs[key]))
            for key, version in versions.items()
            if key in view.configs
        }
        answers = ((key, judge_emergency_write(files, question)) for key, question in self._questions.items())
        self.writes = {key: write for key, write in answers if write is not None}

    def list_holds(self, waves: WaveForecast) -> Iterator[Diagnostic]:
        """Yield an error for each cause that would keep the revert from some devices.

        A device that is off is no cause: it gets the revert when it is back, and must not keep that from the others.
        """
        devices: dict[str, list[str]] = {}
        for key, question in self._questions.items():
            device = NamespacedName(key.namespace, question.version.device)
            reason = waves.waits.get(device, "")
            is_written = bool(reason) or any(change.device == device for change in waves.changes)
            if (
                is_written
                and reason != TransactionReason.UNREACHABLE
                and (cause := self._describe(key, question, reason))
            ):
                devices.setdefault(cause, []).append(device.name)
        for cause, names in devices.items():
            message = f"on {format_list(sort_names(names))}, the emergency revert {cause}"
            yield Diagnostic(ErrorCode.EMERGENCY_REFUSED, message, "", hint=_HINT)

    def _describe(self, key: NamespacedName, question: EmergencyQuestion, reason: str) -> str:
        if key not in self.writes and (carried := self._list_carried(question)):
            return f"would carry the commit {format_list([commit[:12] for commit in carried])}, which still waits"
        if reason in WAITS:
            return (
                f"would wait for {WAITS[reason].words} ({reason})"
                if needs_person(reason) or reason in _LONG_WAITS
                else ""
            )
        return f"would not be written ({reason})" if reason else ""

    def _list_carried(self, question: EmergencyQuestion) -> list[str]:
        store = self._files.store
        if not question.base or not store.contains(question.base):
            return []
        reverts = self._emergency.reverts
        reverted = list_commits_between(store, store.links(reverts).parents[0], reverts)
        parent = store.links(self._emergency.commit).parents[0]
        edits = self._files.list_edits(question.version, base=question.base, commit=parent)
        return [edit.commit for edit in edits if edit.commit not in reverted]
