"""The NetworkController kind: the endpoint of a product that manages many devices behind one HTTPS API."""

from enum import StrEnum
from typing import Annotated, ClassVar, Final, Literal

from pydantic import Field

from gitops_ctl.api import patterns
from gitops_ctl.api.base import Model, rule
from gitops_ctl.api.custom_kind import AGE, Column, CustomKind
from gitops_ctl.api.fields import (
    IMMUTABLE,
    UNIQUE,
    ConditionEntry,
    Count,
    DataKey,
    Digest,
    DnsName,
    Generation,
    KeyedList,
    LongText,
    ObjectMeta,
    SecretRef,
    SyncInterval,
    Timestamp,
    duration_within,
)
from gitops_ctl.api.names import CISCO_GROUP
from gitops_ctl.core.duration import DURATION_PATTERN

PROTECTION_FINALIZER: Final = f"{CISCO_GROUP}/network-controller-protection"
"""Keeps a deleted NetworkController and its worker until no NetworkControllerConfig refers to it."""

Duration = Annotated[str, Field(min_length=2, max_length=20, pattern=DURATION_PATTERN)]
LetterLabel = Annotated[str, Field(min_length=1, max_length=63, pattern=patterns.LETTER_LABEL)]
SectionName = Annotated[str, Field(min_length=1, max_length=63, pattern=patterns.SECTION)]
ModelFormat = Annotated[str, Field(min_length=1, max_length=63, pattern=patterns.MODEL_FORMAT)]
VersionName = Annotated[str, Field(min_length=1, max_length=128, pattern=patterns.ONE_LINE)]
ReportedVersion = Annotated[str, Field(max_length=128)]
UserName = Annotated[str, Field(min_length=1, max_length=128)]
ControllerConditions = Annotated[tuple[ConditionEntry, ...], Field(max_length=32), KeyedList("type")]

ControllerPhase = Literal["Pending", "Connecting", "Ready", "Degraded", "Error", "Paused"]


class ControllerCondition(StrEnum):
    """Condition types of a NetworkController."""

    READY = "Ready"
    """Only the worker sets it to True; the manager sets it to False while no worker runs."""
    # Written by the manager.
    ENDPOINT_UNIQUE = "EndpointUnique"
    ADAPTER_AVAILABLE = "AdapterAvailable"
    WORKER_AVAILABLE = "WorkerAvailable"
    # Written by the worker.
    AUTHENTICATED = "Authenticated"
    API_COMPATIBLE = "APICompatible"


class ControllerReason(StrEnum):
    """Condition reasons of a NetworkController."""

    # Written by the manager.
    ENDPOINT_UNIQUE = "EndpointUnique"
    DUPLICATE_ENDPOINT = "DuplicateEndpoint"
    ADAPTER_REGISTERED = "AdapterRegistered"
    ADAPTER_NOT_REGISTERED = "AdapterNotRegistered"
    INVALID_SPEC = "InvalidSpec"
    DEPLOYMENT_AVAILABLE = "DeploymentAvailable"
    DEPLOYMENT_PROGRESSING = "DeploymentProgressing"
    PAUSED = "Paused"
    WORKER_QUIESCED = "WorkerQuiesced"
    WORKER_UNAVAILABLE = "WorkerUnavailable"
    WORKER_OBJECT_COLLISION = "WorkerObjectCollision"
    NAMESPACE_NOT_ENABLED = "NamespaceNotEnabled"
    CONNECTING = "Connecting"
    # Written by the worker.
    CONNECTED = "Connected"
    LOGIN_SUCCEEDED = "LoginSucceeded"
    AUTHENTICATION_FAILED = "AuthenticationFailed"
    INVALID_CREDENTIALS = "InvalidCredentials"
    UNREACHABLE = "Unreachable"
    FORBIDDEN = "Forbidden"
    CERTIFICATE_REFUSED = "CertificateRefused"
    RATE_LIMITED = "RateLimited"
    REDIRECT_REFUSED = "RedirectRefused"
    REPLY_INVALID = "ReplyInvalid"
    REPLY_TOO_LARGE = "ReplyTooLarge"
    REQUEST_REFUSED = "RequestRefused"
    MANAGE_API_UNAVAILABLE = "ManageAPIUnavailable"
    UNSUPPORTED_RELEASE = "UnsupportedRelease"


