"""Native Workloads and PodGroups: `check` agrees with the server, and a Sync applies them where they are served."""

from pathlib import Path

import pytest
import yaml

from gitops_ctl.core.conditions import get_condition
from gitops_ctl.documents.schemas.catalog import SchemaCatalog
from tests.cluster.documents.test_documents_on_server import accepts
from tests.support.cluster.controllers import config_map, people, running_controllers  # noqa: F401
from tests.support.documents.builders import document
from tests.support.waiting import until

pytestmark = [pytest.mark.cluster, pytest.mark.slow]

PAGE = Path(__file__).parents[4] / "docs/howto/app-hosting.md"
DOCUMENTS = PAGE.read_text().split("## Place a group of Pods\n")[1].split("```yaml\n")[1].split("```")[0]
WORKLOAD, GROUP = DOCUMENTS.split("---\n")
API = "/apis/scheduling.k8s.io/v1beta1/namespaces"
TEMPLATE = "/spec/podGroupTemplates/0"
HALL_LABEL = "example.net/hall"
ZONE_LABEL = "topology.kubernetes.io/zone"
ZONE = f"{{key: {ZONE_LABEL}}}"
MORE = "".join(f"    - {{name: t{number}, schedulingPolicy: {{basic: {{}}}}}}\n" for number in range(8))
CASES = (
    (WORKLOAD, None),
    (GROUP, None),
    (GROUP.replace("gang: {minCount: 2}", "basic: {}"), None),
    (GROUP.replace("minCount: 2", "minCount: 0"), "/spec/schedulingPolicy/gang/minCount"),
    (GROUP.replace("minCount: 2", "minCount: two"), "/spec/schedulingPolicy/gang/minCount"),
    (GROUP.replace("{gang:", "{basic: {}, gang:"), "/spec/schedulingPolicy"),
    (GROUP.replace("workloadRef", "templateRef"), "/spec/templateRef"),
    (GROUP.replace(ZONE, "{key: a zone}"), "/spec/schedulingConstraints/topology/0/key"),
    (WORKLOAD.replace(ZONE, f"{ZONE}, {{key: rack}}"), f"{TEMPLATE}/schedulingConstraints/topology/1"),
    (WORKLOAD.replace("name: pair", "name: Pair"), f"{TEMPLATE}/name"),
    (WORKLOAD + MORE, "/spec/podGroupTemplates"),
)


def render_pod(name, *, group, hall, zone=None):
    """A Pod that fills one Node of `add_node`."""
    selector = {HALL_LABEL: hall} | ({ZONE_LABEL: zone} if zone else {})
    spec = {
        "schedulingGroup": {"podGroupName": group},
        "nodeSelector": selector,
        # No kubelet reports on the Nodes.
        "tolerations": [{"operator": "Exists"}],
        "containers": [{"name": "probe", "image": "probe:1", "resources": {"requests": {"cpu": "1"}}}],
    }
    metadata = {
        "name": name,
        "annotations": {"gitops-ctl.dev/depends-on": f"PodGroup.scheduling.k8s.io/{hall}/{group}"},
    }
    return "---\n" + yaml.safe_dump({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec})


@pytest.fixture
def add_node(control_plane):
    names = []

    def add(name, *, hall, zone):
        metadata = {"name": name, "labels": {HALL_LABEL: hall, ZONE_LABEL: zone}}
        node = {"metadata": metadata, "status": {"capacity": {"cpu": "1", "pods": "10"}}}
        assert control_plane.request("POST", "/api/v1/nodes", node).status == 201
        names.append(name)

    yield add
    for name in names:
        control_plane.request("DELETE", f"/api/v1/nodes/{name}")


