"""Parse `spec.cni.helm` of a TalosCluster, and find the settings in it that forbid running Cilium's Helm Job."""

import re
from collections.abc import Iterator, Mapping
from dataclasses import asdict, dataclass
from typing import Final

from gitops_ctl.api.names import CILIUM_DEFAULT_RELEASE, CILIUM_DEFAULT_REPOSITORY
from gitops_ctl.clusters.operations.kube_proxy.cilium_features import find_in_values
from gitops_ctl.clusters.operations.kube_proxy.conflicts import list_possible_in_values
from gitops_ctl.clusters.operations.kube_proxy.image_version import read_deployed_version
from gitops_ctl.clusters.operations.plan.versions import parse_version
from gitops_ctl.core.canonical import canonical_json, digest
from gitops_ctl.core.json_value import JsonObject, JsonValue, get_object, get_str

MAX_VALUES_BYTES: Final = 128 * 1024
"""The values are stored in an annotation of the Job's Pod, and all annotations together are limited to 256 KiB."""

_OLDEST_CHART: Final = (1, 14, 0)
"""Older charts do not accept true and false as the mode."""

_MODE_SETTING: Final = re.compile(r"kube[-_]?proxy[-_]?replacement(?![-_]?healthz)", re.IGNORECASE)
"""Matches the Helm value, and the agent's option in `extraConfig`, `extraArgs` and `extraEnv`."""

_NO_AGENT: Final = "removes the agents and cilium-config, and with them the mode"

Location = tuple[str | int, ...]


@dataclass(frozen=True, slots=True)
class HelmSpec:
    """`spec.cni.helm` with its defaults, so that a document in Git equals the object that the API server stores."""

    image: str
    service_account: str
    repository: str
    version: str
    chart_digest: str
    release: str
    values: JsonObject

    @property
    def agent_version(self) -> str:
        return read_deployed_version(lambda name: _get_value(self.values, name), self.version)

    @property
    def hash(self) -> str:
        return digest(asdict(self))

    @property
    def dependent_features(self) -> tuple[str, ...]:
        """The features that the values turn on and that need the kube-proxy replacement."""
        return find_in_values(lambda name: _get_value(self.values, name), version=parse_version(self.version))

    @property
    def possible_conflicts(self) -> tuple[str, ...]:
        """What the values let the kube-proxy replacement break, if the cluster has it."""
        return list_possible_in_values(lambda name: _get_value(self.values, name), version=parse_version(self.version))


def parse_helm_spec(cluster: JsonObject) -> HelmSpec | None:
    """Parse `spec.cni.helm` of a TalosCluster. Return None if it is absent or `handover` is not `helmJob`."""
    helm = get_object(cluster, "spec", "cni", "helm")
    if not helm or get_str(cluster, "spec", "cni", "handover") != "helmJob":
        return None
    return HelmSpec(
        image=get_str(helm, "image"),
        service_account=get_str(helm, "serviceAccountName"),
        repository=get_str(helm, "repository", default=CILIUM_DEFAULT_REPOSITORY).rstrip("/"),
        version=get_str(helm, "version"),
        chart_digest=get_str(helm, "digest"),
        release=get_str(helm, "releaseName", default=CILIUM_DEFAULT_RELEASE),
        values=get_object(helm, "values"),
    )


def find_refusals(spec: HelmSpec) -> Iterator[tuple[Location, str]]:
    """Yield the location below `spec.cni.helm` and the cause of each setting that forbids running the Helm Job."""
    version = parse_version(spec.version)
    if version is not None and version < _OLDEST_CHART:
        yield ("version",), "is older than 1.14, the first chart that takes true or false as the mode"
    if len(canonical_json(spec.values)) > MAX_VALUES_BYTES:
        yield ("values",), f"is larger than {MAX_VALUES_BYTES // 1024} KiB as JSON"
    for location in _find_mode_settings(spec.values, ("values",)):
        yield location, "sets the kube-proxy mode, which only a migration may change (spec.cni.kubeProxy)"
    if not spec.values.get("agent", True):
        yield ("values", "agent"), _NO_AGENT
    if _get_value(spec.values, "preflight.enabled"):
        yield ("values", "preflight", "enabled"), _NO_AGENT
    for name, required, cause in (
        ("rollOutCiliumPods", True, "must be true, so that the agents restart when their configuration changes"),
        ("name", "cilium", "must be cilium, the DaemonSet that is observed"),
        ("namespaceOverride", "kube-system", "must be kube-system, where the Job installs Cilium"),
    ):
        if spec.values.get(name) not in (None, "", required):
            yield ("values", name), cause


def describe_refusal(location: Location, cause: str) -> str:
    """Return the message for a forbidden setting: its dotted path in `spec.cni.helm`, and the cause."""
    return f"spec.cni.helm.{'.'.join(map(str, location))} {cause}"


def _find_mode_settings(value: JsonValue, location: Location) -> Iterator[Location]:
    if isinstance(value, Mapping):
        for key, child in value.items():
            if _MODE_SETTING.search(key):
                yield (*location, key)
            else:
                yield from _find_mode_settings(child, (*location, key))
    elif isinstance(value, (list, tuple)):
        for index, child in enumerate(value):
            yield from _find_mode_settings(child, (*location, index))
    elif isinstance(value, str) and _MODE_SETTING.search(value):
        yield location


def _get_value(values: JsonObject, name: str) -> JsonValue:
    *parents, key = name.split(".")
    return get_object(values, *parents).get(key)
