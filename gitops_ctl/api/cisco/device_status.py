"""Status of a CiscoDevice: Node identity, health, topology lock and maintenance session.

Each field has one writer. The network worker writes `WORKER_FIELDS`; the manager writes all others.
"""

from typing import Annotated, ClassVar, Final, Literal

from pydantic import Field

from gitops_ctl.api import patterns
from gitops_ctl.api.base import TransitionRule, rule, write_once
from gitops_ctl.api.cisco.device_lock import MaintenanceSession, TopologyLock
from gitops_ctl.api.cisco.fields import (
    MAX_SAFE_INT,
    Bytes,
    CiscoModel,
    Epoch,
    NameText,
    NodeName,
    OpenCiscoModel,
    Percent,
    ResourceVersion,
    Revision,
    ShortMessage,
    Uid,
    User,
    VersionText,
)
from gitops_ctl.api.fields import ConditionEntry, Digest, Generation, KeyedList, Timestamp

WORKER_FIELDS: Final = ("healthObservation.network", "workerReport", "preflight", "certificate")
"""Dotted paths of the status fields that only the network worker writes."""

Rate = Annotated[int, Field(ge=0, le=MAX_SAFE_INT)]
"""Bits per second."""

AddressText = Annotated[str, Field(max_length=64)]
DevicePhase = Literal["Pending", "Provisioning", "Ready", "Error", "Deleting"]
CheckName = Literal[
    "Netconf", "Gnoi", "Source", "Spool", "FlashSpace", "InstallMode", "Quiescent", "SavedConfiguration"
]


class NodeIdentity(CiscoModel):
    """Binding between the device and its Node. It never changes, and is cleared when the Node is removed or released."""

    node_name: NodeName
    """Name of the Node."""
    node_uid: Uid
    """UID of the Node."""
    device_uid: Uid
    """UID of this CiscoDevice."""
    physical_identity: Annotated[str, Field(min_length=1, max_length=128, pattern=patterns.CANONICAL_IDENTITY)]
    """`spec.physicalIdentity` in lower case."""


class TopologyProjection(CiscoModel):
    """The last successful projection of the device's labels onto its Node."""

    effective_label_hash: Digest
    """Hash of the projected labels."""
    source_resource_version: ResourceVersion
    """resourceVersion of the CiscoDevice when the hash last changed."""
    last_successful_time: Timestamp
    """Time at which these labels were projected."""


class ConditionObservation(CiscoModel):
    """The last check of a condition, which can be much more recent than its last transition."""

    type: Annotated[str, Field(min_length=1, max_length=63)]
    """Condition type."""
    status: Literal["True", "False", "Unknown"]
    """Condition status at the time of the check."""
    observed_generation: Generation = 0
    """Generation of the device that was checked."""
    observed_at: Timestamp
    """Time of the check."""


class InterfaceSample(CiscoModel):
    """Observed state of one interface."""

    name: Annotated[str, Field(min_length=1, max_length=256)]
    """Interface name."""
    oper_up: bool
    """True if the interface is operationally up."""
    headroom_percent: Percent | None = None
    """Unused capacity in the busier direction, in percent. Absent if the speed or a rate is unknown."""
    capacity_bits_per_second: Rate | None = None
    """Interface speed."""
    ingress_bits_per_second: Rate | None = None
    """Inbound traffic rate."""
    egress_bits_per_second: Rate | None = None
    """Outbound traffic rate."""
    rate_source: Annotated[str, Field(max_length=256)] | None = None
    """Where the traffic rates were read from."""


