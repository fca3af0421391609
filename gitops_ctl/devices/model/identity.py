"""Physical identities of devices, and identifiers derived from names and UIDs."""

import re
from typing import Final, NamedTuple

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.devices.model.encoding import sha256_hex, sha256_text
from gitops_ctl.devices.model.names import DEVICE_KEY, MUTATION_LEASE

MAX_IDENTITY_LENGTH: Final = 128
MAX_NAME_LENGTH: Final = 253
_IDENTITY: Final = re.compile(r"[A-Za-z0-9](?:[A-Za-z0-9._:/-]*[A-Za-z0-9])?")
_SUFFIX_LENGTH: Final = 8


def canonical_identity(text: str) -> str:
    """Return the canonical, lowercase form of a physical identity.

    Raises:
        Refused: it exceeds 128 bytes or has characters other than letters, digits and inner `. _ : / -`. Whitespace is
            not trimmed.
    """
    if len(text) > MAX_IDENTITY_LENGTH or _IDENTITY.fullmatch(text) is None:
        shown = text if len(text) <= MAX_IDENTITY_LENGTH else f"{text[:MAX_IDENTITY_LENGTH]}…"
        raise Refused(f"{shown!r} is not a valid physical identity", code=ErrorCode.PHYSICAL_IDENTITY_INVALID)
    return text.lower()


def observed_identity(machine_id: str, system_uuid: str) -> str:
    """Return the canonical chassis identity that a Node reports.

    Raises:
        Refused: both values are missing, one is malformed, or they differ.
    """
    identities = {canonical_identity(text) for text in (machine_id, system_uuid) if text}
    if len(identities) == 1:
        return identities.pop()
    message = (
        "the Node's machineID and systemUUID differ"
        if identities
        else "the Node reports neither machineID nor systemUUID"
    )
    raise Refused(message, code=ErrorCode.PHYSICAL_IDENTITY_INVALID)


def device_identity_hash(canonical: str) -> str:
    """Return `sha256:<hex>` of a canonical physical identity, hashed as a raw string without JSON quotes."""
    return sha256_text(canonical)


def device_key(namespace: str, name: str) -> str:
    """Return the name prefix of a device's Leases."""
    return DEVICE_KEY + sha256_hex(f"{namespace}\0{name}")[:16]


def mutation_lease_name(namespace: str, name: str) -> str:
    """Return the name for a new mutation Lease of a device, the Lease that lets one writer at a time change it.

    An existing Lease is adopted whatever its name.
    """
    suffix = sha256_hex("\0".join((namespace, name, MUTATION_LEASE)))[:_SUFFIX_LENGTH]
    return f"{device_key(namespace, name)}-{MUTATION_LEASE}-{suffix}"


def reservation_id(rollout_uid: str, device_uid: str) -> str:
    """Return the ID of a rollout's reservation for a device. Preparation and activation share it."""
    return sha256_hex(f"{rollout_uid}/{device_uid}")[:32]


def child_name(rollout: str, device: str, reservation: str) -> str:
    """Return the name of the upgrade that a rollout creates for a device, at most 253 characters."""
    return _fit_name(f"{rollout}-{device}", f"-{reservation[:_SUFFIX_LENGTH]}")


def activation_child_name(prepared: str) -> str:
    """Return the name of the upgrade that activates what the upgrade `prepared` staged."""
    return _fit_name(prepared, f"-activate-{sha256_hex(prepared)[:_SUFFIX_LENGTH]}")


def _fit_name(base: str, suffix: str) -> str:
    return base[: MAX_NAME_LENGTH - len(suffix)].rstrip("-.") + suffix


class WorkerShare(NamedTuple):
    """Says which devices one network worker serves: it is worker `number` of `total` in its namespace, from 1."""

    number: int = 1
    total: int = 1

    def has(self, device_name: str) -> bool:
        """Return True if this worker serves the device."""
        return self.total == 1 or choose_worker(device_name, total=self.total) == self.number


def choose_worker(device_name: str, *, total: int) -> int:
    """Return the number, from 1 to `total`, of the network worker that serves a device.

    The highest hash of number and name wins, so a further worker takes devices from the others, and none moves between
    those. Workers of different releases run together: never change this.
    """
    return max(range(1, total + 1), key=lambda number: sha256_text(f"{number}/{device_name}"))
