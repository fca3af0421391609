"""Reads the controller's records of approvals from the Git notes of a checkout, and checks their signatures."""

import shlex
from contextlib import suppress

from gitops_ctl.api.gitops.git_source import ReviewEvidence
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.repository.clones.layout import read_ref
from gitops_ctl.core.repository.remote.fetch import NOTES_REF
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.git.source.note_format import SignedRecord, list_records, read_note
from gitops_ctl.trust.chain import RangeRequest
from gitops_ctl.trust.policy.cache import PolicyReader
from gitops_ctl.trust.policy.keys import OwnerKind
from gitops_ctl.trust.signatures.base import SignatureRefused, verify_signature
from gitops_ctl.trust.signatures.registry import VERIFIERS
from gitops_ctl.trust.verify.reviews import find_account_owner


def format_fetch_command(remote: str) -> str:
    """Return the command that fetches the notes, which a clone lacks. It never overwrites rewritten ones."""
    return shlex.join(("git", "fetch", remote or "origin", f"{NOTES_REF.full}:{NOTES_REF.full}"))


class NoteReader:
    """Finds the record of a merge in the history of `request.tip`.

    Attributes:
        invalid: the merges that were asked for, and whose note has no record that counts.
    """

    def __init__(self, store: ObjectStore, request: RangeRequest, policies: PolicyReader) -> None:
        self.invalid: set[str] = set()
        self._store = store
        self._request = request
        self._policies = policies
        self._notes = read_ref(store, NOTES_REF.full)

    def find_record(self, merge: str) -> ReviewEvidence | None:
        """Return the approvals of a merge as a proposer has signed them, or None."""
        if self._notes is None:
            return None

        with suppress(GitopsError):  # a damaged note is none
            _, note = read_note(self._store, self._store.links(self._notes).tree, merge)
            signed = (record.parse(merge=merge) for record in list_records(note) if self._is_by_proposer(record, merge))
            records = list(filter(None, signed))
            # If the keys of two proposers disagree, nothing shows which one is the controller's.
            if len(set(map(_summarize, records))) == 1 and self._has_true_names(records[0]):
                return records[0]
            if note:
                self.invalid.add(merge)
        return None

    def _has_true_names(self, record: ReviewEvidence) -> bool:
        """Return True if the policy gives each reviewer's account to the person that the record names."""
        policy = self._policies.get(self._store.commit(record.merge).parents[0])
        for reviewer in record.reviewers:
            login, _, number = reviewer.account.partition("#")
            if number and not number.isdecimal():
                return False
            owner = find_account_owner(login, int(number or 0), policy=policy)
            if owner is None or owner.name != reviewer.person:
                return False
        return True

    def _is_by_proposer(self, record: SignedRecord, merge: str) -> bool:
        # Only the keys from before the merge count. Otherwise it could add the key that vouches for it.
        raw = self._store.commit(merge)
        policy = self._policies.get(raw.parents[0])
        try:
            signer = verify_signature(
                record.payload,
                signature=record.signature,
                keys=policy.keys,
                at=raw.committer_time,
                now=self._request.now,
                verifiers=VERIFIERS,
            )
        except SignatureRefused:
            return False

        # A thief can sign a note for any merge of the past, so the date of a revocation makes no difference.
        revoked = (*policy.revoked, *self._policies.get(self._request.tip).revoked)
        if any(entry.fingerprint in signer.fingerprints for entry in revoked):
            return False
        return signer.key.owner.kind is OwnerKind.PROPOSER


def _summarize(record: ReviewEvidence) -> tuple[object, ...]:
    """Return what two readings of one pull request have in common."""
    return record.head, record.number, record.reviewers, record.inspection
