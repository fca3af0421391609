"""The proposed values keep the replacement from breaking what runs, and generators are named."""

from pathlib import Path
from typing import Any

import pytest

from gitops_ctl.clusters.operations.kube_proxy.conflicts import CONFLICTS
from gitops_ctl.clusters.operations.kube_proxy.values.locate import DesiredValues
from gitops_ctl.clusters.operations.kube_proxy.values.notes import list_repository_notes
from gitops_ctl.documents.edit.editor import read_documents
from tests.support.clusters.operations.values import after, planned, refused

ISTIO = "kind: HelmRelease\nspec: {chart: {spec: {chart: istiod}}}"
MASQUERADE = "bpf:\n  masquerade: true"
NETKIT = f"{MASQUERADE}\n  datapathMode: netkit"
AUTO = f"{MASQUERADE}\n  datapathMode: auto"
GVISOR = "apiVersion: node.k8s.io/v1\nkind: RuntimeClass\nhandler: runsc"
DSR = "loadBalancer:\n  mode: dsr"


def build_repository(values: str = "", other: str = "") -> dict[str, bytes]:
    return {"values.yaml": f"kubeProxyReplacement: false\n{values}\n".encode(), "other.yaml": other.encode()}


def edit_values(repository: dict[str, bytes], **desired: Any) -> Any:
    plan = planned(repository, DesiredValues("replaced", **desired))
    return read_documents(after(repository, plan)["values.yaml"])[0]


@pytest.mark.ci
@pytest.mark.parametrize(
    ("other", "name"),
    [
        (ISTIO, "istio"),
        ("{{- if .Values.mesh }}\nchart: istiod\n{{- end }}", "istio"),
        ("apiVersion: security.istio.io/v1\nkind: PeerAuthentication", "istio"),
        ("dependencies:\n  - name: tailscale-operator", "tailscale"),
        ("spec: {url: 'oci://example.net/charts/tailscale-operator'}", "tailscale"),
        ("resources:\n  - https://example.net/v1.6.0/kubevirt-operator.yaml", "kubevirt"),
    ],
)
def test_a_workload_in_git_gets_its_value_and_a_reason(other: str, name: str) -> None:
    repository = build_repository(other=other)
    assert edit_values(repository)["socketLB"] == {"hostNamespaceOnly": True}
    assert any(note.startswith(name) and "other.yaml" in note for note in planned(repository).warnings)
    assert "socketLB" not in edit_values(repository, ignored_features=(name,))


@pytest.mark.parametrize("other", ["# chart: istiod", "image: tailscale/tailscale:v1", "name: kubevirt"])
def test_a_mere_mention_changes_nothing(other: str) -> None:
    assert "socketLB" not in edit_values(build_repository(other=other), ignored_features=("podSockets",))


@pytest.mark.parametrize(
    ("values", "key", "expected"),
    [
        ("", "socketLB", {"hostNamespaceOnly": True}),
        ("socketLB:\n  enabled: false", "socketLB", {"enabled": False, "hostNamespaceOnly": True}),
        ("socketLB:\n  enabled: true", "socketLB", {"enabled": True}),
        ("socketLB:\n  hostNamespaceOnly: false", "socketLB", {"hostNamespaceOnly": False}),
        ("extraConfig:\n  bpf-lb-sock-hostns-only: 'false'", "socketLB", None),
        ("", "bpf", None),
        (MASQUERADE, "bpf", {"masquerade": True, "hostLegacyRouting": True}),
        (f"{MASQUERADE}\n  hostLegacyRouting: false", "bpf", {"masquerade": True, "hostLegacyRouting": False}),
        (NETKIT, "bpf", {"masquerade": True, "datapathMode": "netkit"}),
        ("bpf:\n  datapathMode: auto", "bpf", {"datapathMode": "auto"}),
        ("bpf:\n  datapathMode: auto\nenableIPv4Masquerade: false", "bpf", {"datapathMode": "veth"}),
        (f"{MASQUERADE}\nenableIPv4BIGTCP: true", "bpf", {"masquerade": True}),
        (
            f"{AUTO}\n  hostLegacyRouting: false",
            "bpf",
            {"masquerade": True, "datapathMode": "veth", "hostLegacyRouting": False},
        ),
        (
            f"{AUTO}\n  hostLegacyRouting: true",
            "bpf",
            {"masquerade": True, "datapathMode": "auto", "hostLegacyRouting": True},
        ),
    ],
)
def test_an_unlisted_program_keeps_its_packet_path_unless_the_user_has_chosen(
    values: str, key: str, expected: Any
) -> None:
    assert edit_values(build_repository(values, GVISOR), chart_version="1.18.2").get(key) == expected