class NeighborSample(CiscoModel):
    """Observed state of one adjacency."""

    identity: Annotated[str, Field(min_length=1, max_length=512)]
    """Unique key of the adjacency, built from its protocol, neighbor ID and interface."""
    id: Annotated[str, Field(max_length=256)] | None = None
    """ID of the neighbor in its protocol."""
    interface: Annotated[str, Field(max_length=256)] | None = None
    """Local interface of the adjacency."""
    routing_domain: Annotated[str, Field(max_length=256)] | None = None
    """VRF of a routing neighbor; absent for the global table."""
    state: Annotated[str, Field(max_length=63)] | None = None
    """State of the adjacency. The network gate counts only `full` as healthy."""
    source: Annotated[str, Field(max_length=63)] | None = None
    """Protocol that reported the adjacency."""
    role: Literal["Host", "Phone"] | None = None
    """Set if a CDP or LLDP neighbor is no switch or router. An access point and a server are a `Host`."""
    serial: Annotated[str, Field(max_length=256)] | None = None
    """Serial number that the neighbor announces."""
    addresses: Annotated[tuple[AddressText, ...], Field(max_length=4)] | None = None
    """IP addresses that a switch or router announces."""
    remote_interface: Annotated[str, Field(max_length=256)] | None = None
    """Port of a switch or router at the far end of the cable, as it announces it. By LLDP it is often abbreviated."""
    capability: Literal["Router", "Switch"] | None = None
    """`Router` if a switch or router announces that it routes, and `Switch` if it announces only that it switches."""


PortRanges = Annotated[tuple[Annotated[str, Field(max_length=16_384)], ...], Field(max_length=256)]


class LearnedVlansSample(CiscoModel):
    """Ports on which the switch has learned addresses in the same VLANs. No address is stored."""

    vlans: Annotated[str, Field(min_length=1, max_length=16_384)]
    """The VLANs, such as `10,30-32`."""
    ports: PortRanges = ()
    """The ports and port channels, as ranges such as `Gi1/0/1-12,14`."""
    last_seen: Timestamp
    """Start of the hour in which they last had an address."""


class AddressingSample(CiscoModel):
    """Host name and addresses in the running configuration, by which neighbors and redundant pairs are recognized."""

    complete: bool
    """True if the configuration could be read, and all gateways are listed."""
    hostname: Annotated[str, Field(max_length=256)] = ""
    """Host name of the device."""
    addresses: Annotated[tuple[AddressText, ...], Field(max_length=256)] = ()
    """Addresses of its interfaces."""
    gateways: Annotated[tuple[AddressText, ...], Field(max_length=4096)] = ()
    """Its HSRP and VRRP addresses. A group that learns its address has the subnet of its interface."""


MAX_NEEDS: Final = 32
MAX_ROUTING_NEIGHBORS: Final = 256
_PREFIX_LENGTHS: Final = 33
VrfName = Annotated[str, Field(max_length=256)]


class RoutingNeighborSample(CiscoModel):
    """A neighbor in a routing protocol, in any state."""

    protocol: AddressText
    """`OSPF` or `EIGRP`."""
    address: AddressText = ""
    """IPv4 address of the neighbor."""


class NeedSample(CiscoModel):
    """A destination whose routes were asked for."""

    vrf: VrfName = ""
    """VRF of the table. Empty for the global one."""
    address: AddressText
    """Address of a DHCP, DNS or AAA server, or `0.0.0.0/0` for the way out."""


class RouteSample(CiscoModel):
    """The best route to a prefix."""

    vrf: VrfName = ""
    """VRF of the table. Empty for the global one."""
    prefix: AddressText
    """Destination of the route."""
    protocol: AddressText = ""
    """Source of the route, such as `OSPF` or `static`."""
    next_hop: AddressText = ""
    """Address of its next hop, if it has one."""
    distance: Annotated[int, Field(ge=0, le=255)] = 0
    """Administrative distance, or 0 if the device reports none."""


class RoutingSample(CiscoModel):
    """The neighbors and some routes of a switch with OSPF, EIGRP or BGP. They show what an unmanaged router announces."""

    valid_until: Timestamp
    """Time after which they settle no doubt about an outage."""
    protocols: Annotated[tuple[AddressText, ...], Field(max_length=8)] = ()
    """The protocols of which all neighbors are listed."""
    neighbors: Annotated[tuple[RoutingNeighborSample, ...], Field(max_length=MAX_ROUTING_NEIGHBORS)] = ()
    """Its neighbors in OSPF and EIGRP."""
    needs: Annotated[tuple[NeedSample, ...], Field(max_length=MAX_NEEDS)] = ()
    """The destinations of which all routes are listed."""
    routes: Annotated[tuple[RouteSample, ...], Field(max_length=MAX_NEEDS * _PREFIX_LENGTHS)] = ()
    """The routes that lead to one of them."""


