"""`check` names the Talos documents and patches that would have no effect."""

import subprocess
import sys

import pytest
import yaml

from gitops_ctl.app.domains import cluster_operations
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.documents.loader import load
from gitops_ctl.documents.rules.document_rules import check_rules
from gitops_ctl.documents.rules.set_rules import validate_set

SWAP = "machine: {sysctls: {vm.swappiness: '10'}}"
WITHOUT_EFFECT = (ErrorCode.WITHOUT_EFFECT, "warning")


def build(kind, name, /, **spec):
    return {"apiVersion": "ichor.maesh.dev/v1alpha1", "kind": kind, "metadata": {"name": name}, "spec": spec}


def build_cluster(text=SWAP):
    return build("TalosCluster", "north", machineConfig={"patches": [{"name": "inline", "patch": text}]})


def build_patch(name="swap", text=SWAP, cluster="north", **spec):
    return build("TalosConfigPatch", name, patch=text, targets={"clusterRef": {"name": cluster}}, **spec)


def check(*trees):
    cluster_operations.register()
    documents = load(yaml.safe_dump_all(trees).encode(), file="talos.yaml").documents
    problems = [*(problem for document in documents for problem in check_rules(document)), *validate_set(documents)]
    return [(problem.code, problem.severity) for problem in problems]


@pytest.mark.parametrize(
    ("patch", "expected"),
    [
        (build_patch(), [WITHOUT_EFFECT]),
        (build_patch(rollOut=True), []),
        (build_patch(text="[{op: remove, path: /debug}]", rollOut=False), []),
        (build_patch(text="[{op: remove, path: /debug}]", rollOut=True), [(ErrorCode.MACHINE_PATCH_REFUSED, "error")]),
        (build_patch(cluster="south", rollOut=True), [(ErrorCode.REFERENCE, "error")]),
        (build_patch("inline", rollOut=True), [(ErrorCode.RULE, "error")]),
        (build_patch("with.dot", rollOut=True), [(ErrorCode.RULE, "error")]),
    ],
)
def test_a_config_patch_says_who_applies_it_and_must_fit_its_cluster(patch, expected):
    assert check(build_cluster(), patch) == expected


@pytest.mark.parametrize(
    "text",
    [
        "cluster: {proxy: {mode: nftables, extraArgs: {v: '2'}}}",
        "cluster: {coreDNS: {disabled: true}}",
        "cluster: {inlineManifests: [{name: cilium, $patch: delete}]}",
        "cluster: {network: {cni: {name: none}}}",
        "machine: {install: {extraKernelArgs: [quiet]}}",
        "{apiVersion: v1alpha1, kind: KubeFlannelCNIConfig, backendMTU: 1400}",
    ],
)
def test_a_patch_of_what_talos_does_not_update_gets_one_warning(text):
    assert check(build_cluster(text)) == [WITHOUT_EFFECT]
    assert check(build_cluster(), build_patch(text=text, rollOut=True)) == [WITHOUT_EFFECT]


def test_an_operation_in_git_gets_a_warning():
    operation = build("TalosOperation", "switch", clusterRef={"name": "north"}, kind="cni", target="replaced")
    assert check(operation) == [WITHOUT_EFFECT]


@pytest.mark.slow
def test_the_command_finds_the_cluster_of_a_patch_in_another_file(tmp_path):
    cluster = build("TalosCluster", "north", talosconfigSecretRef={"name": "talos"})
    (tmp_path / "cluster.yaml").write_text(yaml.safe_dump(cluster))
    for name, code in (("north", 0), ("south", 1)):
        (tmp_path / "patch.yaml").write_text(yaml.safe_dump(build_patch(cluster=name, rollOut=True)))
        command = [sys.executable, "-m", "gitops_ctl", "check", "--no-cache"]
        done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
        assert (done.returncode, ErrorCode.REFERENCE.label in done.stdout) == (code, bool(code))


@pytest.mark.parametrize(("name", "expected"), [("w1.north", []), ("w1", [(ErrorCode.REFERENCE, "error")])])
def test_a_patch_may_name_only_the_machines_of_its_cluster(name, expected):
    machine = build("TalosMachine", "w1.north", clusterRef={"name": "north"}, address="192.0.2.9", role="worker")
    inline = build_cluster()
    inline["spec"]["machineConfig"]["patches"][0]["machines"] = [name]
    assert check(inline, machine) == expected

    separate = build_patch(rollOut=True)
    separate["spec"]["targets"]["machines"] = [name]
    assert check(build_cluster(), separate, machine) == expected


@pytest.mark.parametrize(
    ("rollout", "expected"), [({"rerun": 1}, [(ErrorCode.SCHEMA, "error")]), ({"patches": []}, [])]
)
def test_a_rollout_without_patches_must_say_so(rollout, expected):
    assert check(build("TalosCluster", "north", machineConfig=rollout)) == expected


@pytest.mark.parametrize(
    "text",
    [
        "machine: {nodeTaints: {gpu: 'true:NoSchedule'}}",
        "machine: {nodeLabels: {node-role.kubernetes.io/worker: ''}}",
        "{apiVersion: v1alpha1, kind: KubeNodeConfig, taints: {gpu: 'true:NoSchedule'}}",
    ],
)
def test_a_taint_or_role_label_gets_a_warning_only_if_a_worker_gets_it(text):
    machines = [
        build("TalosMachine", name, clusterRef={"name": "north"}, role=role)
        for name, role in (("cp-1", "controlplane"), ("w-1", "worker"))
    ]

    def check_selection(**selection):
        cluster = build("TalosCluster", "north", machineConfig={"patches": [{"name": "a", "patch": text, **selection}]})
        return check(cluster, *machines)

    assert check_selection() == check_selection(roles=["worker"]) == [WITHOUT_EFFECT]
    assert check_selection(machines=["cp-1", "w-1"]) == [WITHOUT_EFFECT]
    assert check(build_cluster(), build_patch(text=text, rollOut=True)) == [WITHOUT_EFFECT]
    assert check_selection(roles=["controlplane"]) == check_selection(machines=["cp-1"]) == []


def test_an_ordinary_label_and_the_deletion_of_a_taint_get_no_warning():
    assert check(build_cluster("machine: {nodeLabels: {rack: a}, nodeTaints: {gpu: {$patch: delete}}}")) == []


def test_a_patch_that_creates_a_file_twice_is_an_error():
    text = "machine: {files: [{path: /var/a, op: create, content: a}, {path: /var/a, op: create, content: b}]}"
    assert check(build_cluster(text)) == [(ErrorCode.MACHINE_PATCH_REFUSED, "error")]