class TestWhereTheyAreServed:
    @pytest.fixture
    def control_plane(self, newest_control_plane):
        return newest_control_plane

    async def test_check_and_the_server_agree(self, kube_admin, namespace):
        catalog, referenced = SchemaCatalog(), document(WORKLOAD)
        # Admission requires the Workload that a PodGroup names, and learns of it from a cache.
        await kube_admin.apply(f"{API}/{namespace}/workloads/probes", referenced.tree, manager="check")
        group = f"{API}/{namespace}/podgroups/probes-0"
        await until(lambda: accepts(kube_admin, group, document(GROUP).tree), what="a PodGroup is admitted")
        for text, place in CASES:
            item = document(text.replace("{name: probes}", "{name: another}"))
            path = f"{API}/{namespace}/{catalog.get_plural(item.gvk)}/{item.id.name}"
            assert [problem.pointer for problem in catalog.check(item)] == ([place] if place else []), text
            assert await accepts(kube_admin, path, item.tree) == (place is None), text

    async def test_a_sync_applies_them_leaves_them_alone_and_prunes_them(self, harness, audit_log):
        await harness.until_applied(harness.push({"site/group.yaml": DOCUMENTS}))
        paths = [f"{API}/{harness.namespace}/{name}" for name in ("workloads/probes", "podgroups/probes-0")]
        workload, group = [(await harness.admin.get(path))["spec"] for path in paths]
        assert workload["podGroupTemplates"][0]["schedulingPolicy"] == {"gang": {"minCount": 2}}
        assert group["schedulingConstraints"] == {"topology": [{"key": "topology.kubernetes.io/zone"}]}

        audit_log.mark()
        await harness.request("site")
        writes = audit_log.writes(namespace=harness.namespace, user_agent="product")
        assert [item for item in writes if item["objectRef"].get("apiGroup") == "scheduling.k8s.io"] == []

        async def are_pruned():
            return [await harness.admin.find(path) for path in paths] == [None, None]

        harness.push(delete=["site/group.yaml"])
        await until(are_pruned, what="both are pruned")

    async def test_the_scheduler_places_a_group_in_one_zone_or_not_at_all(self, harness, add_node):
        hall = harness.namespace
        for name in ("a-1", "b-1", "b-2", "c-1", "d-1", "e-1"):
            add_node(name, hall=hall, zone=name[0])
        together = [render_pod(name, group="probes-0", hall=hall) for name in ("one", "two")]
        apart = [render_pod(f"in-{zone}", group="probes-1", hall=hall, zone=zone) for zone in "ac"]
        files = {
            "site/together.yaml": DOCUMENTS + "".join(together),
            "site/apart.yaml": GROUP.replace("probes-0", "probes-1") + "".join(apart),
        }
        await harness.until_applied(harness.push(files))

        async def read_placement():
            placement = {}
            for pod in (await harness.admin.list_all(f"/api/v1/namespaces/{hall}/pods")).items:
                scheduled = get_condition(pod["status"], "PodScheduled") or {}
                placement[pod["metadata"]["name"]] = pod["spec"].get("nodeName") or scheduled.get("reason")
            is_decided = all(placement.values()) and "Unschedulable" not in (placement["one"], placement["two"])
            return placement if is_decided else None

        placement = await until(read_placement, what="the scheduler has decided on each Pod")
        assert {placement["one"], placement["two"]} == {"b-1", "b-2"}
        assert [placement["in-a"], placement["in-c"]] == ["Unschedulable", "Unschedulable"]


async def test_a_cluster_without_the_api_holds_them_and_what_depends_on_them(harness):
    dependency = {"gitops-ctl.dev/depends-on": f"PodGroup.scheduling.k8s.io/{harness.namespace}/probes-0"}
    others = config_map("other") + config_map("dependent", annotations=dependency)
    harness.push({"site/group.yaml": DOCUMENTS, "site/others.yaml": others})
    await until(lambda: harness.config_map("other"), what="the other document is applied")
    ready = await harness.until_reason("ObjectsHeld", sync="site")
    assert "scheduling.k8s.io/v1beta1/PodGroup" in ready["message"]
    assert await harness.config_map("dependent") is None
