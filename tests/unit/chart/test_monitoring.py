"""The chart's objects for monitoring, notifications and proxies. See tests/peers/app/test_prometheus.py for the queries."""

import json

import helm_python
import kubernetes_validate
import pytest
import yaml

from gitops_ctl.cli.run.manager import manager
from tools.render_install import CHART, chart_objects

pytestmark = pytest.mark.ci

ENABLED = {"enabled": True}


def render(values):
    return {(obj["kind"], obj["metadata"]["name"]): obj for obj in chart_objects(values)}


def get_pod(objects):
    kubernetes_validate.validate(objects["Deployment", "gitops-ctl-manager"], "1.36", strict=True)
    return objects["Deployment", "gitops-ctl-manager"]["spec"]["template"]


def test_the_monitor_finds_only_the_metrics_port_of_the_managers_under_the_job_of_the_rules():
    monitoring = {"serviceMonitor": {**ENABLED, "labels": {"release": "prometheus"}}}
    objects = render({"monitoring": monitoring, "webhook": ENABLED})
    monitor, pod = objects["ServiceMonitor", "gitops-ctl"], get_pod(objects)
    selector = monitor["spec"]["selector"]["matchLabels"].items()
    (service,) = (
        obj for (kind, _), obj in objects.items() if kind == "Service" and selector <= obj["metadata"]["labels"].items()
    )
    kubernetes_validate.validate(service, "1.36", strict=True)
    (port,) = service["spec"]["ports"]
    assert monitor["metadata"]["labels"]["release"] == "prometheus"
    assert service["metadata"]["labels"][monitor["spec"]["jobLabel"]] == "gitops-ctl"
    assert service["spec"]["selector"].items() <= pod["metadata"]["labels"].items()
    assert monitor["spec"]["endpoints"][0]["port"] == port["name"]
    assert port["targetPort"] in {item["name"] for item in pod["spec"]["containers"][0]["ports"]}


def test_the_rules_and_the_dashboard_are_those_of_the_files():
    objects = render({"monitoring": {"rules": {**ENABLED, "disabled": ["GitopsCtlDrift"]}, "dashboard": ENABLED}})
    groups = yaml.safe_load((CHART / "monitoring/rules.yaml").read_text())["groups"]
    groups[0]["rules"] = [rule for rule in groups[0]["rules"] if rule["alert"] != "GitopsCtlDrift"]
    assert objects["PrometheusRule", "gitops-ctl"]["spec"]["groups"] == groups
    dashboard = objects["ConfigMap", "gitops-ctl-dashboard"]
    assert json.loads(dashboard["data"]["gitops-ctl.json"]) == json.loads(
        (CHART / "monitoring/dashboard.json").read_text()
    )
    assert dashboard["metadata"]["labels"]["grafana_dashboard"] == "1"


def test_the_endpoints_are_mounted_where_the_flag_points_and_need_no_further_right():
    objects, defaults = render({"notifications": {"secretName": "endpoints"}}), render({})
    pod = get_pod(objects)["spec"]
    (container,) = pod["containers"]
    path = manager.make_context("manager", container["args"][1:]).params["notifications_file"]
    (mount,) = (item for item in container["volumeMounts"] if item["mountPath"] == str(path.parent))
    assert {"name": mount["name"], "secret": {"secretName": "endpoints", "optional": True}} in pod["volumes"]
    assert [kind for (kind, name), obj in objects.items() if defaults.get((kind, name)) != obj] == ["Deployment"]


@pytest.mark.parametrize(
    ("proxy", "source"),
    [
        ({"url": "http://proxy.example.net:3128"}, {"value": "http://proxy.example.net:3128"}),
        ({"secretName": "proxy"}, {"valueFrom": {"secretKeyRef": {"name": "proxy", "key": "url"}}}),
    ],
)
def test_the_proxy_is_in_the_environment_of_the_manager(proxy, source):
    (container,) = get_pod(render({"proxy": {**proxy, "noProxy": ["10.0.0.0/8"]}}))["spec"]["containers"]
    assert {"name": "HTTPS_PROXY", **source} in container["env"]
    assert {"name": "NO_PROXY", "value": ".svc,.cluster.local,10.0.0.0/8"} in container["env"]


def test_ssh_can_have_a_proxy_of_its_own():
    (container,) = get_pod(render({"proxy": {"sshUrl": "socks5://socks.example.net"}}))["spec"]["containers"]
    assert {item["name"]: item["value"] for item in container["env"] if item["name"].endswith("_PROXY")} == {
        "ALL_PROXY": "socks5://socks.example.net",
        "NO_PROXY": ".svc,.cluster.local",
    }


def test_the_values_of_an_older_release_can_be_reused():
    assert render({"monitoring": None, "notifications": None, "proxy": None}) == render({})


@pytest.mark.parametrize(
    "values",
    [
        {"proxy": {"url": "http://user:password@proxy.example.net"}},
        {"proxy": {"url": "http://proxy.example.net", "secretName": "proxy"}},
        {"monitoring": {"serviceMonitor": {"interval": "5m"}}},
        {"monitoring": {"rules": {**ENABLED, "disabled": ["Typo"]}}},
    ],
)
def test_wrong_values_are_refused(values):
    with pytest.raises(helm_python.HelmError, match=next(iter(values))):
        chart_objects(values)
