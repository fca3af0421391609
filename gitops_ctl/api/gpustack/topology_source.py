"""The TopologySource kind: the Node labels that form a topology, and the source of their values.

This module has the rules that depend only on the object, which the model and the CRD share.
`clusters/scheduling/sources/spec_rules.py` has the full set, including rules that depend on configuration; `gitops-ctl check`
and the controller use it.
"""

import re
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Annotated, ClassVar, Final, Literal

from pydantic import Field, GetCoreSchemaHandler, GetJsonSchemaHandler
from pydantic.json_schema import JsonSchemaValue
from pydantic_core import CoreSchema, PydanticCustomError, core_schema

from gitops_ctl.api import patterns
from gitops_ctl.api.base import RULES_KEY, Model, rule
from gitops_ctl.api.custom_kind import CATEGORY, Column, CustomKind
from gitops_ctl.api.fields import Conditions, Count, Digest, Generation, ObjectMeta, Timestamp, ValueRule
from gitops_ctl.api.names import WORKER_GROUP
from gitops_ctl.core.duration import parse_nanoseconds

REVISION_LIMIT: Final = 1024
"""Maximum length of the revision in the status."""

_HOSTNAME: Final = "kubernetes.io/hostname"
_PROFILE: Final = "topology.gpustack.ai/profile"
_RESERVED_DOMAINS: Final = (
    r"(^|\.)(kubernetes\.io|k8s\.io|topology\.gpustack\.ai|feature\.gpustack\.ai|fabric\.topograph\.run|"
    r"accelerator\.topograph\.run)/$"
)


def _forbid_value(value: str, message: str) -> ValueRule:
    return ValueRule(f"self != '{value}'", message, lambda text: text != value)


def _require_match(pattern: str, message: str) -> ValueRule:
    return ValueRule(f"self.matches(r'{pattern}')", message, lambda text: re.search(pattern, text) is not None)


@dataclass(frozen=True, slots=True)
class _DistinctItems:
    """Marks an ordered list without duplicates that server-side apply replaces as a whole."""

    message: str = "must not name the same key twice"

    def _validate(self, items: tuple[str, ...]) -> tuple[str, ...]:
        if len(set(items)) != len(items):
            raise PydanticCustomError("rule", "{message}", {"message": self.message})
        return items

    def __get_pydantic_core_schema__(self, source: object, handler: GetCoreSchemaHandler) -> CoreSchema:
        return core_schema.no_info_after_validator_function(self._validate, handler(source))

    def __get_pydantic_json_schema__(self, core: CoreSchema, handler: GetJsonSchemaHandler) -> JsonSchemaValue:
        schema = handler(core)
        schema["x-kubernetes-list-type"] = "atomic"
        expression = "self.all(level, self.exists_one(other, other == level))"
        schema[RULES_KEY] = [{"rule": expression, "message": self.message}]
        return schema


LabelKey = Annotated[str, Field(min_length=1, max_length=317, pattern=patterns.LABEL_KEY)]
LabelValue = Annotated[str, Field(max_length=63, pattern=patterns.LABEL_VALUE)]
Level = Annotated[
    LabelKey,
    _forbid_value(_HOSTNAME, f"{_HOSTNAME} is always the last level and is not listed"),
    _forbid_value(_PROFILE, f"{_PROFILE} is made from the levels and cannot be one"),
]
WritePrefix = Annotated[
    str,
    Field(max_length=254, pattern=patterns.LABEL_PREFIX),
    ValueRule(
        f"!self.matches(r'{_RESERVED_DOMAINS}')",
        "keys of this domain cannot be given to a source",
        lambda text: re.search(_RESERVED_DOMAINS, text) is None,
    ),
]
Duration = Annotated[
    str,
    Field(min_length=1, max_length=64, pattern=patterns.GO_DURATION),
    _require_match("[1-9]", "must be longer than zero"),
]
InventoryUrl = Annotated[
    str,
    Field(min_length=9, max_length=2048, pattern=patterns.NO_SPACES),
    _require_match(r"^(?i:https)://", "must begin with https://"),
    _require_match("^[A-Za-z]+://[^/?#:]", "must name a host"),
    _require_match(r"^[^/]*//[^/?#@]*([/?#]|$)", "must hold no user info"),
    _require_match("^[^#]*$", "must hold no fragment"),
]


