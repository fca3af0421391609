"""Edge cases of hardware detection, declared taints and covered resources."""

from fractions import Fraction

import pytest

from gitops_ctl.clusters.scheduling.flavors.detection import detect_hardware
from gitops_ctl.clusters.scheduling.flavors.hardware import compute_node_flavors
from gitops_ctl.clusters.scheduling.flavors.tolerations import parse_tolerations
from gitops_ctl.clusters.scheduling.node_resources import NodeResources, Taint
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.clusters.scheduling.queues.quotas import build_group
from tests.support.clusters.scheduling.gpu_hall import GPUSTACK, NVIDIA, SYSTEM
from tests.support.clusters.scheduling.harness import PROFILE, ZONED
from tests.support.clusters.scheduling.queues import queue

NO_GPU = NodeResources({"cpu": Fraction(4)})
ONE_GPU_UNHEALTHY = NodeResources.from_json(
    {"status": {"capacity": {"nvidia.com/gpu": "8"}, "allocatable": {"cpu": "4", "nvidia.com/gpu": "7"}}}
)


@pytest.mark.parametrize("product", ["Tesla-T4-SHARED", "NVIDIA-A100-SXM4-40GB-MIG-1g.5gb", "X_" * 31 + "X"])
def test_any_product_name_gives_one_flavor_that_counts_unhealthy_gpus(product):
    labels = {**SYSTEM, PROFILE: ZONED, "nvidia.com/gpu.product": product}
    found = compute_node_flavors({**labels, **detect_hardware(labels, ONE_GPU_UNHEALTHY)}, options=SchedulingOptions())
    assert [(flavor.manufacturer, flavor.count) for flavor in found.flavors] == [("nvidia", 8)]


@pytest.mark.parametrize(
    "labels", [GPUSTACK, {**NVIDIA, "gpustack.ai/managed": "false"}, {"nvidia.com/gpu.present": "true"}]
)
def test_nothing_is_detected_on_a_node_of_gpustack_an_excluded_one_or_one_without_its_driver(labels):
    assert detect_hardware(labels, NO_GPU) == {}


def test_a_restart_of_the_device_plugin_keeps_the_detected_labels():
    detected = detect_hardware({}, ONE_GPU_UNHEALTHY)
    assert detect_hardware(detected, NO_GPU) == detected


def test_a_taint_may_leave_out_its_value_and_its_effect():
    assert parse_tolerations("") == ()
    assert parse_tolerations("b=1, a,\nc:NoExecute, a") == (Taint("a"), Taint("b", "1"), Taint("c", "", "NoExecute"))


@pytest.mark.parametrize("text", ["*", ":NoSchedule", "a:Never", "a b", "a=b c", "a,b,c,d,e,f,g,h,i"])
def test_malformed_or_too_many_taints_are_refused(text):
    with pytest.raises(ValueError, match="has "):
        parse_tolerations(text)


def test_the_usual_resources_are_among_the_64_that_kueue_allows():
    names = ["nvidia.com/gpu", "memory", "cpu", *(f"example.net/r{number}" for number in range(70))]
    group = build_group(queue(), "cpu", {"a": dict.fromkeys(names, Fraction(1)), "b": {}})
    assert group.resources[:3] == ("cpu", "memory", "nvidia.com/gpu")
    assert [len(quotas) for _, quotas in group.flavors] == [64, 64]
