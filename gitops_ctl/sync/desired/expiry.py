"""Handle Jobs and similar objects that `spec.ttlSecondsAfterFinished` deletes when they finish. No I/O.

Such an object runs once for each version of its document. Its deletion may not be observed, so its absence is never
drift.
"""

from typing import Final

from gitops_ctl.core.json_value import get_object
from gitops_ctl.sync.model import (
    CURRENT,
    DesiredManifest,
    HealthStatus,
    InventoryEntry,
    LiveObservation,
    LiveView,
    ObjectHealth,
)

_FAILED: Final = ObjectHealth(HealthStatus.FAILED, "failed and was removed; change its document to run it again")


def has_ttl(desired: DesiredManifest) -> bool:
    """Return True if the document asks for the object's removal once it has finished."""
    return get_object(desired.manifest, "spec").get("ttlSecondsAfterFinished") is not None


def is_expired(desired: DesiredManifest, entry: InventoryEntry | None, observed: LiveObservation) -> bool:
    """Return True if an object with a TTL was created from this document version, and is deleted or terminating."""
    if entry is None or not entry.uid or entry.declared != desired.digest:
        return False
    is_gone = observed is None or (
        isinstance(observed, LiveView) and observed.terminating and observed.uid == entry.uid
    )
    return is_gone and has_ttl(desired)


def get_final_health(
    desired: DesiredManifest, entry: InventoryEntry | None, observed: LiveObservation
) -> ObjectHealth | None:
    """Return the health of an object that its TTL has removed: Failed if it was seen to fail, else Current.

    Return None for any other object.
    """
    if entry is None or not is_expired(desired, entry, observed):
        return None
    return _FAILED if entry.failed else CURRENT
