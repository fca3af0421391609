"""The CiscoDevice kind: one network device.

Only the fields that gitops-ctl needs are declared. Unknown fields are preserved, so that a manifest written for
cisco-virtual-kubelet loses nothing, but they have no effect.
"""

from collections.abc import Mapping
from typing import Annotated, ClassVar, Final, Literal

from pydantic import BeforeValidator, Field

from gitops_ctl.api import patterns
from gitops_ctl.api.base import TransitionRule, rule
from gitops_ctl.api.cisco.device_status import DeviceStatus
from gitops_ctl.api.cisco.fields import CiscoModel, MaxKeyLength, NameText, NodeName, OpenCiscoModel, PhysicalIdentity
from gitops_ctl.api.custom_kind import AGE, Column, CustomKind, condition_column
from gitops_ctl.api.fields import DnsLabel, ObjectMeta
from gitops_ctl.api.names import CISCO_GROUP

Port = Annotated[int, Field(ge=1, le=65535)]
PackagePrefix = Annotated[str, Field(max_length=512, pattern=patterns.PACKAGE_PREFIX)]
LegacyLabel = Annotated[str, Field(max_length=63)]


def _reject_number(value: object) -> object:
    """Turn a number into a string, because Python would accept 1 for `Literal[True]` and the API server does not."""
    return str(value) if type(value) in (int, float) else value


AlwaysTrue = Annotated[Literal[True], BeforeValidator(_reject_number)]


class SecretName(OpenCiscoModel):
    """Reference to a Secret in the same namespace."""

    name: NameText
    """Name of the Secret."""


class OptionalSecretName(OpenCiscoModel):
    """Optional reference to a Secret in the same namespace."""

    name: Annotated[str, Field(max_length=253)] = ""
    """Name of the Secret. Empty means no Secret."""


class DeviceTls(OpenCiscoModel):
    """TLS settings of cisco-virtual-kubelet. Accepted for compatibility and not used; see `gnoi.tls`."""

    enabled: bool | None = None
    """Not used. Set `gnoi.transportSecurity` instead."""
    insecure_skip_verify: bool | None = None
    """Not used. Certificate verification cannot be turned off."""
    secret_ref: OptionalSecretName | None = None
    """Not used. Set `gnoi.tls.secretRef` instead."""


class GnoiTls(OpenCiscoModel):
    """TLS settings of the gNOI connection."""

    secret_ref: SecretName | None = None
    """Secret with `ca.crt` and, for mutual TLS, `tls.crt` and `tls.key`."""


class CertificateProvisioning(OpenCiscoModel):
    """The first gNOI certificate of the device. The annotation gitops-ctl.dev/allow-certificate permits its install."""

    certificate_id: Annotated[str, Field(min_length=1, max_length=64)]
    """ID of the certificate on the device."""
    secret_ref: SecretName
    """Secret with `tls.crt` and `ca.crt`, and until the install also `ca.key` and `bootstrap.crt`."""
    replace_target_ca_bundle: Annotated[AlwaysTrue, Field(alias="replaceTargetCABundle")]
    """Acknowledges that provisioning replaces the CA bundle of the device. Must be true."""


class Gnoi(OpenCiscoModel):
    """Settings of the gNOI connection, which installs and activates software."""

    port: Port | None = None
    """gNOI port. Defaults to 9339 with TLS and 50052 without."""
    transport_security: Literal["auto", "tls", "plaintext"] | None = None
    """Transport of the connection. `auto`, the default, uses TLS if TLS settings or credentials are given."""
    tls: GnoiTls | None = None
    certificate_provisioning: CertificateProvisioning | None = None

    @rule(
        "!has(self.certificateProvisioning) || (has(self.transportSecurity) && self.transportSecurity == 'tls')",
        message="certificateProvisioning needs transportSecurity: tls",
    )
    def _uses_tls_if_provisioning(self) -> bool:
        return self.certificate_provisioning is None or self.transport_security == "tls"


