"""Informer entries for devices, Nodes, Leases and upgrades.

A fleet has ten thousand of each, so an entry holds the object compressed to about a tenth of its size, plus the few
values that event handlers need. Objects are unpacked for a reconcile, never just to find that only a heartbeat changed.
"""

import zlib
from collections.abc import Iterator, Mapping
from datetime import datetime
from sys import intern
from typing import Final, NamedTuple

import msgspec

from gitops_ctl.api.predicates import strip_managed_fields
from gitops_ctl.core.ids import NamespacedName, is_terminating
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_list, get_object, get_objects, get_str
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.apps import hosts_apps, may_have_apps
from gitops_ctl.devices.model.device import is_node_optional
from gitops_ctl.devices.model.handoff import get_handoff_phase
from gitops_ctl.devices.model.jump_host import list_secret_names
from gitops_ctl.devices.model.lease import get_holder
from gitops_ctl.devices.model.port_lists import read_learned_vlans
from gitops_ctl.devices.model.upgrade import decode_upgrade
from gitops_ctl.devices.nodes.lifecycle.plan.identity import IdentityClaim
from gitops_ctl.kube.runtime.cache import Cache
from gitops_ctl.kube.runtime.status import omit_verdict

_encode: Final = msgspec.json.Encoder(order="deterministic").encode
_decode: Final = msgspec.json.Decoder(dict[str, object]).decode
_LEVEL: Final = 1
_RAW_DEFLATE: Final = -zlib.MAX_WBITS
"""Without a header, whose checksums of the dictionary and the text take as long as decompressing."""
_MEMORY_LEVEL: Final = 5
"""Each object gets a new compressor. The default level would allocate and clear eight times the tables for it."""
_NEIGHBOR_FIELDS: Final = ("complete", "neighbors", "otherHosts", "addressing", "otherDownPorts", "routing")
_TIMESTAMP_LENGTH: Final = len("2026-01-01T00:00:00Z")


class PackedObject(NamedTuple):
    """A compressed object. `zdict` is a preset dictionary shared with many others."""

    data: bytes
    zdict: bytes

    def unpack(self) -> JsonObject:
        """Return the object."""
        result: JsonObject = _decode(zlib.decompressobj(_RAW_DEFLATE, self.zdict).decompress(self.data))  # type: ignore[assignment]
        return result


class _Packer:
    """Compresses objects of one kind. They are very similar, so an earlier one serves as the dictionary."""

    def __init__(self) -> None:
        self._zdict = b""

    def __call__(self, obj: JsonObject) -> PackedObject:
        """Compress an object without its managedFields.

        An object that is over 25% longer than the preset dictionary first becomes the new dictionary.
        """
        text = _encode(strip_managed_fields(obj))
        if 4 * len(text) > 5 * len(self._zdict):
            self._zdict = text
        compressor = zlib.compressobj(_LEVEL, wbits=_RAW_DEFLATE, memLevel=_MEMORY_LEVEL, zdict=self._zdict)
        return PackedObject(compressor.compress(text) + compressor.flush(), self._zdict)


_pack_device = _Packer()
_pack_node = _Packer()
_pack_lease = _Packer()


def _fingerprint_neighbors(sample: JsonObject) -> int:
    down = [item.get("name") for item in get_objects(sample, "interfaces") if not item.get("operUp")]
    # Without the times, which move on while nothing changes.
    learned: JsonObject = {port: sorted(vlans) for port, vlans in read_learned_vlans(sample).items()}
    return _fingerprint([down, learned, *(sample.get(name) for name in _NEIGHBOR_FIELDS)])


def _fingerprint(value: JsonValue) -> int:
    """Return a hash that is stable within this process."""
    return hash(_encode(value))


