"""Present the consequences of a change: as lines of text, as JSON, and as the links of a picture."""

import posixpath
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from functools import cached_property
from pathlib import Path

from gitops_ctl.core.conditions import format_list
from gitops_ctl.core.ids import sort_names
from gitops_ctl.core.json_value import JsonObject
from gitops_ctl.devices.config.explain.next_steps import build_revert
from gitops_ctl.devices.config.outages.consent import CONSENT_COMMAND
from gitops_ctl.devices.config.outages.data_commits import SuspectCommit
from gitops_ctl.devices.config.outages.files import NetworkFiles
from gitops_ctl.devices.config.outages.text import describe_obstacle, describe_outages
from gitops_ctl.devices.config.outages.versions import ConfigVersion
from gitops_ctl.devices.config.plan.order import MutualWrites
from gitops_ctl.devices.consequences.encoding import encode_consequence
from gitops_ctl.devices.consequences.filters.text import describe_list_edits, encode_list_edit
from gitops_ctl.devices.consequences.model import Consequence, Level, sort_consequences
from gitops_ctl.devices.consequences.text import describe_consequences
from gitops_ctl.devices.model.interfaces import shorten_interface
from gitops_ctl.documents.nac.export import find_source, format_resolve_command
from gitops_ctl.git.source.checks.previews import PictureLink
from gitops_ctl.workflows.changes.data_commits import find_data_commits
from gitops_ctl.workflows.changes.network import NetworkAnswer
from gitops_ctl.workflows.changes.places import PlaceFinder
from gitops_ctl.workflows.projects.resolve import DirectoryUpdate
from gitops_ctl.workflows.projects.resolve_cache import ResolveCache, open_resolve_cache