class XeOptions(OpenCiscoModel):
    """Options of the XE driver."""

    gnoi: XeGnoi | None = None


class XeGnoi(OpenCiscoModel):
    """gNOI options of the XE driver."""

    certificate_provisioning: CertificateProvisioning | None = None


class DeviceTaint(OpenCiscoModel):
    """A taint to set on the device's Node."""

    key: Annotated[str, Field(min_length=1, max_length=317)]
    """Taint key."""
    value: Annotated[str, Field(max_length=63)] = ""
    """Taint value."""
    effect: Literal["NoSchedule", "PreferNoSchedule", "NoExecute"]
    """Effect on Pods that do not tolerate the taint."""

    @rule(
        "self.key != 'topology.cisco.vk/uninitialized'",
        message="topology.cisco.vk/uninitialized is a taint of the manager",
    )
    def _is_not_reserved_taint(self) -> bool:
        return self.key != "topology.cisco.vk/uninitialized"


class AppHosting(CiscoModel):
    """Lets Pods run on the device as IOS-XE applications."""

    namespaces: Annotated[tuple[DnsLabel, ...], Field(max_length=32)]
    """Namespaces whose Pods may run on the device. Removing one removes its applications."""
    interface: Literal["AppGigabitEthernet", "VirtualPortGroup", "Management"]
    """Interface that applications are connected to. They get their addresses by DHCP."""
    vlan: Annotated[int, Field(ge=1, le=4094)] | None = None
    """VLAN of the applications if `AppGigabitEthernet` is a trunk. Without it, the port is used in access mode."""
    package_sources: Annotated[tuple[PackagePrefix, ...], Field(max_length=16)] | None = None
    """URLs below which Pods may name a package by digest, such as `https://images.example.net/apps/`."""

    @rule(
        "!has(self.vlan) || self.interface == 'AppGigabitEthernet'", message="vlan needs interface: AppGigabitEthernet"
    )
    def _has_trunk_if_vlan(self) -> bool:
        return self.vlan is None or self.interface == "AppGigabitEthernet"


class JumpHost(CiscoModel):
    """An SSH server that forwards every NETCONF connection to the device. gNOI does not use it."""

    address: Annotated[str, Field(min_length=1, max_length=253)]
    """IP address or host name of the jump host."""
    port: Port | None = None
    """SSH port. Defaults to 22."""
    credential_secret_ref: SecretName
    """Secret with the jump host's own `username`, `password` or `privateKey`, and `known_hosts`."""