@pytest.mark.parametrize(("live", "is_proposed"), [(("podSockets",), True), ((), False)])
def test_a_choice_that_only_the_cluster_shows_is_kept(live: tuple[str, ...], is_proposed: bool) -> None:
    assert ("socketLB" in edit_values(build_repository(), live_signs={}, live_conflicts=live)) is is_proposed


def test_the_datapath_auto_is_named_and_pinned_only_where_the_replacement_is_new() -> None:
    replaced = {"values.yaml": f"kubeProxyReplacement: true\n{AUTO}\n".encode()}

    assert any(note.startswith("autoDatapath:") for note in planned(build_repository(AUTO)).warnings)
    assert planned(build_repository("bpf:\n  datapathMode: auto")).findings[0].startswith("bpf.datapathMode: auto")
    assert edit_values(replaced, live_signs={})["bpf"] == {"masquerade": True, "datapathMode": "auto"}
    # Legacy host routing, which KubeSpan needs, would take netkit from the running Pods.
    with_kubespan = DesiredValues("replaced", live_signs=dict.fromkeys(("kubeSpan", "kubeSpanRouting"), "seen"))
    assert refused(replaced, with_kubespan).message.startswith("kubeSpanRouting:")


def test_a_precaution_that_a_reviewer_removed_is_not_proposed_again() -> None:
    repository = build_repository()
    merged = after(repository, planned(repository))
    assert planned(merged, DesiredValues("replaced", live_signs={}, live_conflicts=("podSockets",))).edits == ()


@pytest.mark.parametrize(
    ("version", "expected"),
    [
        *((version, "upgrade") for version in ("1.17.9", "1.17.x", "1.18.1")),
        *((version, "unknown") for version in ("1.18.x", "1.x", "'>=1.16.0'", "'${CILIUM_VERSION}'", "''")),
        ("1.18.2", None),
        ("1.19.x", None),
    ],
)
def test_only_a_release_before_1_18_2_is_told_to_upgrade_for_the_host_dns(version: str, expected: str | None) -> None:
    release = f"""\
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {{name: cilium}}
spec:
  chart: {{spec: {{chart: cilium, version: {version}}}}}
  values:
    bpf: {{masquerade: true, datapathMode: netkit}}
"""
    notes = list_repository_notes({"cilium.yaml": release.encode()}, target="replaced", cluster={})
    found = ["upgrade" if "upgrade" in note else "unknown" for note in notes if "hostRouting:" in note]
    assert found == ([expected] if expected else [])


@pytest.mark.parametrize("written", ["1.18.x", "${CILIUM_VERSION}"])
def test_the_running_version_decides_if_git_names_no_release(written: str) -> None:
    release = f"kind: HelmRelease\nmetadata:\n  name: cilium\nspec:\n  chart:\n    spec:\n      chart: cilium\n      version: {written}\n"
    values = "  values:\n    bpf:\n      masquerade: true\n      datapathMode: netkit\n"
    repository = {"cilium.yaml": (release + values).encode()}
    signs = {"hostRouting": "seen"}
    assert planned(repository, DesiredValues("replaced", chart_version="1.18.4", live_signs=signs)).edits
    error = refused(repository, DesiredValues("replaced", chart_version="1.18.1", live_signs=signs))
    assert error.reason == "ReplacementBreaksFeature"


