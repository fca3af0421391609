"""The line format of the claim journal, in which a worker records the upgrade requests that it may have sent. No I/O.

The first line is a header with the journal's id; every other line is a record. Each line starts with a digest of its
payload and the previous digest, so a changed, moved or removed line is detected; only the end can be missing. A claim
is identified by device, plan, reservation and stage, regardless of which upgrade object carried it.
"""

import hashlib
import json
from dataclasses import dataclass, replace
from enum import StrEnum
from typing import Final, NamedTuple

from gitops_ctl.core.json_value import JsonObject, get_int, get_str
from gitops_ctl.devices.model.upgrade import Upgrade

INSTALL_COMMIT: Final = "InstallCommit"
"""The stage name of the install commit in the journal."""
INSTALL_ABORT: Final = "InstallAbort"

_DIGEST_LENGTH: Final = 32
_VERSION: Final = 1


class JournalStep(StrEnum):
    """The state of a claim in the journal: its request is not yet sent, may have been sent, or has a known outcome."""

    INTENT = "intent"
    """The journal is writable, and nothing was sent."""
    CLAIMED = "claimed"
    """The request may have been sent."""
    SETTLED = "settled"
    """The outcome is resolved. The claim is kept so that it is never made again."""


class ClaimKey(NamedTuple):
    """Identifies the claim to send one stage of an upgrade to a device. It is the same after a cluster restore."""

    device_uid: str
    plan_hash: str
    reservation_id: str
    stage: str

    @property
    def request(self) -> str:
        """The stage without the number that later attempts have, as in `InstallCommit/2`."""
        return self.stage.partition("/")[0]


@dataclass(frozen=True, slots=True)
class JournalClaim:
    """A journal record of the claim to send one stage of an upgrade to a device.

    `sequence` is the record's number in the journal, or 0 until it is written.
    """

    key: ClaimKey
    physical_identity: str
    upgrade_uid: str
    claimed_at: str
    policy_epoch: int
    control_revision: int
    step: JournalStep = JournalStep.INTENT
    sequence: int = 0

    def advance(self, step: JournalStep, sequence: int) -> JournalClaim:
        """Return a copy of this record with the given step and sequence number."""
        return replace(self, step=step, sequence=sequence)


class MalformedRecord(ValueError):
    """A journal line is invalid."""


def build_claim_key(upgrade: Upgrade, stage: str, *, is_next: bool = False) -> ClaimKey:
    """Return the journal key for the last attempt at one stage of an upgrade, or with `is_next` for the one after it."""
    binding = upgrade.binding
    attempt = upgrade.count_attempts(stage) + is_next
    name = stage if attempt == 1 else f"{stage}/{attempt}"
    return ClaimKey(binding.device_uid, binding.plan_hash, binding.reservation_id, name)


def list_claim_times(upgrade: Upgrade) -> dict[str, str]:
    """Return the stored time of the last claim of each stage that the upgrade has claimed."""
    times = {claim.stage: claim.claimed_at_text for claim in upgrade.claims}
    for stage, name in ((INSTALL_COMMIT, "installCommit"), (INSTALL_ABORT, "installAbort")):
        if requested_at := get_str(upgrade.status, name, "requestedAt"):
            times[stage] = requested_at
    refusals = [refusal for stage in times for refusal in upgrade.list_refusals(stage)]
    return times | {refusal.stage: refusal.claimed_at_text for refusal in refusals if refusal.claimed_at_text}


def encode_header(journal_id: str) -> tuple[bytes, str]:
    """Return the header line and its digest."""
    return _encode_line({"journal": journal_id, "version": _VERSION}, "")


def encode_record(claim: JournalClaim, previous_digest: str) -> tuple[bytes, str]:
    """Return the line of a record and its digest, chained to the previous line."""
    record: JsonObject = {
        "record": claim.step,
        "deviceUID": claim.key.device_uid,
        "physicalIdentity": claim.physical_identity,
        "planHash": claim.key.plan_hash,
        "reservationID": claim.key.reservation_id,
        "leafUID": claim.upgrade_uid,
        "stage": claim.key.stage,
        "claimedAt": claim.claimed_at,
        "policyEpoch": claim.policy_epoch,
        "controlRevision": claim.control_revision,
        "sequence": claim.sequence,
    }
    return _encode_line(record, previous_digest)


def decode_header(line: bytes) -> tuple[str, str]:
    """Return the journal's id and the digest of the header line.

    Raises:
        MalformedRecord: the line is not a header of this format version.
    """
    record, digest = _decode_line(line, "")
    if not get_str(record, "journal") or get_int(record, "version") != _VERSION:
        raise MalformedRecord("it is not a journal header of this version")
    return get_str(record, "journal"), digest


def decode_record(line: bytes, previous_digest: str) -> tuple[JournalClaim, str]:
    """Return the record and the digest of its line.

    Raises:
        MalformedRecord: the line was changed, does not follow the previous line, or is not a record.
    """
    record, digest = _decode_line(line, previous_digest)
    try:
        step = JournalStep(get_str(record, "record"))
    except ValueError:
        raise MalformedRecord("it is not a valid record") from None
    fields = {name: get_str(record, name) for name in ("deviceUID", "planHash", "reservationID", "stage", "leafUID")}
    sequence = get_int(record, "sequence")
    if not all(fields.values()) or sequence < 1:
        raise MalformedRecord("it is not a valid record")
    key = ClaimKey(fields["deviceUID"], fields["planHash"], fields["reservationID"], fields["stage"])
    claim = JournalClaim(
        key,
        get_str(record, "physicalIdentity"),
        fields["leafUID"],
        get_str(record, "claimedAt"),
        get_int(record, "policyEpoch"),
        get_int(record, "controlRevision"),
        step,
        sequence,
    )
    return claim, digest


def split_lines(data: bytes) -> tuple[list[bytes], int]:
    """Return the complete lines, without newlines, and the length of a torn last line.

    The last line is torn if it has no newline or contains a zero byte. That is what a power loss leaves of a record
    whose append never returned.
    """
    whole, _, torn = data.rpartition(b"\n")
    lines = whole.split(b"\n") if whole else []
    if lines and not torn and b"\0" in lines[-1]:
        return lines[:-1], len(lines[-1]) + 1
    return lines, len(torn)


def _encode_line(record: JsonObject, previous_digest: str) -> tuple[bytes, str]:
    payload = json.dumps(record, separators=(",", ":"), ensure_ascii=True).encode()
    digest = _compute_digest(payload, previous_digest)
    return b"%s %s\n" % (digest.encode(), payload), digest


def _decode_line(line: bytes, previous_digest: str) -> tuple[JsonObject, str]:
    digest, _, payload = line.partition(b" ")
    if digest.decode(errors="replace") != _compute_digest(payload, previous_digest):
        raise MalformedRecord("its digest is wrong")
    record = json.loads(payload)
    if not isinstance(record, dict):
        raise MalformedRecord("it is not a JSON object")
    return record, digest.decode()


def _compute_digest(payload: bytes, previous_digest: str) -> str:
    return hashlib.sha256(previous_digest.encode() + b"\n" + payload).hexdigest()[:_DIGEST_LENGTH]
