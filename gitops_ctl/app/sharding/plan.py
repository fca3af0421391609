"""Decide which shard an object is in, which replicas are alive, and which shards a replica takes or gives up."""

import hashlib
from collections import Counter
from collections.abc import Collection, Mapping
from dataclasses import dataclass
from typing import Final

from gitops_ctl.core.ids import NamespacedName

MAX_SHARDS: Final = 64


def get_shard(source: NamespacedName, *, count: int) -> int:
    """Return the shard number of a GitSource or a device, from a hash of its key modulo `count`.

    Never change this function: replicas of different releases run together.
    """
    return int.from_bytes(hashlib.sha256(str(source).encode()).digest()[:8]) % count


@dataclass(frozen=True, slots=True)
class Heartbeat:
    """The versions of a replica's Leases, and the local boot-clock time at which they were first read."""

    versions: tuple[str, ...]
    since_s: float


def observe_heartbeats(
    before: Mapping[str, Heartbeat], versions: Mapping[str, tuple[str, ...]], *, now_s: float
) -> dict[str, Heartbeat]:
    """Return each replica's Lease versions with the time since which they are unchanged; `now_s` if they changed.

    A replica whose Lease has disappeared has no versions. That counts as a change, because it may have renewed the
    Lease just before.
    """
    return {
        identity: known if (known := before.get(identity)) and known.versions == current else Heartbeat(current, now_s)
        for identity, current in versions.items()
    }


def list_alive(heartbeats: Mapping[str, Heartbeat], *, duration_s: float, read_s: float) -> frozenset[str]:
    """Return the replicas that may still write: those whose Leases changed less than `duration_s` before `read_s`.

    `read_s` is when the request for the Leases was sent.
    """
    return frozenset(identity for identity, item in heartbeats.items() if read_s - item.since_s < duration_s)


def compute_quota(identity: str, *, members: Collection[str], holders: Mapping[int, str], count: int) -> int:
    """Return how many of `count` shards the replica `identity` should hold: an even share among the `members`.

    The remainder goes to the replicas that already hold most, so that few shards move.
    """
    held = Counter(holders.values())
    ranked = sorted({identity, *members}, key=lambda member: (-held[member], member))
    share, remainder = divmod(count, len(ranked))
    return share + (ranked.index(identity) < remainder)


def list_available(identity: str, *, holders: Mapping[int, str], alive: Collection[str], count: int) -> list[int]:
    """Return the numbers of the Leases that a replica may acquire: first its own, then free ones, then expired ones."""
    own = [number for number in range(count) if holders.get(number) == identity]
    free = [number for number in range(count) if not holders.get(number)]
    expired = [number for number, holder in sorted(holders.items()) if holder not in ("", identity, *alive)]
    return [*own, *free, *expired]