@pytest.mark.parametrize(
    "other", ["machine:\n  network:\n    kubespan:\n      enabled: true", "kind: KubeSpanConfig\nenabled: true"]
)
def test_kubespan_needs_the_hosts_routing_in_every_release(other: str) -> None:
    chosen = build_repository(f"{MASQUERADE}\n  hostLegacyRouting: false", other)
    assert edit_values(chosen, chart_version="1.19.0")["bpf"]["hostLegacyRouting"] is True
    error = refused(build_repository(NETKIT, other), DesiredValues("replaced", chart_version="1.19.0"))
    assert error.message.startswith("kubeSpanRouting:")


@pytest.mark.parametrize("other", ["kind: NetworkDefaultActionConfig\ningress: block", "kind: NetworkRuleConfig"])
def test_a_firewall_stops_the_edit_until_the_user_accepts_it(other: str) -> None:
    repository = build_repository(other=other)
    assert refused(repository).message.startswith("firewall:")
    assert edit_values(repository, ignored_features=("firewall",))["kubeProxyReplacement"] is True
    assert edit_values(repository, live_signs={})["kubeProxyReplacement"] is True, "it is another cluster's file"

    without_values = list_repository_notes({"talos.yaml": other.encode()}, target="replaced", cluster={})
    assert without_values[0].startswith("firewall:")


@pytest.mark.parametrize("other", ["kind: NetworkDefaultActionConfig\ningress: accept", "# kind: NetworkRuleConfig"])
def test_a_firewall_that_closes_nothing_stops_nothing(other: str) -> None:
    assert edit_values(build_repository(other=other))["kubeProxyReplacement"] is True


@pytest.mark.parametrize("values", ["", "socketLB:\n  enabled: true", "socketLB:\n  hostNamespaceOnly: false"])
def test_a_workload_that_only_the_cluster_has_counts(values: str) -> None:
    assert edit_values(build_repository(values), live_signs={"istio": "seen"})["socketLB"]["hostNamespaceOnly"] is True


@pytest.mark.parametrize(
    ("values", "key", "expected"),
    [
        (MASQUERADE, "bpf", {"masquerade": True, "hostLegacyRouting": True}),
        ("kubeProxyReplacementHealthzBindAddr: 0.0.0.0:10256", "kubeProxyReplacementHealthzBindAddr", ""),
        ("kubeProxyReplacementHealthzBindAddr: ':10257'", "kubeProxyReplacementHealthzBindAddr", ":10257"),
        ("operator:\n  hostNetwork: false", "operator", {"hostNetwork": True}),
        ("k8sServiceHost: kubernetes.default.svc\nk8sServicePort: 443", "k8sServicePort", 7445),
        ("extraConfig:\n  bpf-lb-sock-hostns-only: 'false'", "extraConfig", {"bpf-lb-sock-hostns-only": "true"}),
        (f"{DSR}\nroutingMode: native", "kubeProxyReplacement", True),
        (f"{DSR}\n  dsrDispatch: geneve\ntunnelProtocol: geneve", "kubeProxyReplacement", True),
    ],
)
def test_the_values_decide_what_else_is_set(values: str, key: str, expected: Any) -> None:
    assert edit_values(build_repository(values, ISTIO))[key] == expected


@pytest.mark.parametrize("values", ["socketLB:", "socketLB: {}"])
def test_a_place_that_cannot_be_edited_gets_one_error_with_its_line(values: str) -> None:
    error = refused(build_repository(values, ISTIO))
    assert "values.yaml, line 2" in error.message
    assert "socketLB.hostNamespaceOnly: true" in error.manual_steps


