"""Which Pods a device runs, and as what."""

import pytest

from gitops_ctl.devices.apps.model import Resources
from gitops_ctl.devices.apps.pod_status import TIMEOUT_ANNOTATION, parse_timeout
from gitops_ctl.devices.drivers.iosxe.apps.translate import translate_pod
from tests.support.devices.access.apps import a_hosting, a_pod, a_pod_spec

HOSTING = a_hosting("edge")


def with_variable(value, count=1):
    return a_pod("edge", {"env": [{"name": f"V{number}", "value": value} for number in range(count)]})


REFUSED = {
    "containers": (a_pod("edge", containers=a_pod_spec()["containers"] * 2), "UnsupportedPod", "several"),
    "volume": (a_pod("edge", volumes=[{"name": "data", "emptyDir": {}}]), "UnsupportedPod", "data"),
    "probe": (a_pod("edge", {"readinessProbe": {"exec": {}}}), "UnsupportedPod", "readinessProbe"),
    "Job": (a_pod("edge", restartPolicy="Never"), "UnsupportedPod", "restartPolicy"),
    "user": (a_pod("edge", securityContext={"runAsUser": 1}), "UnsupportedPod", "securityContext"),
    "Secret": (a_pod("edge", {"env": [{"name": "KEY", "valueFrom": {}}]}), "UnsupportedPod", "KEY"),
    "registry": (a_pod("edge", {"image": "nginx:1.27"}), "InvalidPod", "image"),
    "URL": (a_pod("edge", {"image": "https://images.example.net/a.tar"}), "InvalidPod", "image"),
    "parent directory": (a_pod("edge", {"image": "flash:../a.tar"}), "InvalidPod", "image"),
    "space": (with_variable("two words"), "InvalidPod", "V0"),
    "line break": (with_variable("a\n"), "InvalidPod", "V0"),
    "long variable": (with_variable("a" * 230), "InvalidPod", "235"),
    "many variables": (with_variable("a" * 200, 30), "InvalidPod", "30"),
    "memory": (a_pod("edge", {"resources": {"requests": {"memory": "17Gi"}}}), "InvalidPod", "16384Mi"),
}


@pytest.mark.parametrize(("pod", "reason", "named"), REFUSED.values(), ids=REFUSED)
def test_what_a_device_cannot_run_is_refused_by_name(pod, reason, named):
    problem = translate_pod(pod, HOSTING)
    assert (problem.reason, named in problem.message) == (reason, True)


def test_requests_are_rounded_up_and_the_additions_of_admission_are_accepted():
    container = {"resources": {"requests": {"memory": "100M"}, "limits": {"cpu": "1500m"}}, "env": [{"name": "A"}]}
    pod = a_pod("edge", container, securityContext={}, volumes=[{"name": "kube-api-access-x7k2p"}])
    spec = translate_pod(pod, HOSTING)
    assert (spec.resources, spec.vcpus) == (Resources(1500, 96, 1024), 2)
    assert spec.options[-1].endswith(" -e A=")


@pytest.mark.parametrize(("text", "seconds"), [("5m", 300), ("600", 600), ("10s", 180), ("99m", 1800), ("soon", None)])
def test_a_pod_may_ask_for_more_time(text, seconds):
    assert parse_timeout({"metadata": {"annotations": {TIMEOUT_ANNOTATION: text}}}) == seconds
