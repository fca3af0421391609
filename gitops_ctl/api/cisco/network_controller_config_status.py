"""Status of a NetworkControllerConfig. Only the worker writes it, and it holds no desired or observed value."""

from enum import StrEnum
from typing import Annotated, Final, Literal

from pydantic import Field

from gitops_ctl.api.base import Model
from gitops_ctl.api.cisco.network_controller import ControllerConditions, ReportedVersion, SectionName
from gitops_ctl.api.fields import Count, Digest, Generation, KeyedList, ShortText, Timestamp

MAX_SECTIONS: Final = 64
MAX_TASKS: Final = 32
MAX_DRIFT_ENTRIES: Final = 50
MAX_LISTED_ENTRIES: Final = 50
MAX_MESSAGE_LENGTH: Final = 1024
MAX_SEALED_LENGTH: Final = 128 * 1024
MAX_JOURNAL_LENGTH: Final = 768 * 1024

StatusMessage = Annotated[str, Field(max_length=MAX_MESSAGE_LENGTH)]
EntryNames = Annotated[tuple[Annotated[str, Field(max_length=512)], ...], Field(max_length=MAX_LISTED_ENTRIES)]

ConfigPhase = Literal[
    "Pending",
    "Validating",
    "Planning",
    "Applying",
    "Waiting",
    "Verifying",
    "InSync",
    "Drifted",
    "Failed",
    "Paused",
    "LeaseBlocked",
]
SectionState = Literal["Pending", "InSync", "Drifted", "Applying", "ApplyError", "Unsupported", "Skipped"]
TaskPhase = Literal["Accepted", "Running", "Succeeded", "Failed", "Unknown"]
ChangeType = Literal["Add", "Update", "Delete"]


class ConfigCondition(StrEnum):
    """Condition types of a NetworkControllerConfig."""

    READY = "Ready"
    INTENT_VALID = "IntentValid"
    INTENT_SECRETS_READY = "IntentSecretsReady"
    ADAPTER_AVAILABLE = "AdapterAvailable"
    OWNERSHIP_ACQUIRED = "OwnershipAcquired"
    REMOTE_CLEANUP = "RemoteCleanup"
    """True, for the current generation of a deleted object, lets the manager remove the clean-up finalizer."""


class ConfigReason(StrEnum):
    """Condition reasons of a NetworkControllerConfig."""

    # IntentValid
    VALIDATED = "Validated"
    INVALID_SPEC = "InvalidSpec"
    CONTROLLER_MISMATCH = "ControllerMismatch"
    FORMAT_MISMATCH = "FormatMismatch"
    MODEL_VERSION_NOT_QUALIFIED = "ModelVersionNotQualified"
    SECTION_NOT_SUPPORTED = "SectionNotSupported"
    SCHEMA_DIGEST_MISMATCH = "SchemaDigestMismatch"
    SOURCE_MISSING = "SourceMissing"
    SOURCE_PARSE_FAILED = "SourceParseFailed"
    SCHEMA_INVALID = "SchemaInvalid"
    SEMANTIC_INVALID = "SemanticInvalid"
    SECRET_ALIAS_NOT_AUTHORIZED = "SecretAliasNotAuthorized"  # noqa: S105
    RESERVED_POLICY = "ReservedPolicy"
    MODULE_ARGUMENT_UNKNOWN = "ModuleArgumentUnknown"
    # IntentSecretsReady
    PROJECTED = "Projected"
    NO_SECRET_REFS = "NoSecretRefs"  # noqa: S105
    PROJECTION_MISSING = "ProjectionMissing"
    PROJECTION_IRREGULAR = "ProjectionIrregular"
    # AdapterAvailable
    ADAPTER_REGISTERED = "AdapterRegistered"
    ADAPTER_NOT_REGISTERED = "AdapterNotRegistered"
    CONTROLLER_NOT_READY = "ControllerNotReady"
    # OwnershipAcquired
    OWNER_ELECTED = "OwnerElected"
    LEASE_HELD = "LeaseHeld"
    SECTION_OWNED_ELSEWHERE = "SectionOwnedElsewhere"
    LEASE_HELD_ELSEWHERE = "LeaseHeldElsewhere"
    LEASE_LOST = "LeaseLost"
    JOURNAL_INVALID = "JournalInvalid"
    # RemoteCleanup
    CLEANUP_COMPLETE = "CleanupComplete"
    CLEANUP_PENDING = "CleanupPending"
    # Ready
    IN_SYNC = "InSync"
    DRIFTED = "Drifted"
    UNSUPPORTED = "Unsupported"
    PAUSED = "Paused"
    WRITES_PAUSED = "WritesPaused"
    SUSPENDED = "Suspended"
    COMPARING = "Comparing"
    GRANT_PENDING = "GrantPending"
    NOT_DECLARED = "NotDeclared"
    OBSERVE_FAILED = "ObserveFailed"
    UNREACHABLE = "Unreachable"
    STALE = "Stale"
    APPLY_FAILED = "ApplyFailed"
    TASK_RUNNING = "TaskRunning"
    TASK_UNKNOWN = "TaskUnknown"
    TASK_TIMEOUT = "TaskTimeout"