def test_host_routing_stays_if_the_machines_do_not_forward_dns() -> None:
    repository = build_repository(MASQUERADE, "forwardKubeDNSToHost: false")
    assert edit_values(repository, ignored_features=("hostStack",))["bpf"] == {"masquerade": True}
    assert edit_values(build_repository(MASQUERADE), live_signs={})["bpf"] == {"masquerade": True}


@pytest.mark.parametrize(
    "values",
    [DSR, f"{DSR}\ntunnelProtocol: geneve", f"{DSR}\n  dsrDispatch: geneve", f"{MASQUERADE}\n  datapathMode: netkit"],
)
def test_a_conflict_that_needs_a_decision_is_refused(values: str) -> None:
    old_release = DesiredValues("replaced", chart_version="1.17.9")
    assert refused(build_repository(values), old_release).reason == "ReplacementBreaksFeature"


def test_values_that_already_have_the_replacement_only_get_a_note() -> None:
    repository = build_repository()
    migrated = {**after(repository, planned(repository)), "other.yaml": ISTIO.encode()}
    assert planned(migrated).edits == ()
    assert "hostNamespaceOnly" in planned(migrated).findings[0]


@pytest.mark.parametrize(
    ("file", "text", "name"),
    [
        ("talos/talconfig.yaml", "clusterName: north", "talhelper"),
        ("talos/topf.yaml", "clusterName: north", "TOPF"),
        ("templates/controlplane.yaml", '{{- include "talos.config" . }}', "Talm"),
        ("north.yaml", "kind: Cluster\n---\nkind: ControlPlane\n", "Omni"),
        ("north.yaml", "kind: TalosControlPlane\n", "Cluster API"),
        ("main.tofu", 'data "talos_machine_configuration" "this" {}', "Terraform"),
        ("index.ts", "new talos.machine.ConfigurationApply()", "Pulumi"),
        ("Makefile", "all:\n\ttalosctl gen config north https://192.0.2.1", "talosctl"),
        ("controlplane.yaml.j2", "machine:\n  type: controlplane\n", "talosctl"),
    ],
)
def test_a_generator_is_named_with_or_without_cilium_values(file: str, text: str, name: str) -> None:
    _precaution, note = list_repository_notes({file: text.encode()}, target="replaced", cluster={})
    assert note.startswith(name)
    assert file in note
    assert "cluster.proxy.disabled: true" in note
    assert note in planned({**build_repository(), file: text.encode()}).warnings


@pytest.mark.parametrize(
    ("patch", "is_named"),
    [
        ("cluster:\n  proxy:\n    disabled: true", True),
        ("apiVersion: v1alpha1\nkind: KubeProxyConfig\nenabled: false", True),
        ("- op: add\n  path: /cluster/proxy/disabled\n  value: true", True),
        ("cluster:\n  proxy:\n    # disabled: true\n  coreDNS:\n    disabled: true", False),
    ],
)
def test_the_way_back_names_the_line_that_disables_kube_proxy(patch: str, is_named: bool) -> None:
    repository = {"talos/talconfig.yaml": b"clusterName: north", "talos/patch.yaml": patch.encode()}
    [note] = list_repository_notes(repository, target="enabled", cluster={})
    assert ("talos/patch.yaml:3" in note) is is_named


def test_the_setting_of_one_cluster_says_nothing_about_another() -> None:
    repository = {"north/talconfig.yaml": b"proxy:\n  disabled: true", "south/talconfig.yaml": b"clusterName: south"}
    _precaution, north, south = list_repository_notes(repository, target="replaced", cluster={})
    assert "north/talconfig.yaml:2" in north
    assert "north" not in south
    assert "cluster.proxy.disabled: true" in south


def test_the_manual_has_each_conflict_with_its_source() -> None:
    lines = (Path(__file__).parents[6] / "docs/reference/kube-proxy-conflicts.md").read_text().splitlines()
    for conflict in CONFLICTS:
        assert any(line.startswith(f"| `{conflict.name}`") and conflict.source in line for line in lines)
