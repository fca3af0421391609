"""Tracks which value of each secret a device has, in `status.secretValues`. No I/O.

The manager reads no Secret. These fingerprints tell it which devices wait for the same new value, so that it can give
that value a canary and halt it (`plan/rotations.py`).
"""

from collections.abc import Mapping, Sequence
from typing import Final

from gitops_ctl.api.cisco.iosxe_config import ConfigSecretRef
from gitops_ctl.api.cisco.iosxe_config_status import IOSXEConfigStatus, SecretValue
from gitops_ctl.devices.access.secret_forms import decode_type_7
from gitops_ctl.devices.config.model import is_success
from gitops_ctl.devices.yang.secret_mask import SecretMask

TrackedValues = tuple[SecretValue, ...] | None
_FINGERPRINT_LENGTH: Final = 12
_UNKNOWN: Final = "unknown"


def compare_values(
    status: IOSXEConfigStatus,
    refs: Sequence[ConfigSecretRef],
    values: Mapping[str, str],
    mask: SecretMask,
    *,
    generation: int,
    secrets_version: str,
) -> TrackedValues:
    """Return an entry for each secret of the spec `generation`, with `stored` set if the device lacks the value.

    `values` has the readable values by pointer, and `secrets_version` identifies all of them.
    """
    known = {item.source: item for item in status.secret_values or ()}

    # Up to 0.6.0, status only told that some value had changed.
    outcome = status.outcome
    earlier_version = outcome.secrets_version if outcome and outcome.generation == generation else ""
    is_any_new = not known and earlier_version not in ("", secrets_version)
    has_all = not known and is_success(outcome) and earlier_version == secrets_version

    compared = {}
    for ref in refs:
        source = f"{ref.name}/{ref.key}"
        item = known.get(source) or SecretValue(source=source, applied=_UNKNOWN if is_any_new else None)
        if value := values.get(ref.pointer):
            # Type 7 gives one password many texts.
            stored = mask.fingerprint(decode_type_7(value) or value)[:_FINGERPRINT_LENGTH]
            applied = stored if has_all else item.applied
            item = item.model_copy(update={"applied": applied, "stored": None if stored == applied else stored})
        compared[source] = item
    return tuple(compared.values()) or None


def list_new_values(values: TrackedValues) -> tuple[str, ...]:
    """Return the ids of the values that replace one which the device has. A first value goes out with its commit."""
    return tuple(item.identify(item.stored) for item in values or () if item.stored and item.applied)


def replaces_failed_value(values: TrackedValues) -> bool:
    """Return True if the last write failed with a new value, and another one is stored by now."""
    return any(item.failed not in (None, item.stored or item.applied) for item in values or ())


def record_success(values: TrackedValues, *, is_written: bool) -> TrackedValues:
    """Return the entries of a device that has the stored values. Only one that `is_written` has proved a value."""

    def settle(item: SecretValue) -> SecretValue:
        if not item.stored:
            return item.model_copy(update={"failed": None})
        return SecretValue(source=item.source, applied=item.stored, previous=item.applied if is_written else None)

    return values and tuple(map(settle, values))


def record_failure(values: TrackedValues) -> TrackedValues:
    """Return the entries of a device whose write has failed. It counts against each new value that it had."""

    def blame(item: SecretValue) -> SecretValue:
        is_suspect = item.failed or (item.stored and item.applied)
        return item.model_copy(update={"failed": item.stored or item.applied}) if is_suspect else item

    return values and tuple(map(blame, values))
