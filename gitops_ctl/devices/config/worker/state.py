"""What the worker remembers of one configuration between two reconciles. It is in memory only."""

from dataclasses import dataclass, field
from typing import Final, NamedTuple

import msgspec

from gitops_ctl.api.cisco.iosxe_config_status import ResendCause
from gitops_ctl.devices.config.worker.device_access import ChassisCheck
from gitops_ctl.devices.config.worker.model import ConfigBlocked
from gitops_ctl.devices.config.worker.network_check.check import NetworkCheck
from gitops_ctl.devices.yang.plan.model import Change, HeldEntry
from gitops_ctl.devices.yang.plan.ownership import NodePath
from gitops_ctl.devices.yang.tables.branches import BranchCache
from gitops_ctl.kube.packed_field import pack_record, unpack_record

RENDERED_BRANCHES: Final = BranchCache(16 * 2**20)
"""The rendered branches of all objects, packed. A change leaves most of them as they were.

It holds the ports of about 3,000 access switches.
"""


class PlanSummary(msgspec.Struct, frozen=True, kw_only=True):
    """The part of a plan for changing a device that status and decisions need. No field holds a secret.

    Attributes:
        blockers: the reason and the message of what keeps the plan from being written.
        overridden: the pointers of the entries whose community is revoked.
        lost_secrets: the keys of the secrets that entries lose while they stay.
        resends: what a write sends besides the changes.
        held: the foreign entries that stay.
        list_ids: of the lists whose foreign entries the plan all removes, and shows.
        notes: on the steps of a write and their risks.
        pending_length: of the ownership record that is stored before a write.
        adopted: the ownership record of a device that needs no write; None if it needs one, or that is the stored one.
    """

    changes: tuple[Change, ...]
    digest: str
    owned_entries: int
    removed_entries: int
    is_mass_removal: bool
    retained: tuple[str, ...]
    rewritten: tuple[Change, ...]
    unverified: tuple[Change, ...]
    blockers: tuple[tuple[str, str], ...]
    resends: list[tuple[ResendCause, Change]]
    held: tuple[HeldEntry, ...]
    list_ids: tuple[str, ...]
    notes: tuple[str, ...]
    pending_length: int
    adopted: str | None
    overridden: tuple[str, ...] = ()
    lost_secrets: tuple[str, ...] = ()


class LastResult[T]:
    """The last result of a pure function, with what identifies its inputs. Threads may share it."""

    __slots__ = ("_last",)

    def __init__(self) -> None:
        self._last: tuple[object, T | None] = (None, None)

    def find(self, inputs: object) -> T | None:
        """Return the result if it was made from these inputs."""
        known_inputs, result = self._last
        return result if known_inputs == inputs else None

    def keep(self, inputs: object, result: T) -> None:
        self._last = inputs, result


class PlanMemo:
    """Caches the results of one configuration's last comparison, so that the same inputs are not planned again.

    Most checks find a spec and a device as they were, and rendering and planning cost several times as much as the
    read. Both are pure functions, so a result is kept under a digest of everything that it was made from, the bytes of
    the device's reply included. The device is read as often as without this, and any difference leads to a new plan.

    Trees are not kept, because those of a fleet would take more memory than the rest of the worker. Nothing is written
    from a kept plan: a write plans again, from its read under the device's lock.
    """

    __slots__ = ("_summary", "filter", "spec_hash", "undeclared")

    def __init__(self) -> None:
        self.spec_hash: LastResult[str] = LastResult()
        self.filter: LastResult[bytes] = LastResult()
        self.undeclared: LastResult[list[NodePath]] = LastResult()
        self._summary: LastResult[str] = LastResult()

    def find_summary(self, inputs: str) -> PlanSummary | None:
        packed = self._summary.find(inputs)
        return None if packed is None else unpack_record(packed, PlanSummary)

    def keep_summary(self, inputs: str, summary: PlanSummary) -> None:
        self._summary.keep(inputs, pack_record(summary))


class ScheduleInputs(NamedTuple):
    """The inputs of a configuration's last reconcile. If any of them changes, the next one is due at once."""

    uid: str
    generation: int
    request: str
    sibling_keys: frozenset[str]
    login_changes: int
    outside_changes: int
    is_undo_due: bool
    is_repair_granted: bool


class PendingCheck(NamedTuple):
    """A network check after a write that `checks.mode: report` left for later, and the earliest time to finish it."""

    check: NetworkCheck
    due_s: float
    spec_digest: str


class UnusableSecrets(NamedTuple):
    """The state of the Secrets that blocked the last plan, and when to compare again if they stay as they are."""

    state: object
    compare_at_s: float


@dataclass(slots=True)
class ConfigSchedule:
    """When an object's device is contacted next. After a restart there is none, so every device is checked once.

    Attributes:
        awaits_grant: the last reconcile could not go on without another grant.
        lacks_rollback: the last plan needs the device's opt-in to writes without a rollback timer.
        opt_in: what the grant said about that opt-in at the time.
        claimed_ownership: the ownership record with the claims that wait for a grant; see `claims`.
        is_spec_kept: the volume has this spec as the one that the device was given.
        failures: the reconciles in a row that were blocked, for the backoff.
        login_failure: the last one of the history that this schedule has seen.
    """

    inputs: ScheduleInputs
    due_s: float = 0.0
    failures: int = 0
    login_failure: ConfigBlocked | None = None
    awaits_grant: bool = False
    lacks_rollback: bool = False
    opt_in: bool | None = None
    claimed_ownership: str = ""
    is_spec_kept: bool = False
    unusable_secrets: UnusableSecrets | None = None
    pending_check: PendingCheck | None = None
    chassis: ChassisCheck = field(default_factory=ChassisCheck)
    memo: PlanMemo = field(default_factory=PlanMemo)
