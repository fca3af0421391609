"""The version checks of an upgrade, and the images that it sets."""

import pytest
import yaml

from gitops_ctl.clusters.operations.decode import parse_observation
from gitops_ctl.clusters.operations.maintenance.patches import parse_patch
from gitops_ctl.clusters.operations.maintenance.spec import KubernetesUpgrade
from gitops_ctl.clusters.operations.maintenance.upgrade import check_versions
from gitops_ctl.clusters.operations.model import Mode
from gitops_ctl.clusters.operations.worker.edits import MaintenanceEdit, merge_config
from gitops_ctl.clusters.operations.worker.observe.machine import MachineSpec
from gitops_ctl.clusters.operations.worker.upgrade import list_removed_settings
from gitops_ctl.clusters.talos.config_diff import list_changed_paths
from gitops_ctl.clusters.talos.machine_config import parse_kube_proxy_settings
from tests.support.clusters.talos.configs import machine_config


def upgraded(config, step="kubernetes/1-preflight", role="controlplane"):
    edit = MaintenanceEdit(KubernetesUpgrade.from_json({"version": "1.37.1"}), Mode.REPLACED, step)
    return edit.build(config, MachineSpec("a", "", "a", role), talos="v1.15.0")


@pytest.mark.parametrize(
    ("lowest", "target", "machine", "reasons"),
    [
        ("v1.36.3", "v1.37.0", {}, []),
        ("v1.36.3", "v1.36.1", {}, []),
        ("v1.35.9", "v1.37.0", {}, ["UpgradeNotSupported"]),
        ("v1.37.0", "v1.36.3", {}, ["UpgradeNotSupported"]),
        ("v1.37.0", "v1.38.0", {"version": "v1.15.0"}, ["UpgradeNotSupported"]),
        ("", "v1.37.0", {}, ["UpgradeNotSupported"]),
        ("v1.36.3", "v1.37.0", {"version": "v1.13.9"}, ["UpgradeNotSupported"]),
        ("v1.36.3", "v1.37.0", {"version": "v2.0.0"}, ["UpgradeNotSupported"]),
        ("v1.36.3", "v1.37.0", {"removedSettings": ["kubelet --containerd"]}, ["SettingRemoved"]),
    ],
)
def test_an_upgrade_goes_at_most_one_minor_version_up_to_one_that_talos_supports(lowest, target, machine, reasons):
    machines = [{"name": "a", "reachable": True, "version": "v1.14.0", **machine}]
    observed = parse_observation({"at": "2026-01-01T00:00:00Z", "lowestVersion": lowest, "machines": machines})
    assert [problem.reason for problem in check_versions(target, observed)] == reasons


def test_flags_and_feature_gates_that_the_new_version_removes_are_found():
    patch = """
    machine: {kubelet: {extraArgs: {containerd: /run/a, v: "2"}}}
    cluster: {scheduler: {extraArgs: {feature-gates: "Other=true, GangScheduling=true"}}}
    """
    config = merge_config(machine_config(), parse_patch(patch))
    expected = ["kube-scheduler --feature-gates=GangScheduling", "kubelet --containerd"]
    assert list(list_removed_settings(config, "v1.37.0")) == expected
    assert not list(list_removed_settings(config, "v1.36.4"))


def test_an_image_keeps_its_registry_its_variant_and_its_form():
    patch = """
machine: {kubelet: {image: "mirror.example.net:5000/kubelet:v1.36.3-slim@sha256:00"}}
---
{apiVersion: v1alpha1, kind: KubeAPIServerConfig, image: "mirror.example.net/apiserver:v1.36.3"}
"""
    legacy, *documents = yaml.safe_load_all(upgraded(merge_config(machine_config(), parse_patch(patch))))
    assert legacy["machine"]["kubelet"]["image"] == "mirror.example.net:5000/kubelet:v1.37.1-slim"
    assert legacy["cluster"]["scheduler"] == {"image": "registry.k8s.io/kube-scheduler:v1.37.1"}
    assert (documents[-1]["image"], "apiServer" in legacy["cluster"]) == ("mirror.example.net/apiserver:v1.37.1", False)


def test_a_worker_gets_only_its_kubelet():
    config = machine_config("worker")
    assert list_changed_paths(config, upgraded(config, role="worker")) == ["machine.kubelet.image"]


@pytest.mark.parametrize("form", ["legacy", "document"])
@pytest.mark.parametrize(("image", "expected"), [("", ""), ("example.net/proxy:v1.36.3", "example.net/proxy:v1.37.1")])
def test_a_disabled_kube_proxy_stays_disabled(form, image, expected):
    config = upgraded(machine_config(form=form, enabled=False, image=image), "kubernetes/6-kube-proxy")
    settings = parse_kube_proxy_settings(config)
    assert (settings.enabled, settings.image, settings.conflict) == (False, expected, False)