class NetworkSample(CiscoModel):
    """One sample of the device's interfaces and neighbors."""

    worker_pod_uid: Uid
    """UID of the worker Pod that took the sample."""
    collection_started_at: Timestamp
    """Time at which collection started."""
    collection_ended_at: Timestamp
    """Time at which collection ended."""
    sample_sequence: Epoch
    """Sequence number, which increases with each sample of a worker Pod."""
    observed_at: Timestamp
    """Time that the sample describes."""
    complete: bool
    """True if all interfaces and neighbors could be read, and all switches and routers are listed."""
    unknown_reason: ShortMessage | None = None
    """Why the sample is incomplete."""
    producer_revision: Annotated[str, Field(min_length=1, max_length=128)]
    """Revision of the worker that took the sample."""
    device_identity_hash: Annotated[str, Field(max_length=71)] | None = None
    """Hash of the physical identity of the sampled device."""
    interfaces: Annotated[tuple[InterfaceSample, ...], Field(max_length=64)] = ()
    """Interfaces of the device."""
    neighbors: Annotated[tuple[NeighborSample, ...], Field(max_length=64)] = ()
    """Adjacencies of the device. Hosts are listed as far as there is room."""
    other_hosts: Annotated[tuple[NeighborSample, ...], Field(max_length=1024)] | None = None
    """The hosts for which `neighbors` has no room, without phones."""
    last_neighbors: Annotated[tuple[NeighborSample, ...], Field(max_length=64)] | None = None
    """If no neighbor could be read, those that were read last. They tell whose partner a device that is down is."""
    addressing: AddressingSample | None = None
    other_down_ports: PortRanges | None = None
    """The interfaces without a link for which `interfaces` has no room, as ranges such as `GigabitEthernet2/0/1-12`."""
    learned_vlans: Annotated[tuple[LearnedVlansSample, ...], Field(max_length=1024)] | None = None
    """The VLANs that had hosts on each port in the last day, by the MAC address table."""
    session_source: AddressText | None = None
    """The address from which the device sees the worker's NETCONF session come, if it reports one."""
    routing: RoutingSample | None = None

    @rule(
        "self.complete || (has(self.unknownReason) && self.unknownReason != '')",
        message="an incomplete sample needs unknownReason",
    )
    def _has_reason_if_incomplete(self) -> bool:
        return self.complete or bool(self.unknown_reason)


class HealthObservation(CiscoModel):
    """Timestamped health evidence. Rollouts treat a device whose evidence is stale as unavailable."""

    observed_at: Timestamp
    """Time at which the manager recorded the observation."""
    node_ready_heartbeat_time: Timestamp | None = None
    """Heartbeat time of the Node's Ready condition at that time."""
    device_conditions_hash: Digest
    """Hash of the device's phase and conditions at that time."""
    condition_observations: Annotated[tuple[ConditionObservation, ...], Field(max_length=16), KeyedList("type")] = ()
    """Time of the last check of each condition."""
    network: NetworkSample | None = None
    """The latest network sample. Written by the network worker."""
    accepted_network: NetworkSample | None = None
    """The latest network sample that the manager validated and accepted."""


class WorkerRevision(CiscoModel):
    """The desired and the observed configuration revision of a worker."""

    desired_revision: Digest | None = None
    """Revision that the worker should run: a hash of its Pod template and the versions of the device's Secrets."""
    observed_revision: Digest | None = None
    """Revision that the running worker reported."""
    deployment_uid: Annotated[str, Field(max_length=128)] | None = None
    """UID of the worker's Deployment."""
    deployment_generation: Revision | None = None
    """Generation of the worker's Deployment."""
    pod_uid: Annotated[str, Field(max_length=128)] | None = None
    """UID of the worker Pod."""
    pod_start_time: Timestamp | None = None
    """Start time of the worker Pod."""
    observed_at: Timestamp | None = None
    """Time at which the manager observed this revision."""


class AppWorkerRevision(WorkerRevision):
    """Desired and observed revision of the node worker."""

    ready_heartbeat_time: Timestamp | None = None
    """Heartbeat time of the Node's Ready condition that proved the revision."""


class NetworkWorkerRevision(WorkerRevision):
    """Desired and observed revision of the network worker."""

    pod_ready_time: Timestamp | None = None
    """Time at which the worker Pod became ready."""