class CachedDevice(NamedTuple):
    """Informer entry for a device.

    Attributes:
        trigger_key: fingerprint of everything but our own evidence. If it is unchanged, no reconcile is needed.
        structure_key: the same without the worker's network sample.
        spec_key: fingerprint of the spec.
        neighbors_key: fingerprint of the neighbors, addresses, hosts, routes and down ports in the sample, and of `complete`.
        claim: its claim to a chassis and Node.
        has_finalizer: it has our finalizer.
        is_deleted: it only waits for its finalizers.
        secrets: the Secrets that it refers to.
        app_node: the Node that is bound to it, if it hosts applications.
        is_node_optional: it has a Node only during upgrades.
        is_released: a handoff has taken it from the workers.
        is_settled: it is Ready and the node plane is proven, so heartbeats matter only once evidence is due.
        observed_at: when its evidence was last renewed.
        heartbeat_floor: all Node heartbeats from this time on prove the same; empty if there is no such time.
    """

    packed: PackedObject
    trigger_key: int
    structure_key: int
    spec_key: int
    neighbors_key: int
    claim: IdentityClaim
    has_finalizer: bool
    is_deleted: bool
    secrets: tuple[str, ...]
    app_node: str
    is_node_optional: bool
    is_released: bool
    is_settled: bool
    observed_at: str
    heartbeat_floor: str

    def unpack(self) -> JsonObject:
        """Return the device."""
        return self.packed.unpack()


def trim_device(obj: JsonObject) -> CachedDevice:
    """Build the informer entry for a device."""
    metadata = get_object(obj, "metadata")
    status = get_object(obj, "status")
    health = get_object(status, "healthObservation")
    own: JsonObject = {key: value for key, value in metadata.items() if key not in ("resourceVersion", "managedFields")}
    rest: JsonObject = {key: value for key, value in omit_verdict(status).items() if key != "healthObservation"}
    spec = get_object(obj, "spec")
    is_proven = bool(get_str(status, "workerRevision", "readyHeartbeatTime"))
    structure_key = _fingerprint([own, spec, rest])
    return CachedDevice(
        packed=_pack_device(obj),
        trigger_key=_fingerprint([structure_key, get_object(health, "network"), bool(health)]),
        structure_key=structure_key,
        spec_key=_fingerprint(spec),
        neighbors_key=_fingerprint_neighbors(get_object(health, "network")),
        claim=IdentityClaim.from_device(obj),
        has_finalizer=names.DEVICE_FINALIZER in get_list(metadata, "finalizers"),
        is_deleted=is_terminating(obj),
        secrets=list_secret_names(spec),
        app_node=get_str(status, "nodeIdentity", "nodeName") if hosts_apps(spec) else "",
        is_node_optional=is_node_optional(obj),
        is_released=get_handoff_phase(obj).is_released,
        is_settled=get_str(status, "phase") == "Ready" and is_proven,
        observed_at=get_str(health, "observedAt"),
        heartbeat_floor=_latest(
            get_str(health, "nodeReadyHeartbeatTime"), get_str(status, "topologyProjection", "lastSuccessfulTime")
        ),
    )


class CachedDeviceNode(NamedTuple):
    """Informer entry for a Node.

    `trigger_key` is a hash of what needs a reconcile when it changes, which excludes heartbeats. `heartbeat` is the
    older heartbeat of the Node's Ready and managed-writer conditions, or empty unless both are set. `is_down` means that
    the device does not answer.
    """

    packed: PackedObject
    trigger_key: int
    heartbeat: str
    is_down: bool
    may_have_apps: bool

    def unpack(self) -> JsonObject:
        """Return the Node."""
        return self.packed.unpack()


def trim_node(obj: JsonObject) -> CachedDeviceNode:
    """Build the informer entry for a Node."""
    metadata = get_object(obj, "metadata")
    status = get_object(obj, "status")
    conditions = get_objects(status, "conditions")
    parts: list[JsonValue] = [
        *map(metadata.get, ("labels", "annotations", "deletionTimestamp")),
        obj.get("spec"),
        status.get("nodeInfo"),
        *[[*map(item.get, ("type", "status", "reason", "lastTransitionTime"))] for item in conditions],
    ]
    beats = {get_str(item, "type"): get_str(item, "lastHeartbeatTime") for item in conditions}
    heartbeat = _earliest(beats.get("Ready", ""), beats.get(names.MANAGED_WRITER, ""))
    is_down = any((item.get("type"), item.get("status")) == ("Ready", "False") for item in conditions)
    return CachedDeviceNode(_pack_node(obj), _fingerprint(parts), heartbeat, is_down, may_have_apps(obj))


