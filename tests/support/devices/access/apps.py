"""Devices that host applications, and Pods for them."""

from typing import Any

from gitops_ctl.devices.model.apps import TAINT_KEY
from tests.doubles.netconf import MemoryDevice

Tree = dict[str, Any]
STARTED = ["configure", "install", "activate", "start"]
REMOVED = ["stop", "deactivate", "uninstall", "unconfigure"]


def a_hosting(*namespaces: str, **members: Any) -> Tree:
    """`spec.appHosting` of a CiscoDevice."""
    return {"namespaces": list(namespaces), "interface": "AppGigabitEthernet", "vlan": 30, **members}


def a_pod_spec(container: Tree | None = None, **members: Any) -> Tree:
    requests = {"cpu": "500m", "memory": "128Mi", "ephemeral-storage": "10Mi"}
    probe = {"name": "probe", "image": "flash:probe.tar", "resources": {"requests": requests}, **(container or {})}
    return {"containers": [probe], "tolerations": [{"key": TAINT_KEY, "operator": "Exists"}], **members}


def a_pod(namespace: str, container: Tree | None = None, *, name: str = "probe", **spec: Any) -> Tree:
    """A Pod that is bound to the Node access-1."""
    body = a_pod_spec(container, **{"nodeName": "access-1", **spec})
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name, "namespace": namespace}, "spec": body}


def a_deployment(*, replicas: int, spread_key: str, name: str = "probe", **spec: Any) -> Tree:
    """A Deployment whose Pods spread evenly over the values of a Node label."""
    selector = {"matchLabels": {"app": name}}
    spread = {"maxSkew": 1, "topologyKey": spread_key, "whenUnsatisfiable": "DoNotSchedule", "labelSelector": selector}
    template = {"metadata": {"labels": {"app": name}}, "spec": a_pod_spec(topologySpreadConstraints=[spread], **spec)}
    body = {"replicas": replicas, "selector": selector, "template": template}
    return {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name}, "spec": body}


def list_steps(switch: MemoryDevice) -> list[str]:
    """The app hosting requests that reached the switch, in order."""
    return [step for step, _app in switch.read()["appRequests"]]
