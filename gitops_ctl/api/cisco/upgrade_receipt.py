"""The receipt that proves that software is installed but not activated on a device, and its invalidation records."""

from typing import Annotated, Literal

from pydantic import Field

from gitops_ctl.api import patterns
from gitops_ctl.api.base import rule
from gitops_ctl.api.cisco.fields import Bytes, CiscoModel, Epoch, MutationClaim, Protocol, Uid, User, VersionText
from gitops_ctl.api.fields import Digest, KeyedList, Timestamp

_OptionalUid = Annotated[str, Field(max_length=128)] | None
OperationId = Annotated[str, Field(min_length=36, max_length=36, pattern=patterns.UUID)]


class PreparedReceipt(CiscoModel):
    """Proof that a version is installed but not activated. It does not authorize activation. Immutable once set."""

    protocol_version: Literal["prepare-v1"]
    """Format of the receipt."""
    upgrade_uid: Uid
    """UID of the IOSXESoftwareUpgrade that prepared the device."""
    device_uid: Uid
    """UID of the CiscoDevice."""
    node_uid: _OptionalUid = None
    """UID of the device's Node."""
    physical_identity: _OptionalUid = None
    """Physical identity of the chassis."""
    device_generation: Epoch | None = None
    """Generation of the CiscoDevice that was prepared."""
    campaign_uid: _OptionalUid = None
    """UID of the rollout."""
    plan_hash: Digest | None = None
    """Hash of the rollout's frozen plan."""
    managed_protocol_version: Protocol | None = None
    """Rollout protocol of the admission."""
    policy_uid: _OptionalUid = None
    """UID of the fleet policy ConfigMap."""
    policy_resource_version: _OptionalUid = None
    """resourceVersion of the fleet policy."""
    policy_epoch: Epoch | None = None
    """Fleet policy epoch of the admission."""
    worker_revision: Digest | None = None
    """Configuration revision of the worker that prepared the device."""
    source_digest: Digest
    """Digest of the installed image."""
    source_size: Bytes | None = None
    """Size of the image in bytes."""
    source_identity_hash: Digest
    """Hash of `spec.imageSource`."""
    source_secret_uid: _OptionalUid = None
    """UID of the image source's Secret, if it has one."""
    trust_identity_hash: Digest | None = None
    """Hash of the versions of the Secrets that were used to connect to the device."""
    content_binding: Literal["source-digest-install-claim-v1", "source-digest-read-back-v1"]
    """How the receipt is tied to the image: by the install claim, or by reading back the file of an earlier install."""
    target_version: VersionText
    """The requested software version."""
    validated_version: VersionText
    """Version that the device reported after validating the image."""
    running_version: VersionText
    """Version that the device was running when it was prepared."""
    individual_supervisor_install: bool | None = None
    """True if each supervisor was installed separately."""
    primary_supervisor_installed: bool
    """True if the image is installed on the active supervisor."""
    standby_supervisor_installed: bool | None = None
    """True if the image is installed on the standby supervisor."""
    standby_supervisor_id: _OptionalUid = None
    """ID of the standby supervisor."""
    standby_running_version: VersionText | None = None
    """Version that the standby supervisor was running."""
    install_started_at: Timestamp
    """Time at which the install started."""
    staging_operation_id: OperationId | None = None
    """ID of the staging operation. Not written by gitops-ctl."""
    managed_mutation_claims: Annotated[tuple[MutationClaim, ...], Field(max_length=3), KeyedList("stage")] = ()
    """The claims under which the image was installed."""
    prepared_at: Timestamp
    """Time at which the preparation completed."""
    receipt_hash: Digest
    """Hash of the receipt. Activation approvals and invalidations refer to it."""

    @rule("has(self.campaignUID) == has(self.planHash)", message="campaignUID and planHash come together or not at all")
    def _has_rollout_uid_with_plan_hash(self) -> bool:
        return (self.campaign_uid is None) == (self.plan_hash is None)


class ManagerInvalidation(CiscoModel):
    """The manager's request to check a prepared device again and abandon its preparation. Immutable once set."""

    receipt_hash: Digest
    """Hash of the receipt to invalidate."""
    plan_hash: Digest
    """Hash of the rollout's frozen plan."""
    campaign_uid: Uid
    """UID of the rollout."""
    control_revision: Epoch
    """Control revision of the rollout when the request was made."""
    requested_by: User
    """User who requested the invalidation."""
    requested_at: Timestamp
    """Time of the request."""
    reason: Annotated[str, Field(min_length=1, max_length=256)]
    """Why the preparation is abandoned."""


class PreparedInvalidation(CiscoModel):
    """The device state that the worker observed when it invalidated the preparation. Immutable once set."""

    request_hash: Digest
    """Hash of the `managerInvalidation` request."""
    native_evidence_hash: Digest
    """Hash of the install inventory read from the device."""
    observed_at: Timestamp
    """Time at which the device was read."""
    worker_revision: Digest
    """Configuration revision of the worker."""
    worker_pod_uid: Uid
    """UID of the worker Pod."""
    running_version: Annotated[str, Field(min_length=1, max_length=128)]
    """Version that the device was running. Must equal the receipt's `runningVersion`."""
    target_state: Literal["Absent", "Installed"]
    """Whether the prepared version was still installed on the device."""