def _latest(*times: str) -> str:
    return max(times) if all(map(_is_sortable, times)) else ""


def _earliest(*times: str) -> str:
    return min(times) if all(map(_is_sortable, times)) else ""


def _is_sortable(time: str) -> bool:
    """Return True for whole seconds in UTC, the format that sorts correctly as a string."""
    return len(time) == _TIMESTAMP_LENGTH and time.endswith("Z")


class CachedLease(NamedTuple):
    """Informer entry for a device's Lease. `trigger_key` hashes what needs a reconcile, which excludes renewals.

    `packed` is None for Node heartbeat Leases: a fleet renews a thousand per second, and only their existence matters.
    """

    packed: PackedObject | None
    trigger_key: int
    device: NamespacedName
    key: str
    purpose: str
    is_fenced: bool
    is_write: bool

    def unpack(self) -> JsonObject | None:
        """Return the Lease, or None for a Node heartbeat Lease, whose content is not cached."""
        return None if self.packed is None else self.packed.unpack()


def trim_lease(obj: JsonObject) -> CachedLease:
    """Build the informer entry for a Lease."""
    metadata = get_object(obj, "metadata")
    annotations = get_object(metadata, "annotations")
    holder = get_holder(obj)
    read_annotations = {name: value for name, value in annotations.items() if name != names.LEASE_WRITE_STEP}
    parts: list[JsonValue] = [holder, metadata.get("labels"), read_annotations]
    purpose = intern(get_str(annotations, names.LEASE_PURPOSE))
    return CachedLease(
        None if purpose == names.LEASE_NODE_HEARTBEAT else _pack_lease(obj),
        _fingerprint(parts),
        NamespacedName(intern(get_str(annotations, names.DEVICE_NAMESPACE)), get_str(annotations, names.DEVICE_NAME)),
        get_str(metadata, "labels", names.LEASE_DEVICE),
        purpose,
        holder == names.HOLDER_ROTATION,
        holder.startswith(names.HOLDER_WRITE),
    )


class CachedUpgrade(NamedTuple):
    """Informer entry for an upgrade: its device, and enough progress to enqueue the device on each step.

    Attributes:
        ended_at: its completion time, until it is settled.
    """

    device: NamespacedName
    step: tuple[str, ...]
    is_claimed: bool
    ended_at: datetime | None
    is_failed: bool


def trim_upgrade(obj: JsonObject) -> CachedUpgrade:
    """Build the informer entry for an upgrade."""
    upgrade = decode_upgrade(obj)
    device = NamespacedName(upgrade.binding.device_namespace, upgrade.binding.device_name)
    progress = (
        upgrade.phase,
        upgrade.admission_state,
        len(upgrade.claims),
        bool(upgrade.recovery),
        upgrade.completion_time,
    )
    ended_at = None if upgrade.is_released else upgrade.completion_time
    return CachedUpgrade(device, tuple(map(str, progress)), upgrade.has_unresolved_claim, ended_at, upgrade.is_failed)


class SecretVersions(Mapping[str, str]):
    """Live view of the resourceVersions of a namespace's Secrets, by name."""

    def __init__(self, namespace: str, cache: Cache[str]) -> None:
        self._namespace = namespace
        self._cache = cache

    def __getitem__(self, name: str) -> str:
        result = self._cache.get(NamespacedName(self._namespace, name))
        if result is None:
            raise KeyError(name)
        return result

    def __iter__(self) -> Iterator[str]:
        return (key.name for key in self._cache)

    def __len__(self) -> int:
        return len(self._cache)