class JournalReport(CiscoModel):
    """State of the worker's claim journal, its on-disk record of requests that it may have sent to the device."""

    id: Annotated[str, Field(min_length=36, max_length=36, pattern=patterns.UUID)]
    """UUID of the journal. A new journal directory has a new UUID."""
    sequence: Revision
    """Sequence number of the journal's last record for this device."""
    state: Literal["Ready", "HistoryLost"]
    """`HistoryLost` if the journal is damaged, replaced or older than last reported. That blocks upgrades."""


class WorkerReport(CiscoModel):
    """The configuration that the running network worker loaded for this device."""

    pod_uid: Uid
    """UID of the worker Pod."""
    release: VersionText = ""
    """Release of gitops-ctl that the worker runs. It gets no new grant unless that is the manager's."""
    observed_revision: Digest
    """Configuration revision that the worker loaded."""
    loaded_at: Timestamp
    """Time at which the worker loaded it."""
    material_valid: bool
    """True if the credentials, TLS material and host keys could be parsed."""
    message: ShortMessage = ""
    """Why the material is invalid. Never contains secret values."""
    image_source_allow: Annotated[
        tuple[Annotated[str, Field(min_length=1, max_length=64)], ...], Field(max_length=16)
    ] = ()
    """Private networks from which the worker is allowed to download images."""
    journal: JournalReport


class CertificateRequest(CiscoModel):
    """Record that the worker may have sent a request to install the gNOI certificate."""

    consent: Digest
    """The consent that it used. Nothing is sent again while the annotation has this value."""
    requested_at: Timestamp
    """Time of the claim."""


class CertificateStatus(CiscoModel):
    """State of `certificateProvisioning`, as the network worker last observed it."""

    phase: Literal[
        "CertificateBlocked",
        "CertificateAwaitingConsent",
        "CertificateInstalling",
        "CertificateInstallFailed",
        "CertificateInstalled",
        "AlreadyProvisioned",
    ]
    """Phase of the provisioning."""
    message: Annotated[str, Field(max_length=1024)] = ""
    """What an install would do, or what stands in its way. Never contains secret values."""
    material_digest: Digest | None = None
    """SHA-256 of `tls.crt` followed by `ca.crt`, which a consent names."""
    request: CertificateRequest | None = None
    fingerprint: Digest | None = None
    """SHA-256 of the certificate that the device lists under `certificateID`."""
    not_after: Timestamp | None = None
    """Time at which that certificate expires."""


class PreflightCheck(CiscoModel):
    """Result of one read-only preflight check."""

    name: CheckName
    """Name of the check."""
    status: Literal["Pass", "Warn", "Fail", "Unknown"]
    """Result of the check."""
    reason: Annotated[str, Field(max_length=128)] = ""
    """CamelCase reason, unless the check passed."""
    message: ShortMessage = ""
    """Human-readable detail about the result."""


class Preflight(CiscoModel):
    """Results of the read-only preflight checks for one rollout."""

    rollout_uid: Uid
    """UID of the rollout."""
    plan_hash: Digest
    """Hash of the rollout's frozen plan."""
    observed_at: Timestamp
    """Time at which the checks ran."""
    worker_pod_uid: Uid
    """UID of the worker Pod that ran the checks."""
    worker_revision: Digest
    """Configuration revision of that worker."""
    result: Literal["Passed", "Warned", "Failed"]
    """Overall result of the checks."""
    image_size: Bytes | None = None
    """Size of the image in bytes, if known."""
    running_version: VersionText = ""
    """Software version that the device was running."""
    checks: Annotated[tuple[PreflightCheck, ...], Field(max_length=16), KeyedList("name")] = ()
    """Result of each check."""
    hosted_apps: Annotated[tuple[Annotated[str, Field(max_length=128)], ...], Field(max_length=32)] = ()
    """Applications on the device that gitops-ctl does not run. The approval must accept their restart."""
    removals: Annotated[tuple[Annotated[str, Field(max_length=128)], ...], Field(max_length=32)] = ()
    """What the upgrade removes from flash first: its own earlier copies, and versions that the approval must accept."""
    reload_sent: bool | None = None
    """True if the worker's journal shows that this rollout has told the device to reload. Failed checks then hold nothing."""


