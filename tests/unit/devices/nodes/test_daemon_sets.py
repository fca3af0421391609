"""DaemonSets that put Pods on the Nodes of devices are reported with the selector to add."""

import pytest

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.nodes.daemon_sets import REASON, REPEAT_S, describe_fix, targets_node
from tests.support.devices.nodes.harness import with_device_harness

EVERYTHING = {"tolerations": [{"operator": "Exists"}]}
LINUX = {"kubernetes.io/os": "linux"}
LAB = {"key": "example.net/lab", "value": "one", "effect": "NoSchedule"}


def node(*taints, **labels):
    metadata = {"name": "access-1", "labels": {"type": "virtual-kubelet", "floor": "3", **labels}}
    return {"metadata": metadata, "spec": {"taints": list(taints)}}


def affinity(*terms):
    required = {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": list(terms)}}
    return {**EVERYTHING, "affinity": {"nodeAffinity": required}}


def term(key, operator, *values, among="matchExpressions"):
    return {among: [{"key": key, "operator": operator, "values": list(values)}]}


@pytest.mark.parametrize(
    ("pod", "taints", "expected"),
    [
        (EVERYTHING, [LAB], True),
        ({}, [], True),
        ({}, [LAB], False),
        ({}, [{**LAB, "effect": "PreferNoSchedule"}, {"key": "node.kubernetes.io/not-ready"}], True),
        ({"tolerations": [LAB]}, [LAB], True),
        ({"tolerations": [{**LAB, "value": "two"}]}, [LAB], False),
        ({"tolerations": [{"operator": "Exists", "effect": "NoExecute"}]}, [LAB], False),
        ({**EVERYTHING, "nodeSelector": LINUX}, [], False),
        ({**EVERYTHING, "nodeName": "server-1"}, [], False),
        (affinity(term("type", "NotIn", "virtual-kubelet")), [], False),
        (affinity(term("kubernetes.io/os", "NotIn", "windows")), [], True),
        (affinity(term("gpu", "Exists"), term("floor", "Gt", "2")), [], True),
        (affinity(term("floor", "Lt", "3"), term("type", "Gt", "2"), {}), [], False),
        (affinity(term("metadata.name", "In", "access-1", among="matchFields")), [], True),
    ],
)
def test_a_node_is_targeted_as_the_daemonset_controller_decides(pod, taints, expected):
    assert targets_node(pod, node(*taints)) is expected


def test_the_selector_to_add_excludes_the_node():
    key = NamespacedName("kube-system", "kube-proxy")
    assert "nodeSelector: {kubernetes.io/os: linux}" in describe_fix(key, node())
    assert "{key: type, operator: NotIn, values: [virtual-kubelet]}" in describe_fix(key, node(**LINUX))


@pytest.mark.slow
def test_the_warning_is_repeated_until_the_selector_is_added():
    async def scenario(harness):
        def warned():
            return [name for kind, reason, name, _ in harness.told if (kind, reason) == ("Warning", REASON)]

        await harness.policy()
        await harness.device()
        await harness.start()
        await harness.ready()
        path = "/apis/apps/v1/namespaces/kube-system/daemonsets"
        pod = {**EVERYTHING, "containers": [{"name": "proxy", "image": "example.net/proxy"}]}
        template = {"metadata": {"labels": {"app": "proxy"}}, "spec": pod}
        spec = {"selector": {"matchLabels": {"app": "proxy"}}, "template": template}
        head = {"apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": {"name": "kube-proxy"}}
        await harness.admin.create(path, {**head, "spec": spec})
        await harness.clock.sleep(REPEAT_S + 10)
        assert warned() == ["kube-proxy", "kube-proxy"]
        await harness.admin.patch_merge(f"{path}/kube-proxy", {"spec": {"template": {"spec": {"nodeSelector": LINUX}}}})
        await harness.clock.sleep(REPEAT_S + 10)
        assert len(warned()) == 2

    with_device_harness(scenario)