class LabelExpression(Model):
    """A requirement on the labels of a Node."""

    key: LabelKey
    """Label key."""
    operator: Literal["In", "NotIn", "Exists", "DoesNotExist"]
    """How the label relates to `values`."""
    values: Annotated[tuple[LabelValue, ...], Field(max_length=100)] = ()
    """Label values. Required for In and NotIn; not allowed for Exists and DoesNotExist."""

    @rule(
        "(self.operator in ['In', 'NotIn']) == (has(self.values) && self.values.size() > 0)",
        message="In and NotIn need values, Exists and DoesNotExist take none",
    )
    def _values_match_operator(self) -> bool:
        return (self.operator in ("In", "NotIn")) == bool(self.values)


class LabelSelector(Model):
    """A label selector for Nodes. An empty selector matches every Node."""

    match_labels: Annotated[Mapping[str, LabelValue], Field(max_length=100)] = Field(default_factory=dict)
    """Labels that must have exactly these values."""
    match_expressions: Annotated[tuple[LabelExpression, ...], Field(max_length=100)] = ()
    """Label requirements, all of which must hold."""


class NodeLabelsSource(Model):
    """Use the labels that the Nodes already have. Set it to `{}` to select this source type."""


class ObjectRef(Model):
    """Reference to an object in the worker namespace."""

    namespace: Annotated[str, Field(min_length=1, max_length=253)]
    """Must be the worker namespace. The admission policy and the controller enforce this."""
    name: Annotated[str, Field(min_length=1, max_length=253)]
    """Name of the object."""


class ConfigMapSource(Model):
    """Read the topology snapshot from a ConfigMap."""

    config_map_ref: ObjectRef
    """The ConfigMap that holds the snapshot."""
    key: Annotated[str, Field(min_length=1, max_length=253, pattern=patterns.NOT_BLANK)]
    """Key of the snapshot in the ConfigMap's `data`."""
    max_staleness: Duration
    """How long the last valid snapshot stays in use after reads start to fail."""


class WebhookSource(Model):
    """Poll the topology snapshot over HTTPS."""

    url: InventoryUrl
    """URL of the snapshot. It may have a query, but no user information or fragment."""
    poll_interval: Duration
    """Interval between polls."""
    timeout: Duration
    """Timeout of one whole reconcile. Must not exceed `pollInterval`."""
    max_staleness: Duration
    """How long the last valid snapshot stays in use after reads start to fail."""
    ca_bundle_config_map_ref: ObjectRef | None = None
    """ConfigMap whose `ca.crt` replaces the system CA bundle."""
    bearer_token_secret_ref: ObjectRef | None = None
    """Secret whose `token` is sent as a bearer token."""
    tls_client_certificate_secret_ref: ObjectRef | None = None
    """Secret with the client certificate in `tls.crt` and `tls.key`."""

    @rule(
        "duration(self.timeout) <= duration(self.pollInterval)", message="timeout must not be longer than pollInterval"
    )
    def _timeout_fits_poll_interval(self) -> bool:
        try:
            return parse_nanoseconds(self.timeout) <= parse_nanoseconds(self.poll_interval)
        except ValueError:  # the API server also rejects durations that overflow 64 bits
            return False

    @rule(
        "has(self.bearerTokenSecretRef) != has(self.tlsClientCertificateSecretRef)",
        message="exactly one of bearerTokenSecretRef and tlsClientCertificateSecretRef is required",
    )
    def _has_one_credential(self) -> bool:
        return (self.bearer_token_secret_ref is None) != (self.tls_client_certificate_secret_ref is None)


