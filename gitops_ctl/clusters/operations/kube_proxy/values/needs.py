"""Decide which further Helm values the kube-proxy replacement needs, from the repository and the live cluster."""

import re
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, field
from typing import Final

from gitops_ctl.clusters.operations.kube_proxy.api_address import is_loopback, is_service_name
from gitops_ctl.clusters.operations.kube_proxy.conflicts import (
    CONFLICTS,
    FIREWALL,
    HOST_DNS,
    KUBESPAN,
    FoundConflict,
    Signs,
    find_conflicts,
    find_effective_name,
    find_precautions,
    is_in_group,
    list_possible_in_values,
)
from gitops_ctl.clusters.operations.kube_proxy.values.edits import HOST, PORT, DesiredValues, LayerStack
from gitops_ctl.clusters.operations.kube_proxy.values.files import RepositoryFiles, YamlDocument
from gitops_ctl.clusters.operations.plan.versions import Triple, parse_version
from gitops_ctl.core.json_value import JsonScalar, JsonValue
from gitops_ctl.documents.edit.editor import is_equivalent
from gitops_ctl.documents.edit.values import to_token

_ARTIFACT_KEYS: Final = frozenset({"chart", "chartName", "url", "repoURL", "image", "resources"})
_CHART_REFERENCES: Final = frozenset({"dependencies", "helmCharts", "chartRef"})
_CHART: Final = re.compile(r"\bchart *[:=] *[\"']?([\w./:@-]+)")
_FORWARDS_DNS: Final = re.compile(r"forwardKubeDNSToHost\"?\s*(?:[:=]|value:) *(true|false)")
_FIREWALL_RULE: Final = re.compile(r"""kind"?\s*[:=] *["']?NetworkRuleConfig|ingress"?\s*[:=] *["']?block""")
_KUBESPAN_ON: Final = re.compile(
    r"""(?:kubespan"?\s*[:=]|kind"?\s*[:=] *["']?KubeSpanConfig)[\s{"',]*enabled"?\s*[:=] *true"""
)
_ONE_RELEASE: Final = re.compile(r"v?\d+\.\d+\.\d+")
_DEFAULT_SERVICE_ADDRESS: Final = "10.96.0.1"
_DATAPATH: Final = "bpf.datapathMode"
_OPERATOR_NETWORK: Final = "operator.hostNetwork"


@dataclass(slots=True)
class ReplacementNeeds:
    """The further `values` to set, `notes` that say why, and the conflicts that no edit resolves."""

    values: dict[str, JsonScalar] = field(default_factory=dict)
    notes: list[str] = field(default_factory=list)
    blocking: list[FoundConflict] = field(default_factory=list)


def find_needs(
    repository: RepositoryFiles, layers: LayerStack, desired: DesiredValues, *, version: str = ""
) -> ReplacementNeeds:
    """Return what the values in `layers` need besides the mode and the address, so that nothing breaks.

    `version` is the chart's version as Git has it.
    """
    needs = ReplacementNeeds()
    if desired.target != "replaced":
        return needs

    # Offline, values that have the replacement usually belong to a cluster that has migrated. They only get notes.
    is_migrated = desired.live_signs is None and is_equivalent(layers.lookup(layers.mode_key), True)
    for found in _find_conflicts(repository, layers, desired, version=version):
        fix = found.conflict.fix
        is_certain = not _depends_on_unknown_version(found, version, desired)
        text = found.describe() if is_certain else found.describe_if_old()
        if is_migrated:
            needs.notes.append(f"if kube-proxy still runs, check {text}")
        elif fix is None and not is_certain:
            needs.notes.append(text)
        elif fix is None:
            needs.blocking.append(found)
        else:
            name, value = fix
            effective = find_effective_name(name, layers.lookup)
            # The entries of extraConfig go into a ConfigMap, which takes only strings.
            needs.values[effective] = value if effective == name else to_token(value)
            needs.notes.append(text)

    if layers.lookup(_DATAPATH) == "auto" and _DATAPATH not in needs.values and not is_migrated:
        needs.notes.append(
            f"{_DATAPATH}: auto is kept; with the replacement and BPF host routing, it can change the datapath under "
            "running Pods, and the agents then do not start"
        )
    _check_address(needs, layers, desired)
    return needs


def _find_conflicts(
    repository: RepositoryFiles, layers: LayerStack, desired: DesiredValues, *, version: str
) -> tuple[FoundConflict, ...]:
    """Return the conflicts that apply, followed by the precautions that the user has not decided on."""
    release = _parse_release(version) or _parse_release(desired.chart_version or "") or parse_version(version)
    in_values = set(list_possible_in_values(layers.lookup, version=release))
    possible = in_values.union(desired.live_conflicts)
    evidence = _collect_evidence(repository, desired, possible)
    found = find_conflicts(possible, evidence, ignored=desired.ignored_features)
    if is_equivalent(layers.lookup(layers.mode_key), True):
        return found  # whoever turned the replacement on has chosen its values

    # The cluster shows a choice in a layer that cannot be read here, such as a Secret.
    only_git_counts = desired.live_signs is None or desired.is_tried_by_hand
    undecided = in_values if only_git_counts else in_values.intersection(desired.live_conflicts)
    return (*found, *find_precautions(undecided, ignored=desired.ignored_features, found=found))


