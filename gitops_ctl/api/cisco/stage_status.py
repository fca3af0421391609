"""The part of a device configuration's grant that tells of the `stages` of its Sync."""

from typing import Annotated, Final

from pydantic import Field

from gitops_ctl.api.base import Model
from gitops_ctl.api.fields import CommitId, DnsLabel, DnsName, Generation, Timestamp

MAX_SOAKS: Final = 300

ChangeId = Annotated[str, Field(max_length=1024)]


class RunningSoak(Model):
    """A change that the device has, and whose soak is not over."""

    change: ChangeId
    """A commit, or the value of a secret as in `plan.newSecrets`."""
    since: Timestamp | None = None
    """Since when the device has been in sync with it. Absent until the soak can start again."""


class SoakRecord(Model):
    """How long a device has been in sync with its last changes."""

    generation: Generation = 0
    """Generation with which the device was last seen in sync."""
    in_sync_since: Timestamp | None = None
    """Since when it was in sync then."""
    running: Annotated[tuple[RunningSoak, ...], Field(max_length=MAX_SOAKS)] = ()
    """The soaks that are not over."""
    finished: Annotated[tuple[ChangeId, ...], Field(max_length=MAX_SOAKS)] = ()
    """The changes whose soak is over."""


class StageStatus(Model):
    """The stage of a device, and what its write waits for in the earlier stages."""

    name: DnsLabel
    """Name of the stage, or `others` if no stage selects the device."""
    waits_for: DnsName | None = None
    """The device of an earlier stage that the write waits for."""
    commit: CommitId | None = None
    """The commit that waits for that device. Absent if a new secret does."""
    not_before: Timestamp | None = None
    """When the soak of that device ends, or else when the closed window opens."""
    soak: SoakRecord | None = None
    """Set if later stages wait for a soak of this device."""