class TopologySourceSpec(Model):
    """The Nodes, the topology levels, and exactly one of `nodeLabels`, `configMap` and `webhook`."""

    node_selector: LabelSelector
    """Nodes that the source may describe. `{}` selects every Node."""
    levels: Annotated[tuple[Level, ...], Field(min_length=1, max_length=16), _DistinctItems()]
    """Label keys of the topology levels, coarsest first. `kubernetes.io/hostname` is appended automatically."""
    additional_write_prefix: WritePrefix = ""
    """An additional label prefix that snapshots may write, including its trailing slash."""
    detect_hardware: bool | None = None
    """Give the selected Nodes hardware labels from their resources and NVIDIA's labels, unless they have GPUStack's."""
    node_labels: NodeLabelsSource | None = None
    config_map: ConfigMapSource | None = None
    webhook: WebhookSource | None = None

    @rule(
        "(has(self.nodeLabels) ? 1 : 0) + (has(self.configMap) ? 1 : 0) + (has(self.webhook) ? 1 : 0) == 1",
        message="exactly one of nodeLabels, configMap and webhook is required",
    )
    def _has_one_source_type(self) -> bool:
        return [self.node_labels, self.config_map, self.webhook].count(None) == 2

    @rule(
        "!has(self.nodeLabels) || !has(self.additionalWritePrefix) || self.additionalWritePrefix == ''",
        message="nodeLabels writes nothing: no additionalWritePrefix can be given",
    )
    def _has_no_prefix_with_node_labels(self) -> bool:
        return self.node_labels is None or not self.additional_write_prefix


class TopologySourceStatus(Model):
    """Result of the last reconcile."""

    observed_generation: Generation = 0
    """Generation of the spec that this status describes."""
    source_kind: Literal["", "NodeLabels", "ConfigMap", "Webhook"] = ""
    """The source type that the spec selects."""
    last_successful_revision: Annotated[str, Field(max_length=REVISION_LIMIT)] = ""
    """Revision of the last snapshot that was applied completely. It is kept when reads fail."""
    snapshot_digest: Digest | None = None
    """Hash of the content of that snapshot, which tells two with the same revision apart."""
    applied_state: Digest | None = None
    """Hash of all that decides what the source does to its Nodes: generation, snapshot and readiness."""
    planned_state: Digest | None = None
    """The last `appliedState` for which all managed ClusterQueues were planned."""
    last_successful_refresh_time: Timestamp | None = None
    """Time of the last successful refresh, from which `maxStaleness` is measured."""
    selected_nodes: Count = 0
    """Number of Nodes that match the selector."""
    mutated_nodes: Count = 0
    """Number of NodeFeatures that the last reconcile created, changed or deleted."""
    conflicted_nodes: Count = 0
    """Number of Nodes that another label-writing source also describes."""
    blocked_drop_digest: Digest | None = None
    """Digest of the Nodes that the newest revision would drop, while that waits for a consent."""
    conditions: Conditions = ()
    """Current conditions of the object."""


class TopologySource(Model):
    """Defines which Node labels form a topology and where their values come from."""

    api_version: Literal["worker.gpustack.ai/v1alpha1", "worker.gpustack.ai/v1"]
    kind: Literal["TopologySource"]
    metadata: ObjectMeta
    spec: TopologySourceSpec
    status: TopologySourceStatus = TopologySourceStatus.build_default()

    custom_kind: ClassVar[CustomKind] = CustomKind(
        kind="TopologySource",
        plural="topologysources",
        group=WORKER_GROUP,
        short_names=("toposrc",),
        columns=(
            Column("Kind", ".status.sourceKind"),
            Column("Revision", ".status.lastSuccessfulRevision"),
        ),
        namespaced=False,
        categories=("gpustack", CATEGORY),
        versions=("v1alpha1", "v1"),
    )