def _parse_release(version: str) -> Triple | None:
    """Parse a version that names one release, unlike `1.18.x` or a variable."""
    return parse_version(version) if _ONE_RELEASE.match(version.strip()) else None


def _depends_on_unknown_version(found: FoundConflict, version: str, desired: DesiredValues) -> bool:
    """Return True if only old releases have the conflict, and the repository does not show that Cilium is one.

    A running migration knows the cluster, and goes by that.
    """
    fixed_in = found.conflict.fixed_in
    if fixed_in is None or desired.live_signs is not None or desired.chart_version or _parse_release(version):
        return False
    lowest = parse_version(version)
    return lowest is None or lowest[1] == 0 or lowest[:2] >= fixed_in[:2]


def _collect_evidence(repository: RepositoryFiles, desired: DesiredValues, possible: Collection[str]) -> dict[str, str]:
    """Return where the sign of each conflict was seen, in the cluster or in the repository."""
    evidence = dict(desired.live_signs or {})
    for conflict in CONFLICTS:
        if conflict.name not in possible or conflict.signs is None or not conflict.signs.artifact:
            continue
        if file := _find_file(repository, conflict.name, conflict.signs):
            evidence.setdefault(conflict.name, f"found in {file}")

    # The machines themselves know better than files that may belong to another cluster.
    if desired.live_signs is None:
        guesses = {
            HOST_DNS: _find_dns_forwarding(repository),
            KUBESPAN: _find_setting(repository, ("kubespan", "KubeSpanConfig"), _KUBESPAN_ON),
            (FIREWALL,): _find_setting(repository, ("NetworkRuleConfig", "NetworkDefaultActionConfig"), _FIREWALL_RULE),
        }
        evidence |= {name: sign for names, sign in guesses.items() for name in names if sign}
    return evidence


def _find_setting(repository: RepositoryFiles, words: tuple[str, ...], pattern: re.Pattern[str]) -> str:
    """Name the first file with one of the `words` that matches `pattern`; empty if there is none."""
    files = (file for word in words for file in repository.list_sources(word))
    return next((f"found in {file}" for file in files if pattern.search(repository.read_uncommented(file))), "")


def _find_file(repository: RepositoryFiles, word: str, signs: Signs) -> str:
    """Return the first file with `word` that shows one of the `signs`; empty if there is none."""
    for document in repository.containing(word):
        if _shows(document, signs):
            return document.file

    # Templates and Terraform cannot be parsed, but they name a chart in the same way.
    for file in repository.list_sources(word):
        if any(re.search(signs.artifact, chart) for chart in _CHART.findall(repository.read_uncommented(file))):
            return file
    return ""


def _shows(document: YamlDocument, signs: Signs) -> bool:
    if is_in_group(document.group, signs):
        return True
    return any(re.search(signs.artifact, name) for name in _list_artifacts(document.obj))


def _list_artifacts(value: JsonValue, key: str = "", parent: str = "") -> Iterator[str]:
    """Yield the charts, images and manifests that a document names."""
    if isinstance(value, Mapping):
        for name, child in value.items():
            yield from _list_artifacts(child, name, key)
    elif isinstance(value, (list, tuple)):
        for item in value:
            yield from _list_artifacts(item, key, parent)
    elif isinstance(value, str) and (key in _ARTIFACT_KEYS or (key == "name" and parent in _CHART_REFERENCES)):
        yield value


def _find_dns_forwarding(repository: RepositoryFiles) -> str:
    """Say why the machines probably forward the cluster's DNS to the host; empty if the repository turns that off."""
    is_turned_off = False
    for file in repository.list_sources("forwardKubeDNSToHost"):
        values = _FORWARDS_DNS.findall(repository.read_uncommented(file))
        if "true" in values:
            return f"{file} has forwardKubeDNSToHost"
        is_turned_off = is_turned_off or bool(values)
    return "" if is_turned_off else "forwardKubeDNSToHost is Talos's default since 1.8"


def _check_address(needs: ReplacementNeeds, layers: LayerStack, desired: DesiredValues) -> None:
    """Add to `needs` what the values already show about the address of the API server."""
    host = str(layers.lookup(HOST) or desired.live_host or "")
    port = str(layers.lookup(PORT))
    if is_service_name(host) or host == _DEFAULT_SERVICE_ADDRESS:
        needs.values |= {HOST: "localhost", PORT: desired.kube_prism_port}
        needs.notes.append(f"{HOST} {host} is a Service, which nothing serves before Cilium has started; use KubePrism")
    elif host == "auto":
        needs.notes.append(f"{HOST}: auto needs a ConfigMap cluster-info, and a tool that lets Helm look it up")
    elif is_loopback(host) and port.isdecimal() and int(port) != desired.kube_prism_port:
        needs.notes.append(f"{PORT} is {port}, but KubePrism is expected on {desired.kube_prism_port}; they must match")

    uses_prism = is_loopback(host) or HOST in needs.values or (desired.sets_host and not layers.has_host)
    if uses_prism and is_equivalent(layers.lookup(_OPERATOR_NETWORK), False):
        needs.values[_OPERATOR_NETWORK] = True
        needs.notes.append(f"the operator reaches KubePrism only in the host network; set {_OPERATOR_NETWORK}: true")