class Retirement(CiscoModel):
    """Record that at least two people retired the device in a rollout recovery.

    A retired device cannot be locked again.
    """

    rollout_name: NameText
    """Name of the rollout that carried the recovery."""
    rollout_uid: Uid
    """UID of that rollout."""
    leaf_uid: Uid
    """UID of the IOSXESoftwareUpgrade that was recovered."""
    persons: Annotated[tuple[User, ...], Field(min_length=2, max_length=8)]
    """People who attested the retirement."""
    commit: Annotated[str, Field(min_length=1, max_length=64)]
    """Commit that introduced the recovery."""
    at: Timestamp
    """Time at which the retirement was recorded."""


class OpaqueStatus(OpenCiscoModel):
    """Status written by cisco-virtual-kubelet, preserved unchanged."""


class DeviceCondition(ConditionEntry):
    """One condition of a device."""


_LOCK_RULES: Final = (
    TransitionRule(
        "has(oldSelf.topologyLock) || !has(self.topologyLock) || self.topologyLock.state == 'Active'",
        "a new lock is Active",
    ),
    TransitionRule(
        "!has(oldSelf.topologyLock) || has(self.topologyLock) || oldSelf.topologyLock.state == 'Releasing'",
        "a lock is cleared only after Releasing",
    ),
    TransitionRule(
        "has(oldSelf.topologyLock) || !has(self.topologyLock) || !has(self.retired)",
        "a retired device takes no new lock",
    ),
    TransitionRule(
        "!has(oldSelf.maintenanceSession) || has(self.maintenanceSession) || oldSelf.maintenanceSession.phase == 'Settled'",
        "a session must not go away before it is settled",
    ),
)


class DeviceStatus(CiscoModel):
    """Observed state of the device."""

    phase: DevicePhase | None = None
    """Lifecycle phase of the device."""
    conditions: Annotated[tuple[DeviceCondition, ...], Field(max_length=64), KeyedList("type")] = ()
    """Current conditions of the object."""
    node_identity: NodeIdentity | None = None
    topology_projection: TopologyProjection | None = None
    health_observation: HealthObservation | None = None
    worker_revision: AppWorkerRevision | None = None
    network_worker_revision: NetworkWorkerRevision | None = None
    topology_lock: TopologyLock | None = None
    maintenance_session: MaintenanceSession | None = None
    worker_report: WorkerReport | None = None
    preflight: Annotated[tuple[Preflight, ...], Field(max_length=8), KeyedList("rolloutUID", "rollout_uid")] = ()
    """Preflight results, one entry per rollout. Written by the network worker."""
    certificate: CertificateStatus | None = None
    retired: Retirement | None = None
    legacy_handoff: OpaqueStatus | None = None
    """Record of the handoff that releases the device, with its `phase`. One of cisco-virtual-kubelet is preserved."""
    worker_topology: Annotated[str, Field(max_length=63)] | None = None
    """Worker placement reported by cisco-virtual-kubelet, preserved unchanged."""
    worker_capabilities: Annotated[tuple[OpaqueStatus, ...], Field(max_length=64)] = ()
    """Worker capabilities reported by cisco-virtual-kubelet, preserved unchanged."""
    net_as_code: OpaqueStatus | None = None
    """Network as Code status of cisco-virtual-kubelet, preserved unchanged."""

    cel_transitions: ClassVar[tuple[TransitionRule, ...]] = (
        TransitionRule(
            "!has(oldSelf.nodeIdentity) || (has(self.nodeIdentity) ? self.nodeIdentity == oldSelf.nodeIdentity : "
            "!has(oldSelf.topologyLock) && !has(self.topologyLock))",
            "nodeIdentity must not change, or go away while a rollout has locked the device",
        ),
        write_once("retired"),
        *_LOCK_RULES,
    )

    @rule(
        "!has(self.healthObservation) || !has(self.healthObservation.acceptedNetwork) || has(self.healthObservation.network)",
        message="a sample is accepted only where there is one",
    )
    def _has_sample_if_accepted(self) -> bool:
        health = self.health_observation
        return health is None or health.accepted_network is None or health.network is not None
