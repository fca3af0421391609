"""Pushes the approvals of accepted merges to the repository as Git notes, in the background (ADR 149).

No reconcile waits for it. The server's notes are fetched into a temporary repository, and read only to see which
records are missing. So a note never reaches a clone that is verified.
"""

import asyncio
import tempfile
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace
from datetime import datetime
from pathlib import Path
from typing import Final

import structlog

from gitops_ctl.api.gitops.kinds import GitSource
from gitops_ctl.core.backoff import compute_backoff_s
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.conditions import pluralize
from gitops_ctl.core.errors import BlockedError, GitopsError, NotFound, Refused
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.json_value import JsonObject, get_str
from gitops_ctl.core.repository.commit_builder import GitIdentity, PayloadSigner, commit_files
from gitops_ctl.core.repository.remote.fetch import NOTES_REF, FetchRequest
from gitops_ctl.core.repository.remote.push import PushRequest
from gitops_ctl.core.repository.store import EMPTY_TREE, ObjectStore
from gitops_ctl.core.repository.url import parse_url
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.git.forge import credentials
from gitops_ctl.git.source.clones import get_ref
from gitops_ctl.git.source.dependencies import GitSourceDependencies, add_remote_settings
from gitops_ctl.git.source.model import Acceptance, GitSourceReason
from gitops_ctl.git.source.note_format import MAX_NOTE_BYTES, list_records, read_note, sign_record
from gitops_ctl.git.source.status import format_error
from gitops_ctl.trust.signatures.signing import load_signer

_FIRST_RETRY_S: Final = 5.0
_LAST_RETRY_S: Final = 900.0

log = structlog.get_logger(__name__)


@dataclass(slots=True)
class NotesState:
    """Which notes of one GitSource may be missing on its server. After a restart, those of its status are checked.

    Attributes:
        seen: the generation and the merges of the last request.
        waiting: the review evidence by merge. It stays here even if the status drops it meanwhile.
        retry_s: the boot time before which a failed push is not tried again.
    """

    seen: tuple[int, frozenset[str]] = (0, frozenset())
    waiting: dict[str, JsonObject] = field(default_factory=dict)
    failures: int = 0
    retry_s: float = 0.0


