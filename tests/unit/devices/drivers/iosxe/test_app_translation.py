"""Which Pods a device runs, and as what."""

import shlex
import subprocess

import pytest

from gitops_ctl.devices.apps.model import AppResources, PodInputs
from gitops_ctl.devices.apps.pod_status import TIMEOUT_ANNOTATION, find_refusal, parse_timeout
from gitops_ctl.devices.drivers.iosxe.apps.translate import translate_pod
from tests.support.devices.access.apps import a_hosting, a_pod, a_pod_spec

HOSTING = a_hosting("edge")


def with_variable(value, count=1):
    return a_pod("edge", {"env": [{"name": f"V{number}", "value": value} for number in range(count)]})


def with_volume(path="/iox_data/appdata", **secret):
    volume = {"name": "data", "secret": {"secretName": "token", **secret}}
    return a_pod("edge", {"volumeMounts": [{"name": "data", "mountPath": path}]}, volumes=[volume])


def a_probe(*command, **members):
    return {"exec": {"command": list(command or ["true"])}, **members}


DIGEST = "@sha256:" + "0" * 64
ADDRESS = {"name": "IP", "valueFrom": {"fieldRef": {"fieldPath": "status.podIP"}}}
TWO_PROBES = {"readinessProbe": a_probe(), "livenessProbe": a_probe(periodSeconds=5)}
REFUSED = {
    "mount": (with_volume("/etc/probe"), "UnsupportedPod", "/iox_data/appdata"),
    "mount above": (with_volume("/iox_data/appdata/../x"), "UnsupportedPod", "mountPath"),
    "mode": (with_volume(defaultMode=0o400), "UnsupportedPod", "mode"),
    "Secret name": (with_volume(secretName="../other"), "InvalidPod", "Secret"),
    "address": (a_pod("edge", {"env": [ADDRESS]}), "UnsupportedPod", "IP"),
    "startup": (a_pod("edge", {"startupProbe": a_probe()}), "UnsupportedPod", "startupProbe"),
    "two probes": (a_pod("edge", TWO_PROBES), "UnsupportedPod", "one health check"),
    "probe text": (a_pod("edge", {"livenessProbe": a_probe("echo", "'")}), "InvalidPod", "livenessProbe"),
    "dot segment": (a_pod("edge", {"image": f"https://images.example.net/a/../b.tar{DIGEST}"}), "InvalidPod", "image"),
    "http": (a_pod("edge", {"image": f"http://images.example.net/a.tar{DIGEST}"}), "InvalidPod", "image"),
    "containers": (a_pod("edge", containers=a_pod_spec()["containers"] * 2), "UnsupportedPod", "several"),
    "volume": (a_pod("edge", volumes=[{"name": "data", "emptyDir": {}}]), "UnsupportedPod", "data"),
    "probe": (a_pod("edge", {"readinessProbe": {"exec": {}}}), "UnsupportedPod", "readinessProbe"),
    "Job": (a_pod("edge", restartPolicy="Never"), "UnsupportedPod", "restartPolicy"),
    "user": (a_pod("edge", securityContext={"runAsUser": 1}), "UnsupportedPod", "securityContext"),
    "Secret": (a_pod("edge", {"env": [{"name": "KEY", "valueFrom": {}}]}), "UnsupportedPod", "KEY"),
    "registry": (a_pod("edge", {"image": "nginx:1.27"}), "InvalidPod", "image"),
    "URL": (a_pod("edge", {"image": "https://images.example.net/a.tar"}), "InvalidPod", "image"),
    "parent directory": (a_pod("edge", {"image": "flash:../a.tar"}), "InvalidPod", "image"),
    "expansion": (with_variable("$(APP_DATA)"), "InvalidPod", "V0"),
    "quote": (with_variable("it's"), "InvalidPod", "V0"),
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
    assert (spec.resources, spec.vcpus) == (AppResources(1500, 96, 1024), 2)
    assert spec.options[-1].endswith(" -e A=")


@pytest.mark.parametrize(
    ("variables", "files", "named"),
    [
        ({"TOKEN": "s3cret\n"}, {}, "TOKEN"),
        ({"TOKEN": "s3cret" * 40}, {}, "235"),
        ({"1ST": "s3cret"}, {}, "1ST"),
        ({}, {"/iox_data/appdata/a b": b"s3cret"}, "a b"),
        ({}, {"/iox_data/appdata": b"s3cret"}, "below"),
        ({}, {f"/iox_data/appdata/{number}": b"s3cret" for number in range(33)}, "32"),
    ],
)
def test_an_input_that_a_device_cannot_take_is_named_without_its_value(variables, files, named):
    problem = translate_pod(a_pod("edge"), HOSTING, PodInputs(variables=variables, files=files))
    assert (problem.reason, named in problem.message) == ("CreateContainerConfigError", True)
    assert "s3cret" not in problem.message


def test_a_value_stays_one_argument_and_out_of_the_repr():
    value = "s3cret --rm; a&b #(c) <d>|*!"
    spec = translate_pod(a_pod("edge"), HOSTING, PodInputs(variables={"A": value}, files={}))
    assert shlex.split(" ".join(spec.options))[-2:] == ["-e", f"A={value}"]
    assert "s3cret" not in repr(spec)


@pytest.mark.parametrize(("script", "output"), [("echo a; true", "passed\n"), ("echo passed; false", "")])
def test_a_health_check_prints_only_that_it_passed(script, output):
    pod = a_pod("edge", {"readinessProbe": a_probe("sh", "-c", script, periodSeconds=20)})
    words = shlex.split(" ".join(translate_pod(pod, HOSTING).options))
    command, *timing = words[words.index("--health-cmd") + 1 :]
    result = subprocess.run(["/bin/sh", "-c", command], capture_output=True, text=True, check=False)
    assert (result.stdout, result.returncode == 0) == (output, bool(output))
    assert timing == ["--health-interval", "20s", "--health-timeout", "1s", "--health-retries", "3"]


@pytest.mark.parametrize(("text", "seconds"), [("5m", 300), ("600", 600), ("10s", 180), ("99m", 1800), ("soon", None)])
def test_a_pod_may_ask_for_more_time(text, seconds):
    assert parse_timeout({"metadata": {"annotations": {TIMEOUT_ANNOTATION: text}}}) == seconds


@pytest.mark.parametrize(
    ("container", "is_final"),
    [({"env": [{"name": "V", "value": "it's"}]}, True), ({"env": [{"name": "1"}]}, True), ({"image": "nginx"}, False)],
)
def test_a_stored_refusal_is_final_for_a_variable_but_not_for_an_image(container, is_final):
    pod = a_pod("edge", container)
    pod["status"] = {"containerStatuses": [{"state": {"waiting": translate_pod(pod, HOSTING)._asdict()}}]}
    assert (find_refusal(pod, HOSTING) is not None) is is_final
