"""Preview who loses the network by a commit, and what its writes will wait for."""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path

from msgspec import structs

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import EMPTY, JsonObject
from gitops_ctl.devices.config.driver import load_driver
from gitops_ctl.devices.config.explain.commit_specs import ChangedSpecs
from gitops_ctl.devices.config.explain.device_diff import DeviceDiff
from gitops_ctl.devices.config.objects import get_base_commit
from gitops_ctl.devices.config.outages.files import NetworkFiles
from gitops_ctl.devices.config.outages.status import SwitchStatus
from gitops_ctl.devices.config.outages.versions import ConfigVersion, ConfigWrite
from gitops_ctl.devices.consequences.model import Consequence, Effect, Level
from gitops_ctl.trust.emergency.declaration import Emergency
from gitops_ctl.workflows.changes.cluster_view import ClusterView, get_accepted_commit
from gitops_ctl.workflows.changes.forecast import list_replaced
from gitops_ctl.workflows.changes.network import DraftJudgement, NetworkAnswer, NetworkJudge, is_in_history
from gitops_ctl.workflows.changes.network_report import NetworkReport
from gitops_ctl.workflows.changes.statuses import read_live_status
from gitops_ctl.workflows.projects.resolve import DirectoryUpdate


@dataclass(frozen=True, kw_only=True)
class NetworkPreviewer:
    """Works out the consequences of one commit. Most commits can have none, and read no other device.

    Attributes:
        commit: the unsigned commit that is previewed.
        history: the newest real commit before it.
        namespace: that of the documents which name none.
        checkout: where the summaries of unchanged files are cached, if anywhere.
        emergency: set if the commit is an emergency revert.
    """

    files: NetworkFiles
    changed: ChangedSpecs
    commit: str
    history: str
    namespace: str
    updates: Sequence[DirectoryUpdate] = ()
    checkout: Path | None = None
    emergency: Emergency | None = None

    def list_namespaces(self, configs: Mapping[NamespacedName, JsonObject]) -> list[str]:
        """Return the namespaces that must be judged. `configs` has the live objects of the enforced configurations."""

        def matters(namespace: str, edit: ConfigWrite) -> bool:
            # A device that still lacks an earlier commit gets that too, and may be held for it.
            base = get_base_commit(configs.get(NamespacedName(namespace, edit.new.name), EMPTY))
            had = self.files.find_version(base, edit.old, tree=self.changed.tree) if base else None
            is_behind = had is not None and self.files.compare(ConfigWrite(had, edit.old)).changes_spec
            return is_behind or self.files.may_worsen(edit)

        return [name for name, edits in self.edits.items() if any(matters(name, edit) for edit in edits)]

    def judge(self, view: ClusterView) -> list[DraftJudgement]:
        """Return what the controller will do with the commit, in each namespace in which it can do harm or be held."""
        accepted = (get_accepted_commit(source) for source in view.sources)
        base = next((item for item in accepted if is_in_history(self.files.store, item, self.history)), self.history)

        judged = []
        for namespace in self.list_namespaces(view.configs):
            edits = self.edits[namespace]
            judge = NetworkJudge(
                self.files,
                self.commit,
                namespace=namespace,
                default_namespace=self.namespace,
                near=[edit.new for edit in edits],
                samples=view.samples.get(namespace, {}),
                checkout=self.checkout,
            )
            statuses = self._collect_statuses(view, namespace)
            judged.append(judge.judge_draft(edits, statuses, history=self.history, accepted=base))
        return judged

    def _collect_statuses(self, view: ClusterView, namespace: str) -> dict[str, SwitchStatus]:
        live = {key.name: read_live_status(obj) for key, obj in view.configs.items() if key.namespace == namespace}
        # The user may get the changed configurations, but not list all. The list leaves out the history of most.
        statuses = dict(view.statuses.get(namespace, live))
        for name in statuses.keys() & live.keys():
            statuses[name] = structs.replace(statuses[name], written=live[name].written)
        for key, write in view.emergency_writes.items():
            if key.namespace == namespace and key.name in statuses:
                statuses[key.name] = structs.replace(
                    statuses[key.name], closed_window="", needs_no_consent=write.is_return
                )
        # The live configuration of a replaced device is that of the old chassis.
        return {name: status for name, status in statuses.items() if (namespace, name) not in self._replaced}

    def build_report(
        self,
        judged: Sequence[DraftJudgement],
        diffs: Sequence[DeviceDiff],
        waves: Sequence[Sequence[NamespacedName]],
        view: ClusterView,
    ) -> NetworkReport | None:
        """Return the consequences of the commit and what its writes wait for, or None if there is nothing to say."""
        answers = [NetworkAnswer(namespace, [found]) for namespace, found in self._list_unmodelled(diffs)]
        for draft in judged:
            own = [[key.name for key in wave if key.namespace == draft.namespace] for wave in waves]
            answers.append(draft.build_answer(own))
        is_return = any(write.is_return for write in view.emergency_writes.values())
        if not any(
            answer.consequences or answer.waits or answer.list_edits or answer.kept_commits for answer in answers
        ):
            return None
        return NetworkReport(
            self.files, self.commit, answers, self.updates, self.checkout, is_emergency_return=is_return
        )

    @cached_property
    def _replaced(self) -> set[NamespacedName]:
        return list_replaced(self.changed, self.namespace)

    @cached_property
    def edits(self) -> Mapping[str, list[ConfigWrite]]:
        """By namespace, each configuration that the commit changes, from its version in the parent."""
        files = {file.path: file for file in self.changed.files}
        edits = defaultdict(list)
        for spec in self.changed.after:
            key = NamespacedName(spec.namespace or self.namespace, spec.name)
            entry = files[spec.file].new
            if entry is None or key in self._replaced or not self.history:
                continue
            new = ConfigVersion(spec.file, entry.id, spec.name, spec.device)
            if old := self.files.find_version(self.history, new, tree=self.changed.tree):
                edits[key.namespace].append(ConfigWrite(old, new))
        return edits

    def _list_unmodelled(self, diffs: Sequence[DeviceDiff]) -> Iterator[tuple[str, Consequence]]:
        """Yield an unknown for each change that can disturb traffic, and that the model cannot follow."""
        before = {spec.id: spec for spec in self.changed.before}
        changes = {(diff.namespace, diff.name): diff.changes for diff in diffs}
        for spec in self.changed.after:
            if spec.id not in before:
                continue
            found = Consequence(Level.UNKNOWN, Effect.NOT_MODELLED, spec.device)
            namespace = spec.namespace or self.namespace
            if not spec.cli.items() <= before[spec.id].cli.items():
                yield namespace, found._replace(detail="what a CLI block does to the network is not modelled")

            own = changes.get((spec.namespace, spec.name))
            gap = spec.profile.dialect.not_modelled if own else ""
            if own and gap and not load_driver(spec.driver).assess_impact(own).is_harmless:
                yield namespace, found._replace(detail=gap)