class NetworkReport:
    """The consequences of one commit in all its namespaces.

    Attributes:
        consequences: the worst first.
        held: the outages for which the controller holds the commit.
        added, inherited: those of them that the commit brings, and those of earlier commits that it waits behind.
        is_held: the commit waits for one of them, or for an earlier one that no sample shows at present.
        consents: for each configuration that has to consent, the annotation that releases the added ones.
    """

    def __init__(
        self,
        files: NetworkFiles,
        commit: str,
        answers: Sequence[NetworkAnswer],
        updates: Sequence[DirectoryUpdate] = (),
        checkout: Path | None = None,
        *,
        is_emergency_return: bool = False,
    ) -> None:
        self._is_emergency_return = is_emergency_return
        self._files = files
        self._answers = answers
        self._checkout = checkout
        self._list_edits = [edit for answer in answers for edit in answer.list_edits]
        self._places = PlaceFinder(
            files, commit, (item for answer in answers for item in answer.versions), updates, checkout
        )
        self.consequences = sort_consequences(item for answer in answers for item in answer.consequences)
        self.held = [item for answer in answers for item in answer.held]
        self.added = [item for answer in answers for item in answer.held if item.name not in answer.inherited]
        self.inherited = [item for answer in answers for item in answer.held if item.name in answer.inherited]
        self._kept_commits = [commit for answer in answers for commit in answer.kept_commits]
        self.is_held = bool(self.held or self._kept_commits)
        self.consents: Mapping[ConfigVersion, str] = {
            version: text for answer in answers for version, text in answer.consents.items()
        }

    def describe(self) -> list[str]:
        """Return the lines for the consequences, with equal ones folded, and then those for the access lists."""
        lines = [*describe_consequences(self.consequences, self._places.find), *describe_list_edits(self._list_edits)]
        if self._kept_commits:
            lines.append("An earlier change was held for an outage. A switch does not answer, so that hold stays.")
        return lines

    def encode_waits(self) -> list[JsonObject]:
        """Return the devices that wait for the writes of others."""
        return [
            {"namespace": answer.namespace, "device": device, "after": [*wait.first], "obstructed": [*wait.obstructed]}
            for answer in self._answers
            for device, wait in sorted(answer.waits.items())
        ]

    def encode_list_edits(self) -> list[JsonObject]:
        return list(map(encode_list_edit, self._list_edits))

    def describe_consent(self) -> Iterator[str]:
        """Say whether the outages hold the commit. Nothing is said if there is none."""
        guarded = {item.name for answer in self._answers for item in answer.guarded}
        if self.inherited or self._kept_commits:
            yield from self._describe_inherited()
        if self.added:
            yield (
                "Held: nothing of this change is written until a signed consent names the outage. "
                f"Once it is committed, `{CONSENT_COMMAND}` writes one."
            )
            yield from self._describe_carried()
        if consented := sorted(guarded - {item.name for item in self.held}):
            yield f"Consent given: this change accepts the outage of {format_list(consented)}."
        is_unguarded = any(item.level is Level.OUTAGE and item.name not in guarded for item in self.consequences)
        if is_unguarded and self._is_emergency_return:
            yield "Not held: an emergency revert needs no consent for data that a switch ran in the last 72 hours."
        elif is_unguarded:
            yield (
                "Not held: an outage waits for a consent only on an enforced switch, and not if its `checks` say "
                "`report` or `skip`. After `onboard`, `commit --enforce` enforces a switch."
            )

    def _describe_inherited(self) -> Iterator[str]:
        """Name the commits that the change waits behind. Their outage is not its author's to accept."""
        devices = format_list(sort_names(name for answer in self._answers for name in answer.held_devices))
        suspects = [item for answer in self._answers for item in answer.inherited_suspects]
        commits = [commit for item in suspects for commit in self._find_data_commits(item) or (item.commit,)]
        commits += filter(self._files.store.contains, self._kept_commits)
        yield f"Held: the write of {devices} waits behind the outage of an earlier change:"
        yield from self._describe_earlier(list(dict.fromkeys(commits)))

    def _describe_carried(self) -> Iterator[str]:
        """Name the commits whose unresolved data brings an outage into the change."""
        suspects = [item for answer in self._answers for item in answer.added_suspects]
        found = (commit for item in suspects for commit in self._find_data_commits(item) if commit != item.commit)
        if commits := list(dict.fromkeys(found)):
            yield "An outage comes from data that an earlier commit changed without resolving it:"
            yield from self._describe_earlier(commits)

    def _find_data_commits(self, suspect: SuspectCommit) -> tuple[str, ...]:
        known = ResolveCache(validates=False)
        if self._checkout is not None:
            with open_resolve_cache(self._checkout) as cache:
                known.results.update(cache.results)
        return find_data_commits(self._files.store, suspect, known)

    def _describe_earlier(self, commits: Sequence[str]) -> Iterator[str]:
        for commit in map(self._files.store.commit, commits):
            subject = commit.message.partition("\n")[0]
            yield f"  {commit.id[:12]} {subject} ({commit.author.name})"
        if commits:
            revert = build_revert("", commits).format_command()
            yield f"To let this change go first, commit it, and then run `{revert}`."

    def describe_order(self) -> Iterator[str]:
        """Say which writes wait for others, and for which no order is without an outage."""
        for answer in self._answers:
            alike: dict[tuple[tuple[str, ...], tuple[str, ...]], list[str]] = defaultdict(list)
            for device in sort_names(answer.waits):
                wait = answer.waits[device]
                alike[tuple(wait.first), tuple(wait.obstructed)].append(device)

            for devices in alike.values():
                wait = answer.waits[devices[0]]
                yield f"Order: {format_list(wait.first)} first, and then {format_list(devices)}, without a consent."
                yield f"  The other order {describe_outages([wait.outage])}"
                if wait.obstructed:
                    yield f"  But {describe_obstacle(wait, answer.obstacles)}"
            for mutual in answer.mutual:
                yield self._describe_mutual(mutual, answer.versions)

    def _describe_mutual(self, mutual: MutualWrites, versions: Sequence[ConfigVersion]) -> str:
        text = f"{format_list(mutual.devices)} rely on each other, so each order has a short outage."
        if mutual.cut_off:
            return (
                f"Warning: {text} It cuts the controller off from {format_list(mutual.cut_off)}, so a group cannot "
                "help either. Make the change in steps that keep each switch reachable."
            )

        members = [version for version in versions if version.device in mutual.devices]
        root = find_source(members[0].path, self._files.read_object(members[0]))
        if root is None:
            return f"{text} To write them together, give them one `checks.group`."
        command = format_resolve_command(root, posixpath.dirname(members[0].path))
        names = ",".join(sort_names(version.name for version in members))
        return f"{text} To write them together, run this before you commit: `{command} --group {names}`"

    def to_json(self) -> list[JsonObject]:
        namespaces = {id(item): answer.namespace for answer in self._answers for item in answer.consequences}
        return [self._encode(item, namespaces[id(item)]) for item in self.consequences]

    def _encode(self, item: Consequence, namespace: str) -> JsonObject:
        consent = self._consent_states.get(item.name) if item.needs_consent else None
        return encode_consequence(item, self._places.find, namespace=namespace, consent=consent)

    @cached_property
    def _consent_states(self) -> Mapping[str, str]:
        given = {item.name: "given" for answer in self._answers for item in answer.guarded}
        return given | {item.name: "missing" for item in self.held}

    def list_links(self) -> list[PictureLink]:
        """Return the links on which the causes are, and those from there to the switches that suffer, the worst first."""
        links: dict[frozenset[str], PictureLink] = {}
        for item in self.consequences:
            for cause in item.causes:
                ends = (shorten_interface(cause.interface), shorten_interface(cause.peer_interface))
                if cause.peer:
                    key = frozenset((f"{cause.device} {ends[0]}", f"{cause.peer} {ends[1]}"))
                    links.setdefault(key, PictureLink(cause.device, cause.peer, " - ".join(filter(None, ends)), True))
                if item.device not in (cause.device, cause.peer):
                    start = cause.peer or cause.device
                    links.setdefault(frozenset((start, item.device)), PictureLink(start, item.device, "", False))
        return list(links.values())
