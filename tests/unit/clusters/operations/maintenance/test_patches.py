"""Patches are merged as Talos merges them, and are refused where a rollout must not go.

`tests/peers/clusters/talos/test_talos_patches.py` compares the merges with talosctl.
"""

import pytest
import yaml

from gitops_ctl.clusters.operations.maintenance.config_tree import PatchRefused
from gitops_ctl.clusters.operations.maintenance.patches import parse_patch
from gitops_ctl.clusters.operations.maintenance.spec import ConfigRollout
from gitops_ctl.clusters.operations.model import Mode
from gitops_ctl.clusters.operations.validation.patches import check_patches
from gitops_ctl.clusters.operations.worker.edits import MaintenanceEdit, merge_config
from gitops_ctl.clusters.operations.worker.observe.machine import MachineSpec
from gitops_ctl.clusters.talos.config_diff import needs_reboot
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.documents.loader import load
from tests.support.clusters.talos.configs import KEY, SECRET, machine_config
from tests.support.clusters.talos.patches import FIRST, MERGES


def find(config, path):
    """The value at a path that starts with a key of the legacy document or a document's name, with scalars as text."""
    documents = list(yaml.load_all(config, Loader=yaml.CBaseLoader))
    value = {**documents[0], **{document.get("name"): document for document in documents[1:]}}
    for step in path.split("/"):
        value = value[int(step)] if isinstance(value, list) else value.get(step)
    return value


@pytest.mark.ci
@pytest.mark.parametrize(("patch", "path", "expected"), MERGES)
def test_a_patch_is_merged_as_talos_does_and_a_second_time_changes_nothing(patch, path, expected):
    merged = merge_config(merge_config(machine_config(), parse_patch(FIRST)), parse_patch(patch))
    assert find(merged, path) == expected
    assert merge_config(merged, parse_patch(patch)) == merged


MOUNTS = """
machine:
  kubelet:
    extraMounts:
      - {type: bind, destination: /var/data, source: /var/data}
      - {type: bind, destination: /var/cache, source: /var/cache}
"""


def test_a_selector_deletes_only_the_item_that_has_all_of_its_fields_in_every_rollout():
    patch = parse_patch("machine: {kubelet: {extraMounts: [{type: bind, destination: /var/cache, $patch: delete}]}}")
    merged = merge_config(merge_config(machine_config(), parse_patch(MOUNTS)), patch)
    assert [item["destination"] for item in find(merged, "machine/kubelet/extraMounts")] == ["/var/data"]
    assert merge_config(merged, patch) == merged


def test_patches_that_replace_an_item_one_after_the_other_are_repeatable():
    replace = "machine: {{files: [{{path: /var/a, $patch: delete}}, {{path: /var/a, op: create, content: {}}}]}}"
    patches = parse_patch("\n---\n".join([FIRST, replace.format("second"), replace.format("third")]))
    merged = merge_config(machine_config(), patches)
    assert find(merged, "machine/files") == [{"path": "/var/a", "op": "create", "content": "third"}]
    assert merge_config(merged, patches) == merged


@pytest.mark.parametrize(
    "patch",
    [
        "machine: {kubelet: {extraMounts: [{type: bind, $patch: delete}]}}",
        "machine: {files: [{path: /var/a, permissions: 384, $patch: delete}]}",
        "machine: {kubelet: {extraArgs: {v: ''}}}",
        "machine: {sysctls: {vm.swappiness: ''}}",
        "machine: {sysctls: {vm.swappiness: null}}",
        "machine: {network: {interfaces: [{interface: eth0, mtu: 0}]}}",
    ],
)
def test_a_patch_is_refused_where_talos_would_pick_one_of_several_items_or_ignore_the_value(patch):
    active = merge_config(machine_config(), parse_patch(f"{FIRST}---{MOUNTS}"))
    with pytest.raises(PatchRefused):
        merge_config(active, parse_patch(patch))


def test_scalars_keep_their_type_and_other_documents_their_bytes():
    config = machine_config()
    merged = merge_config(config, parse_patch("machine: {kubelet: {extraConfig: {a: '110', b: 110, c: 'no', d: ''}}}"))
    extra = next(yaml.safe_load_all(merged))["machine"]["kubelet"]["extraConfig"]
    assert extra == {"a": "110", "b": 110, "c": "no", "d": ""}
    assert merged.partition(b"\n---\n")[2] == config.partition(b"\n---\n")[2]


@pytest.mark.parametrize(
    "patch",
    [
        f"machine: [{SECRET}",
        "# only a comment",
        "[{op: add, path: /machine/env, value: {}}]",
        "sysctls: {a: b}",
        "machine: {env: {a: b}, env: {c: d}}",
        "machine: &a {env: *a}",
        "machine: {type: worker}",
        "machine: {env: {$patch: replace}}",
        "machine: {files: [{$patch: delete}]}",
        "machine: {files: [{path: /a, op: {$patch: delete}}]}",
        "cluster: {proxy: {disabled: false}}",
        "cluster: {proxy: {$patch: delete}}",
        "{apiVersion: v1alpha1, kind: KubeProxyConfig, enabled: true}",
        "{apiVersion: v1alpha1, kind: KubeProxyConfig, $patch: delete}",
    ],
)
def test_check_reports_one_error_at_a_patch_that_no_machine_may_get(patch):
    spec = {"machineConfig": {"patches": [{"name": "good", "patch": "debug: true"}, {"name": "bad", "patch": patch}]}}
    tree = {"apiVersion": "ichor.maesh.dev/v1alpha1", "kind": "TalosCluster", "metadata": {"name": "a"}, "spec": spec}
    [error] = check_patches(load(yaml.safe_dump(tree).encode(), file="cluster.yaml").documents[0])
    assert (error.code, error.pointer) == (ErrorCode.MACHINE_PATCH_REFUSED, "/spec/machineConfig/patches/1/patch")
    assert SECRET not in error.message


@pytest.mark.parametrize(
    "patch",
    [
        "{apiVersion: v1alpha1, kind: KubeProxyConfig, mode: nftables}",
        "machine: {features: {kubePrism: {enabled: false}}}",
        "machine: {kubelet: {image: 'ghcr.io/siderolabs/kubelet:v1.35.0'}}",
        "machine: {token: [a]}",
    ],
)
def test_the_worker_refuses_a_result_that_undoes_a_migration_or_an_upgrade(patch):
    rollout = ConfigRollout.from_json({"patches": [{"name": "bad", "patch": patch}]})
    with pytest.raises(PatchRefused) as refused:
        MaintenanceEdit(rollout, Mode.REPLACED).build(
            machine_config(form="legacy", enabled=False),
            MachineSpec("cp-1", "", "cp-1", "controlplane"),
            talos="v1.15.0",
        )
    assert SECRET not in refused.value.message
    assert KEY not in refused.value.message


def test_a_path_needs_a_reboot_unless_talos_is_known_to_pick_it_up():
    live = ["machine.sysctls.a", "machine.features.hostDNS.enabled", "cluster.apiServer.certSANs", "HostnameConfig"]
    at_boot = ["machine.files", "machine.features.rbac", "machine.future", "cluster.etcd.image", "EnvironmentConfig"]
    live += ["UserVolumeConfig[data].provisioning.maxSize"]
    at_boot += ["SecurityProfileConfig.workloadIsolation", "UserVolumeConfig[data].encryption.keys"]
    assert [path for path in (*live, *at_boot) if needs_reboot(path)] == at_boot
