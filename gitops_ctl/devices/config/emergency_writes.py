"""Gives the planner the exemptions of the accepted emergencies."""

import asyncio
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.emergency import EmergencyQuestion, add_exemptions, build_question, judge_emergency_write
from gitops_ctl.devices.config.model import ConfigState, EmergencyWrite
from gitops_ctl.devices.config.outages.files import NetworkFiles
from gitops_ctl.devices.config.outages.guard import OpenStore, get_version
from gitops_ctl.devices.config.plan.state import FleetState
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.trust.emergency.declaration import PERIOD, Emergency
from gitops_ctl.trust.provenance import AcceptedRevision, AcceptedRevisions


class EmergencyWrites:
    """Adds the emergencies of the accepted revisions to the planner's inputs. Each question is put to Git once."""

    def __init__(self, revisions: AcceptedRevisions, open_store: OpenStore, documents: DocumentCache) -> None:
        self._revisions = revisions
        self._open_store = open_store
        self._documents = documents
        self._answers: dict[EmergencyQuestion, EmergencyWrite | None] = {}

    async def complete(self, fleet: FleetState) -> FleetState:
        """Return a fleet with the exemptions. Raises GitopsError if a repository cannot be read."""
        declarations = dict(fleet.declarations)
        unstaged = set(fleet.unstaged_commits)
        returning = set(fleet.returning)
        answers = {}
        for source in {declared.source for declared in declarations.values() if declared.source}:
            revision = self._revisions.get(source)
            if revision is None:
                continue
            # A switch that was off for longer is no longer part of the emergency.
            recorded = revision.provenance.emergencies
            recent = {commit: item for commit, item in recorded.items() if fleet.now <= item.at + PERIOD}
            unstaged.update(recent)
            asked = list(_list_questions(fleet, source, recent)) if recent else []
            if unknown := [question for _, question in asked if question not in self._answers]:
                self._answers |= await asyncio.to_thread(self._judge, revision, unknown)
            for config, question in asked:
                answers[question] = self._answers[question]
                declarations[config.key] = add_exemptions(declarations[config.key], config, answers[question])
                if answers[question]:  # commits that cancel each other must not make it wait for a stage
                    returning.add(config.key)

        self._answers = answers
        return replace(fleet, declarations=declarations, unstaged_commits=unstaged, returning=returning)

    def _judge(
        self, revision: AcceptedRevision, questions: Sequence[EmergencyQuestion]
    ) -> dict[EmergencyQuestion, EmergencyWrite | None]:
        with self._open_store(revision) as store:
            files = NetworkFiles(store, self._documents)
            return {question: judge_emergency_write(files, question) for question in questions}


def _list_questions(
    fleet: FleetState, source: NamespacedName, emergencies: Mapping[str, Emergency]
) -> Iterator[tuple[ConfigState, EmergencyQuestion]]:
    for config in fleet.configs:
        declared = fleet.declarations.get(config.key)
        if declared is not None and declared.source == source and (emergency := emergencies.get(declared.commit or "")):
            yield config, build_question(emergency, get_version(config, declared), config)