class ConfigMapKeyRef(Model):
    """Reference to one key of a ConfigMap in the same namespace."""

    name: DnsName
    """Name of the ConfigMap."""
    key: DataKey
    """Key in the ConfigMap."""


class IntentSecretSource(Model):
    """A Secret value that NetworkControllerConfigs of this controller may use under an alias."""

    alias: LetterLabel
    """Name by which `secretRefs[].source` selects the value."""
    name: DnsName
    """Name of the Secret, in the same namespace."""
    key: DataKey
    """Key in the Secret."""


class ControllerTls(Model):
    """How the certificate of the endpoint is verified."""

    ca_config_map_ref: ConfigMapKeyRef | None = None
    """PEM bundle of the trusted CAs. Without it, the system's CAs are trusted."""
    insecure_skip_verify: bool = False
    """Accept any certificate. For labs only: whoever intercepts the connection receives the credentials."""

    @rule(
        "!(has(self.caConfigMapRef) && has(self.insecureSkipVerify) && self.insecureSkipVerify)",
        message="set either caConfigMapRef or insecureSkipVerify, not both",
    )
    def _has_one_trust_mode(self) -> bool:
        return not (self.ca_config_map_ref is not None and self.insecure_skip_verify)


class AdoptedDeviceTls(Model):
    """The `spec.tls` of adopted CiscoDevices."""

    enabled: bool | None = None
    """Copied to `tls.enabled` of the CiscoDevice."""
    insecure_skip_verify: bool | None = None
    """Copied to `tls.insecureSkipVerify` of the CiscoDevice."""
    secret_ref: SecretRef | None = None
    """Copied to `tls.secretRef` of the CiscoDevice."""


class AdoptionDefaults(Model):
    """Access settings of adopted CiscoDevices. The worker copies the names and never reads the Secrets."""

    username: UserName
    """User name on the devices."""
    credential_secret_ref: SecretRef
    """Secret with the credentials of the devices."""
    tls: AdoptedDeviceTls | None = None


class AdoptionOverride(Model):
    """Access settings for the devices of one scope. A field that is not set keeps its default."""

    scope: Annotated[str, Field(min_length=1, max_length=64, pattern=patterns.ADOPTION_SCOPE)]
    """Exact name of the scope, such as a fabric."""
    username: UserName | None = None
    """User name on the devices."""
    credential_secret_ref: SecretRef | None = None
    """Secret with the credentials of the devices."""
    tls: AdoptedDeviceTls | None = None


class DeviceRemoval(Model):
    """What happens to an adopted CiscoDevice whose switch has left its fabric."""

    policy: Literal["Retain", "Prune"] | None = None
    """`Prune` deletes the CiscoDevice. Unset, it is `Retain`."""
    grace_period: Annotated[Duration, duration_within("10m", "720h")] = "24h"
    """How long the switch must be missing before its CiscoDevice is deleted."""
    max_prune_percent: Annotated[int, Field(ge=1, le=100)] = 25
    """Nothing is deleted while more than this share of the adopted devices is due. One device is always allowed."""