class DeviceSpec(OpenCiscoModel):
    """Identity and connection settings of the device."""

    driver: Annotated[str, Field(min_length=1, max_length=63)]
    """Device driver. Rollouts support only `XE` (IOS-XE)."""
    address: Annotated[str, Field(min_length=1, max_length=253)]
    """IP address or host name of the management interface."""
    port: Port | None = None
    """Accepted for compatibility and not used. See `netconfPort` and `gnoi.port`."""
    username: Annotated[str, Field(max_length=253)] | None = None
    """User name on the device. Takes precedence over `username` in the credential Secret."""
    credential_secret_ref: OptionalSecretName | None = None
    """Secret with `username`, `password` and, for NETCONF, `known_hosts`."""
    tls: DeviceTls | None = None
    netconf_port: Port | None = None
    """NETCONF port. Defaults to 830."""
    jump_host: JumpHost | None = None
    allow_ssh_sha1: bool | None = None
    """Permit SHA-1 signatures (`ssh-rsa`) and SHA-1 key exchange if the device has nothing better."""
    allow_unconfirmed_writes: bool | None = None
    """Permit configuration writes to a device that lacks confirmed commit and cannot roll back automatically."""
    gnoi: Gnoi | None = None
    xe: XeOptions | None = None
    physical_identity: PhysicalIdentity | None = None
    """Serial number or other stable identity of the chassis. Immutable once set."""
    node_name: NodeName | None = None
    """Name of the device's Node. Defaults to the name of this object. Immutable."""
    max_pods: Annotated[int, Field(ge=-(2**31), le=2**31 - 1)] = 16
    """Number of Pods that the Node offers with `appHosting`. Must be between 1 and 110 for a managed device."""
    app_hosting: AppHosting | None = None
    taints: Annotated[tuple[DeviceTaint, ...], Field(max_length=64)] = ()
    """Taints to set on the device's Node."""
    labels: Annotated[Mapping[str, LegacyLabel], Field(max_length=64), MaxKeyLength(317)] = Field(default_factory=dict)
    """Labels of the Node. They must not conflict with the labels of this object."""
    region: LegacyLabel | None = None
    """Region of the device. Must match the label topology.kubernetes.io/region."""
    zone: LegacyLabel | None = None
    """Zone of the device. Must match the label topology.kubernetes.io/zone."""

    cel_transitions: ClassVar[tuple[TransitionRule, ...]] = (
        TransitionRule(
            "!has(oldSelf.physicalIdentity) || (has(self.physicalIdentity) && "
            "self.physicalIdentity == oldSelf.physicalIdentity)",
            "physicalIdentity is written once and cannot change: another chassis is another CiscoDevice",
        ),
        TransitionRule(
            "!has(oldSelf.appHosting) || has(self.appHosting) || size(oldSelf.appHosting.namespaces) == 0",
            "set appHosting.namespaces to [] first, which removes the applications from the device",
        ),
    )

    @rule(
        "!has(self.xe) || !has(self.xe.gnoi) || !has(self.xe.gnoi.certificateProvisioning) || "
        "(has(self.gnoi) && has(self.gnoi.transportSecurity) && self.gnoi.transportSecurity == 'tls')",
        message="xe.gnoi.certificateProvisioning needs gnoi.transportSecurity: tls",
    )
    def _uses_tls_if_xe_provisioning(self) -> bool:
        if self.xe is None or self.xe.gnoi is None or self.xe.gnoi.certificate_provisioning is None:
            return True
        return self.gnoi is not None and self.gnoi.transport_security == "tls"


_NODE_NAME: Final = "(has({0}.spec.nodeName) ? {0}.spec.nodeName : {0}.metadata.name)"


class CiscoDevice(CiscoModel):
    """A network device. With managed topology enabled, the manager also represents it as a Node."""

    api_version: Literal["cisco.vk/v1alpha1"]
    kind: Literal["CiscoDevice"]
    metadata: ObjectMeta
    spec: DeviceSpec
    status: DeviceStatus = DeviceStatus.build_default()

    cel_transitions: ClassVar[tuple[TransitionRule, ...]] = (
        TransitionRule("!has(oldSelf.status) || has(self.status)", "the status must not be taken away"),
        TransitionRule(
            f"{_NODE_NAME.format('self')} == {_NODE_NAME.format('oldSelf')}",
            "nodeName must not change: another Node is another CiscoDevice",
        ),
    )
    custom_kind: ClassVar[CustomKind] = CustomKind(
        kind="CiscoDevice",
        plural="ciscodevices",
        group=CISCO_GROUP,
        columns=(
            Column("Driver", ".spec.driver"),
            Column("Address", ".spec.address"),
            Column("Phase", ".status.phase"),
            Column("Node", ".status.nodeIdentity.nodeName"),
            AGE,
            condition_column("Topology", "TopologyReady", "status", priority=1),
            Column("Identity", ".spec.physicalIdentity", priority=1),
            Column(
                "Lock",
                ".status.topologyLock.campaignName",
                priority=1,
                description="Rollout that has locked the device",
            ),
        ),
    )

    @rule(
        f"{_NODE_NAME.format('self')}.size() <= 63",
        message="the name of the Node must have at most 63 characters: give spec.nodeName",
    )
    def _has_valid_node_name(self) -> bool:
        return len(self.spec.node_name or self.metadata.name) <= 63
