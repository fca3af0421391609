"""Native Workloads and PodGroups: `check` agrees with the server, and a Sync applies them where they are served."""

from pathlib import Path

import pytest

from gitops_ctl.documents.schemas.catalog import SchemaCatalog
from tests.cluster.documents.test_documents_on_server import accepts
from tests.support.cluster.controllers import config_map, people, product_world  # noqa: F401
from tests.support.documents.builders import document
from tests.support.sync.harness import until

pytestmark = pytest.mark.cluster

HOWTO = Path(__file__).parents[4] / "docs/howto/app-hosting.md"
DOCUMENTS = HOWTO.read_text().split("## Place a group of Pods\n")[1].split("```yaml\n")[1].split("```")[0]
WORKLOAD, GROUP = DOCUMENTS.split("---\n")
API = "/apis/scheduling.k8s.io/v1alpha2/namespaces"
TEMPLATE = "/spec/podGroupTemplates/0"
ZONE = "{key: topology.kubernetes.io/zone}"
MORE = "".join(f"    - {{name: t{number}, schedulingPolicy: {{basic: {{}}}}}}\n" for number in range(8))
CASES = (
    (WORKLOAD, None),
    (GROUP, None),
    (GROUP.replace("gang: {minCount: 2}", "basic: {}"), None),
    (GROUP.replace("minCount: 2", "minCount: 0"), "/spec/schedulingPolicy/gang/minCount"),
    (GROUP.replace("minCount: 2", "minCount: two"), "/spec/schedulingPolicy/gang/minCount"),
    (GROUP.replace("{gang:", "{basic: {}, gang:"), "/spec/schedulingPolicy"),
    (GROUP.replace("podGroupTemplateRef", "templateRef"), "/spec/templateRef"),
    (GROUP.replace(ZONE, "{key: a zone}"), "/spec/schedulingConstraints/topology/0/key"),
    (WORKLOAD.replace(ZONE, f"{ZONE}, {{key: rack}}"), f"{TEMPLATE}/schedulingConstraints/topology/1"),
    (WORKLOAD.replace("name: pair", "name: Pair"), f"{TEMPLATE}/name"),
    (WORKLOAD + MORE, "/spec/podGroupTemplates"),
)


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


async def test_a_cluster_without_the_api_holds_them_and_what_depends_on_them(harness):
    dependency = {"gitops-ctl.dev/depends-on": f"PodGroup.scheduling.k8s.io/{harness.namespace}/probes-0"}
    others = config_map("other") + config_map("dependent", annotations=dependency)
    harness.push({"site/group.yaml": DOCUMENTS, "site/others.yaml": others})
    await until(lambda: harness.config_map("other"), what="the other document is applied")
    ready = await harness.until_reason("ObjectsHeld", sync="site")
    assert "scheduling.k8s.io/v1alpha2/PodGroup" in ready["message"]
    assert await harness.config_map("dependent") is None