class SectionStatus(Model):
    """State of one managed section."""

    name: SectionName
    """Name of the section."""
    state: SectionState
    """Result of the last comparison or write."""
    resource_count: Count = 0
    """Number of entries that the document declares in the section."""
    message: StatusMessage = ""
    """Counts, the keys that the adapter does not cover, or the cause of an error."""


class ControllerTask(Model):
    """A change that was submitted to the controller."""

    id: Annotated[str, Field(min_length=1, max_length=512)]
    """ID of the controller's task, or of the entry if there is no task."""
    section: SectionName
    """Section that the task changes."""
    operation: Annotated[str, Field(max_length=128)] = ""
    """What the task does."""
    phase: TaskPhase
    """Last known state. `Unknown` never counts as success."""
    submitted_at: Timestamp | None = None
    """Time at which the task was submitted."""
    message: StatusMessage = ""
    """Why the task failed, or why its state is unknown."""


class ControllerDrift(Model):
    """One difference between the document and the controller, without the values."""

    section: SectionName
    """Section of the entry."""
    resource: Annotated[str, Field(min_length=1, max_length=512)]
    """Kind and name of the entry."""
    path: Annotated[str, Field(max_length=1024)] = ""
    """JSON pointer to the value that differs."""
    change: ChangeType
    """What an apply would do."""
    detected: Timestamp | None = None
    """Time at which the difference was first seen."""
    message: StatusMessage = ""
    """Further explanation."""


class NetworkControllerConfigStatus(Model):
    """Result of the last comparison and of the last write."""

    phase: ConfigPhase | None = None
    """Summary of the conditions."""
    observed_generation: Generation = 0
    """Generation of the spec that the status describes."""
    last_applied_hash: Digest | None = None
    """Digest of the managed sections, without secret values, at the last verified apply."""
    last_observed_hash: Digest | None = None
    """Digest of the document and of the list of differences. Without drift it is that of the document."""
    last_applied_time: Timestamp | None = None
    """Time of the last verified apply."""
    last_controller_check: Timestamp | None = None
    """Time of the last comparison that changed the status. An unchanged result is not written."""
    controller_api_version: Annotated[ReportedVersion, Field(alias="controllerAPIVersion")] = ""
    """API version that the comparison used."""
    last_applied_source_revision: ShortText = ""
    """`modelSource.sourceRevision` at the last verified apply."""
    section_status: Annotated[tuple[SectionStatus, ...], Field(max_length=MAX_SECTIONS), KeyedList("name")] = ()
    """State of each managed section."""
    tasks: Annotated[tuple[ControllerTask, ...], Field(max_length=MAX_TASKS), KeyedList("id")] = ()
    """Changes that have failed or have not been read back yet."""
    drift_count: Count = 0
    """Number of differences, including those that `drift` leaves out."""
    drift: Annotated[tuple[ControllerDrift, ...], Field(max_length=MAX_DRIFT_ENTRIES)] = ()
    """The first 50 differences."""
    uncompared_count: Count | None = None
    """Number of entries whose passwords or day-N templates could not be compared, and have not been sent."""
    uncompared: EntryNames = ()
    """The kind and name of the first 50 of them."""
    retained: EntryNames = ()
    """Up to 50 entries that the last change removed from the document, and that were not deleted. Parts of a
    declared object are listed for as long as they exist."""
    last_handled_reconcile_at: ShortText = ""
    """The `gitops-ctl.dev/requested-at` annotation that the last finished reconcile saw."""
    journal: Annotated[str, Field(max_length=MAX_JOURNAL_LENGTH)] = ""
    """Packed record of the entries that this object manages and of its unfinished changes. Do not edit it."""
    checkpoint: Annotated[str, Field(max_length=MAX_JOURNAL_LENGTH)] = ""
    """Packed progress of a long comparison that has not ended, from which a restarted worker resumes."""
    sealed_refusals: Annotated[str, Field(max_length=MAX_SEALED_LENGTH)] = ""
    """The answer to `gitops-ctl explain --refusals`, encrypted to a key that only that command had."""
    conditions: ControllerConditions = ()
    """Ready, IntentValid, IntentSecretsReady, AdapterAvailable, OwnershipAcquired and RemoteCleanup."""