class NoteWriter:
    """Pushes the notes of one GitSource at a time."""

    def __init__(self, deps: GitSourceDependencies, *, allow_file: bool) -> None:
        self._deps = deps
        self._allow_file = allow_file
        self._queued: dict[NamespacedName, tuple[JsonObject, GitSource, NotesState]] = {}
        self._has_work = asyncio.Event()

    def request(self, obj: JsonObject, source: GitSource, state: NotesState, accepted: Acceptance) -> None:
        """Queue a push if the stored merges or the spec have changed, or if a retry is due. Each poll calls this."""
        if source.spec.proposer is None or source.spec.suspend:
            return

        entries: dict[str, JsonObject] = {
            # The forge is not asked about an emergency before it is accepted, so its pull request is read later.
            item.commit: {"merge": item.commit, "head": item.revert, "inspection": {"authors": [item.person]}}
            for item in accepted.emergencies
            if item.commit != item.revert
        }
        entries |= {get_str(entry, "merge"): entry for entry in accepted.reviews}
        seen = (source.metadata.generation, frozenset(entries))
        if seen != state.seen:
            state.seen = seen
            state.waiting |= entries
            state.retry_s = 0.0

        if state.waiting and self._deps.clock.boot_s() >= state.retry_s:
            self._queued[NamespacedName.from_object(obj)] = (obj, source, state)
            self._has_work.set()

    async def run(self) -> None:
        """Push the queued notes until cancelled."""
        while await self._has_work.wait():
            self._has_work.clear()
            await self.push_queued()

    async def push_queued(self) -> None:
        """Push the notes of each queued source. After a failure they stay in its state, and an Event says why."""
        while self._queued:
            key = next(iter(self._queued))
            obj, source, state = self._queued.pop(key)
            entries = dict(state.waiting)
            try:
                failed = await self._push(source, entries)
            except Exception as error:  # noqa: BLE001 - the notes of the other sources must go on
                self._report_failure(obj, state, error)
                continue

            for merge in entries.keys() - failed.keys():
                del state.waiting[merge]
            if failed:
                self._report_failure(obj, state, next(iter(failed.values())))
            else:
                state.failures = 0

    def _report_failure(self, obj: JsonObject, state: NotesState, error: Exception) -> None:
        state.failures += 1
        delay_s = compute_backoff_s(state.failures, first_s=_FIRST_RETRY_S, cap_s=_LAST_RETRY_S)
        state.retry_s = self._deps.clock.boot_s() + delay_s

        cause = format_error(error) if isinstance(error, GitopsError) else type(error).__name__
        log.warning("notes not pushed", source=str(NamespacedName.from_object(obj)), error=cause)
        note = f"the approvals are not stored in {NOTES_REF.full} yet, which is tried again: {cause}"
        self._deps.events.emit(obj, type="Warning", reason=GitSourceReason.NOTES_NOT_PUSHED, action="Push", note=note)

    async def _push(self, source: GitSource, entries: Mapping[str, JsonObject]) -> Mapping[str, GitopsError]:
        """Push the records that the server lacks. Return why some merges have none yet; they hold back no other."""
        deps = self._deps
        secret = await credentials.read_signing_key(deps.client, source=source)
        signer = load_signer(secret.data, subject=secret.subject, clock=deps.clock)
        assert source.spec.proposer is not None
        author = GitIdentity(source.spec.proposer.name, source.spec.proposer.email)

        with tempfile.TemporaryDirectory(prefix="gitops-ctl-notes-") as directory:
            url = parse_url(source.spec.url, allow_file=self._allow_file)
            remote = await add_remote_settings(deps, source, FetchRequest(url, Path(directory), get_ref(source)))
            base = await self._fetch_notes(remote)
            notes = await asyncio.to_thread(_read_unrecorded, remote.repository, base, entries, signer=signer)

            changes, failed = await self._sign_notes(source, entries, notes, signer=signer)
            if not changes:
                return failed

            now = deps.clock.wall()
            commit = await asyncio.to_thread(
                _commit_notes, remote.repository, base, changes, author=author, signer=signer, at=now
            )
            login = await credentials.read_push_credentials(deps.client, source=source, apps=deps.apps)
            deps.require_leader()
            remote = replace(remote, credentials=login)
            await deps.git.push(PushRequest(remote, f"{commit}:{NOTES_REF.full}", base, base, tuple(changes)))
            return failed

    async def _sign_notes(
        self,
        source: GitSource,
        entries: Mapping[str, JsonObject],
        notes: Mapping[str, tuple[str, bytes]],
        *,
        signer: PayloadSigner,
    ) -> tuple[dict[str, bytes], dict[str, GitopsError]]:
        """Return the new text of each of the `notes` by path, and an error for each merge that cannot have one now."""
        changes = {}
        failed: dict[str, GitopsError] = {}
        for merge, (path, text) in notes.items():
            if not path:
                failed[merge] = Refused(f"other files are in the place of the note of {merge}", hint="remove them")
                continue
            try:
                entry = await self._add_pull_request(source, entries[merge])
            except GitopsError as error:
                failed[merge] = error
                continue
            if entry is not None:
                # The other text may be the record of an earlier key, so it stays if there is room.
                changes[path] = (sign_record(entry, signer) + text)[:MAX_NOTE_BYTES]
        return changes, failed

    async def _add_pull_request(self, source: GitSource, entry: JsonObject) -> JsonObject | None:
        """Return an entry with the number of its pull request; None if the forge has none for that merge."""
        if "number" in entry:
            return entry
        try:
            reading = await self._deps.reviews(source)(get_str(entry, "merge"))
        except NotFound, BlockedError:  # a retry would not help
            return None
        read_at = to_rfc3339(reading.read_at)
        return {**entry, "forge": reading.forge, "number": reading.evidence.number, "readAt": read_at, "reviewers": []}

    async def _fetch_notes(self, remote: FetchRequest) -> str | None:
        """Fetch the newest commit of the notes, and return it; None if the server has no notes."""
        try:
            return (await self._deps.git.fetch(replace(remote, ref=NOTES_REF, known=None))).tip
        except NotFound as error:
            if error.code is not ErrorCode.REF_NOT_FOUND:
                raise
        return None


def _read_unrecorded(
    repository: Path, base: str | None, merges: Iterable[str], *, signer: PayloadSigner
) -> dict[str, tuple[str, bytes]]:
    """Return the path and the text of the note of each merge that has no record by `signer`."""
    notes = {}
    with ObjectStore.open(repository) as store:
        tree = store.links(base).tree if base else EMPTY_TREE
        for merge in merges:
            path, text = read_note(store, tree, merge)
            own = (item for item in list_records(text) if signer.has_signed(item.payload, item.signature))
            if not any(record.parse(merge=merge) for record in own):
                notes[merge] = (path, text)
    return notes


def _commit_notes(
    repository: Path,
    base: str | None,
    changes: Mapping[str, bytes],
    *,
    author: GitIdentity,
    signer: PayloadSigner,
    at: datetime,
) -> str:
    message = f"Record the approvals of {pluralize(len(changes), 'merge')}\n"
    with ObjectStore.open(repository) as store:
        return commit_files(store, base=base, changes=changes, message=message, author=author, at=at, signer=signer)
