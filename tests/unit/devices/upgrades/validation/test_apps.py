"""What `check` says about workloads for devices."""

from pathlib import Path

import pytest
import yaml

from gitops_ctl.devices.model.apps import TAINT_KEY
from gitops_ctl.devices.upgrades.validation.rules import KUBELET
from tests.support.api.rollouts import a_device
from tests.support.devices.access.apps import a_deployment, a_hosting, a_pod
from tests.unit.devices.upgrades.validation.test_rules import said

pytestmark = pytest.mark.ci

HOWTO = Path(__file__).parents[5] / "docs/howto/app-hosting.md"


def list_warned(obj):
    return [pointer for _reason, pointer, _message in said(obj, severity="warning")]


def list_refused(obj):
    return [pointer for _reason, pointer, _message in said(obj)]


VOLUMES = [{"name": "data", "emptyDir": {}}]
IMAGE = "/spec/containers/0/image"
CONTAINER = "/spec/containers/0"


def a_plain_pod(image="nginx:1.27", **spec):
    return a_pod("edge") | {"spec": {"containers": [{"name": "probe", "image": image}], **spec}}


def an_affinity(*values):
    terms = [{"matchExpressions": [{"key": "provider", "operator": "In", "values": [value]}]} for value in values]
    return {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": terms}}}


@pytest.mark.parametrize(
    ("pod", "places"),
    [
        (a_pod("edge", {"command": ["sh"]}, volumes=VOLUMES), ["/spec/volumes/0", f"{CONTAINER}/command"]),
        (a_pod("edge", {"env": [{"name": "A"}, {"name": "B", "value": "a'b"}]}), [f"{CONTAINER}/env/1"]),
        (a_pod("edge", {"resources": {"limits": {"memory": "17Gi"}}}), [f"{CONTAINER}/resources/limits/memory"]),
        (
            a_pod("edge", {"resources": {"limits": {"example.net/gpu": 1}}}),
            [f"{CONTAINER}/resources/limits/example.net~1gpu"],
        ),
        (a_pod("edge", {"livenessProbe": {"httpGet": {"port": 80}}}), [f"{CONTAINER}/livenessProbe"]),
        (a_plain_pod(f"https://images.example.net/a.tar@sha256:{'0' * 63}"), [IMAGE]),
        (a_plain_pod("flash:probe.tar", hostNetwork=True), ["/spec/hostNetwork"]),
        (a_plain_pod(nodeSelector={"provider": "cisco-apphosting"}), [IMAGE]),
        (a_plain_pod(affinity=an_affinity("cisco-apphosting")), [IMAGE]),
        (a_plain_pod(tolerations=[{"key": TAINT_KEY, "value": "cisco-apphosting"}]), [IMAGE]),
        (a_plain_pod(affinity=an_affinity("cisco-apphosting", "other")), []),
        (a_plain_pod(tolerations=[{"key": TAINT_KEY, "operator": "Exists"}]), []),
        (a_plain_pod("flash:1.0", volumes=VOLUMES), []),
    ],
)
def test_what_a_device_cannot_run_is_refused_with_its_place_if_it_is_meant_for_one(pod, places):
    assert list_refused(pod) == places


def test_the_templates_of_workloads_are_checked_unless_another_kubelet_runs_them():
    deployment = a_deployment(replicas=1, spread_key="zone", volumes=VOLUMES)
    assert list_refused(deployment) == ["/spec/template/spec/volumes/0"]
    template = {"spec": {**a_pod("edge")["spec"], "restartPolicy": "Never"}}
    cron = {"schedule": "@daily", "jobTemplate": {"spec": {"template": template}}}
    assert list_refused(deployment | {"apiVersion": "batch/v1", "kind": "CronJob", "spec": cron}) == [
        "/spec/jobTemplate/spec/template/spec/restartPolicy"
    ]
    assert "/kind" in list_refused(deployment | {"kind": "DaemonSet"})
    deployment["metadata"]["annotations"] = {KUBELET: "external"}
    assert list_refused(deployment) == []


@pytest.mark.parametrize("parent", ["/spec/gnoi", "/spec/xe/gnoi"])
def test_certificate_provisioning_is_refused_only_beside_another_trust_or_with_a_bad_id(parent):
    block = {"certificateID": "gnoi", "secretRef": {"name": "material"}, "replaceTargetCABundle": True}
    gnoi, provisioning = {"transportSecurity": "tls"}, {"certificateProvisioning": block}
    device = a_device(gnoi=gnoi, xe={"gnoi": provisioning}) if "xe" in parent else a_device(gnoi=gnoi | provisioning)
    assert list_refused(device) + list_warned(device) == []
    block["certificateID"] = "two words"
    assert list_refused(device) == [f"{parent}/certificateProvisioning"]
    block["certificateID"], device["spec"]["gnoi"]["tls"] = "gnoi", {"secretRef": {"name": "other"}}
    assert list_refused(device) == [f"{parent}/certificateProvisioning"]
    device["metadata"]["annotations"] = {KUBELET: "external"}
    assert list_refused(device) == []


def test_a_consent_to_a_certificate_needs_the_block():
    device = a_device()
    device["metadata"]["annotations"] = {"gitops-ctl.dev/allow-certificate": "sha256:" + "0a" * 32}
    assert list_refused(device) == ["/metadata/annotations/gitops-ctl.dev~1allow-certificate"]


def test_the_documents_of_the_how_to_pass():
    section = HOWTO.read_text().split("## Opt in\n")[1].split("\n## ")[0]
    device, deployment = (yaml.safe_load(text.split("```")[0]) for text in section.split("```yaml")[1:])
    assert said(a_device(**device["spec"])) + said(deployment) + list_warned(deployment) == []


def test_a_device_that_hosts_its_own_namespace_is_warned_about():
    namespace = a_device()["metadata"]["namespace"]
    assert "/spec/appHosting/namespaces" in list_warned(a_device(appHosting=a_hosting(namespace)))