class DeviceAdoption(Model):
    """Creation of CiscoDevices from the controller's inventory."""

    enabled: bool = False
    """Create and update a CiscoDevice for each supported device."""
    prune_policy: Literal["Retain", "Delete"] | None = None
    """Another spelling of `removal.policy`, in which `Delete` means `Prune`."""
    removal: DeviceRemoval | None = None
    defaults: AdoptionDefaults | None = None
    scope_overrides: Annotated[tuple[AdoptionOverride, ...], Field(max_length=64), KeyedList("scope")] = ()
    """Access settings that differ by scope."""

    @rule("!has(self.enabled) || !self.enabled || has(self.defaults)", message="enabled needs defaults")
    def _has_defaults_if_enabled(self) -> bool:
        return not self.enabled or self.defaults is not None

    @rule(
        "!has(self.prunePolicy) || !has(self.removal) || !has(self.removal.policy)",
        message="set either removal.policy or prunePolicy",
    )
    def _has_one_policy(self) -> bool:
        return self.prune_policy is None or self.removal is None or self.removal.policy is None

    @property
    def pruning(self) -> DeviceRemoval | None:
        """The limits on deleting adopted devices, or None if adoption is off or its policy keeps them."""
        removal = self.removal or DeviceRemoval()
        return removal if self.enabled and (removal.policy == "Prune" or self.prune_policy == "Delete") else None


class RateLimit(Model):
    """Token bucket for the requests to the endpoint. Defaults to 5 requests per second with a burst of 10."""

    requests_per_second: Annotated[int, Field(ge=1, le=10_000)]
    """Sustained request rate."""
    burst: Annotated[int, Field(ge=1, le=10_000)]
    """Number of requests that may be sent at once after an idle period."""


class ControllerConnection(Model):
    """Limits on the worker's use of the endpoint."""

    request_timeout: Annotated[Duration, duration_within("1ms", "24h")] = "30s"
    """Time limit of one request, including its reply."""
    health_check_interval: SyncInterval = "1m"
    """Interval between health probes."""
    max_concurrent_requests: Annotated[int, Field(ge=1, le=64)] = 4
    """Maximum number of requests in flight."""
    rate_limit: RateLimit | None = None


class NetworkControllerSpec(Model):
    """Identity, credentials and limits of the endpoint."""

    type: Annotated[LetterLabel, IMMUTABLE]
    """Adapter that talks to the endpoint: `catalyst-center`, `sdwan` or `nexus-dashboard`. Immutable."""
    endpoint: Annotated[str, Field(max_length=2048, pattern=patterns.CONTROLLER_ENDPOINT), IMMUTABLE]
    """HTTPS URL of the controller. Immutable: another endpoint is another NetworkController."""
    credential_secret_ref: SecretRef
    """Secret with `username` and `password`. It is mounted into the worker and may be rotated in place."""
    intent_secret_sources: Annotated[tuple[IntentSecretSource, ...], Field(max_length=128), KeyedList("alias")] = ()
    """The only Secret values that configurations may use."""
    tls: ControllerTls | None = None
    device_adoption: DeviceAdoption | None = None
    preferred_api_version: Annotated[VersionName | None, Field(alias="preferredAPIVersion")] = None
    """API version that the adapter should use."""
    connection: ControllerConnection = ControllerConnection.build_default()
    paused: bool = False
    """Stop the worker. Status and configurations are kept."""

    @property
    def adopts_devices(self) -> bool:
        """True if device adoption is enabled."""
        return self.device_adoption is not None and self.device_adoption.enabled

    @property
    def prunes_devices(self) -> bool:
        """True if adopted devices may be deleted."""
        return self.device_adoption is not None and self.device_adoption.pruning is not None

    @property
    def ca_ref(self) -> ConfigMapKeyRef | None:
        """The ConfigMap key that holds the CA bundle of the endpoint, or None if none is set."""
        return self.tls.ca_config_map_ref if self.tls else None


class Capability(Model):
    """A feature that the worker found at the endpoint."""

    name: Annotated[str, Field(min_length=1, max_length=63)]
    """Name of the feature, such as `inventory`."""
    supported: bool
    """Whether the feature worked the last time it was used."""
    message: Annotated[str, Field(max_length=512)] = ""
    """Counts, or why the feature is not available."""


class NetAsCodeSupport(Model):
    """The Network as Code model that the adapter accepts."""

    format: ModelFormat
    """Required value of `modelSource.format`."""
    stripe: SectionName
    """The top-level key of a document."""
    model_versions: Annotated[tuple[VersionName, ...], Field(max_length=16), UNIQUE] = ()
    """Accepted values of `modelSource.modelVersion`."""
    sections: Annotated[tuple[SectionName, ...], Field(max_length=64), UNIQUE] = ()
    """Accepted entries of `managedSections`."""


class ControllerWorkerStatus(Model):
    """The worker of this endpoint."""

    name: DnsName
    """Name of the worker's ServiceAccount, RoleBinding and ConfigMap."""
    deployment_name: DnsName
    """Name of the worker's Deployment."""
    ready_replicas: Count = 0
    """Number of ready Pods."""


class ConfigGrant(Model):
    """The manager's decision on whether one config in apply mode may write."""

    name: DnsName
    """Name of the NetworkControllerConfig."""
    state: Literal["Granted", "Waiting", "Denied"]
    """`Waiting` means that the cluster differs from Git, and `Denied` that Git does not declare the write."""
    message: LongText = ""
    """Why the config may not write."""
    spec_digest: Digest | None = None
    """Digest of the last spec that equaled the one in Git."""
    source_digest: Digest | None = None
    """Digest of the text that Git declares in the source ConfigMap."""


class ConfigGrants(Model):
    """Which configs may write. Omitted if neither the controller nor a config in apply mode comes from a Sync."""

    generation: Generation
    """Generation of the NetworkController that the decisions apply to."""
    configs: Annotated[tuple[ConfigGrant, ...], Field(max_length=1024), KeyedList("name")] = ()
    """One entry for each config in apply mode."""

    def find(self, name: str) -> ConfigGrant | None:
        """Return the write decision for the NetworkControllerConfig `name`, or None if it has none."""
        return next((grant for grant in self.configs if grant.name == name), None)


class NetworkControllerStatus(Model):
    """Observed state of the endpoint. It holds no credentials and no configuration values."""

    phase: ControllerPhase | None = None
    """Summary of the conditions."""
    observed_generation: Generation = 0
    """Generation of the spec that the status describes."""
    controller_version: ReportedVersion = ""
    """Software version that the controller reports."""
    api_version: ReportedVersion = ""
    """API version in use."""
    worker_release: ReportedVersion = ""
    """Release of gitops-ctl that the worker runs. It gets no new grant unless that is the manager's."""
    last_attempt_time: Timestamp | None = None
    """Time of the last health probe before the status last changed. An unchanged result is not written."""
    last_successful_connection_time: Timestamp | None = None
    """Time of the last successful health probe before the status last changed."""
    capabilities: Annotated[tuple[Capability, ...], Field(max_length=32), KeyedList("name")] = ()
    """Features of the endpoint. The worker replaces the whole list."""
    net_as_code: NetAsCodeSupport | None = None
    worker: ControllerWorkerStatus | None = None
    grants: ConfigGrants | None = None
    conditions: ControllerConditions = ()
    """Ready, EndpointUnique, AdapterAvailable, WorkerAvailable, Authenticated and APICompatible."""


class NetworkController(Model):
    """A network controller such as Catalyst Center. Deleting the object changes nothing on the controller."""

    api_version: Literal["cisco.vk/v1alpha1"]
    kind: Literal["NetworkController"]
    metadata: ObjectMeta
    spec: NetworkControllerSpec
    status: NetworkControllerStatus = NetworkControllerStatus.build_default()

    custom_kind: ClassVar[CustomKind] = CustomKind(
        kind="NetworkController",
        plural="networkcontrollers",
        short_names=("netctrl",),
        group=CISCO_GROUP,
        columns=(
            Column("Type", ".spec.type"),
            Column("Endpoint", ".spec.endpoint"),
            Column("Phase", ".status.phase"),
            Column("Version", ".status.controllerVersion"),
            AGE,
        ),
    )
