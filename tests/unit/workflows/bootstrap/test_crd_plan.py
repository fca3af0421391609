"""An installation applies only the CRDs of its features, and keeps away from those of other programs."""

import asyncio
import re
from collections import Counter
from functools import partial
from types import SimpleNamespace

import helm_python
import pytest

from gitops_ctl.api.kinds import ALL_KINDS, get_crd_name
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, NotFound, Refused
from gitops_ctl.devices.nodes.admission_check import load_shipped_policies
from gitops_ctl.kube.resources import CRDS_PATH
from gitops_ctl.workflows.bootstrap.crd_plan import CrdPlan, plan_crds
from gitops_ctl.workflows.bootstrap.manifests import load_product_objects
from gitops_ctl.workflows.crds import (
    CORE_CRDS,
    CRDS_BY_FEATURE,
    DEVICE_CRD,
    SOURCE_CRD,
    TALOS_CRDS,
    list_needed_crds,
    load_shipped_crd,
    require_crds,
    wait_for_own_crd,
)
from tests.support.cluster.foreign_crds import build_foreign_crd
from tools.render_install import CHART


class Cluster:
    """Serves CRDs by name. It is its own clock, and a sleep lasts until the test ends it."""

    def __init__(self, *crds):
        self.crds = {crd["metadata"]["name"]: crd for crd in crds}
        self.objects = []
        self.reads = []
        self.clock = self
        self.is_asleep = asyncio.Event()
        self.is_woken = asyncio.Event()

    async def find(self, path):
        self.reads.append(path)
        return self.crds.get(path.rpartition("/")[2])

    async def get(self, path):
        if (crd := await self.find(path)) is None:
            raise NotFound(path)
        return crd

    async def collect(self, _path, **_options):
        return SimpleNamespace(items=self.objects)

    async def sleep(self, _seconds):
        self.is_asleep.set()
        await self.is_woken.wait()


def build_outdated_crd(name):
    return {**load_shipped_crd(name), "spec": {"versions": []}}


def test_each_kind_belongs_to_a_feature():
    assert list_needed_crds(CRDS_BY_FEATURE) == set(map(get_crd_name, ALL_KINDS))


async def test_a_needed_crd_of_another_program_stops_the_installation():
    with pytest.raises(Refused) as caught:
        await plan_crds(Cluster(build_foreign_crd("TopologySource", SOURCE_CRD)), ["topology"])
    assert (caught.value.code, caught.value.subject) == (
        ErrorCode.CRD_FOREIGN,
        f"CustomResourceDefinition/{SOURCE_CRD}",
    )


async def test_an_unneeded_crd_is_updated_if_it_is_ours_and_else_left_out_of_the_policies():
    cluster = Cluster(build_foreign_crd("CiscoDevice", DEVICE_CRD), load_shipped_crd(TALOS_CRDS[0]))
    plan = await plan_crds(cluster, ["topology"])
    assert plan.missing == list_needed_crds(["topology"])
    assert plan.applied - plan.missing == {TALOS_CRDS[0]}

    constraints = {"resourceRules": [{"apiGroups": ["cisco.vk"], "resources": ["ciscodevices/status"]}]}
    policy = {"kind": "ValidatingAdmissionPolicy", "metadata": {"name": "a"}, "spec": {"matchConstraints": constraints}}
    spec = {"policyName": "a", "matchResources": {"namespaceSelector": {}}}
    binding = {"kind": "ValidatingAdmissionPolicyBinding", "spec": spec}
    _, selected = plan.select_objects([load_shipped_crd(DEVICE_CRD), policy, binding])
    matched = selected["spec"]["matchResources"]
    assert [rule["resources"] for rule in matched["excludeResourceRules"]] == [["ciscodevices", "ciscodevices/*"]]
    assert "namespaceSelector" in matched


async def test_the_manager_needs_only_the_crds_of_its_features():
    cluster = Cluster(*map(load_shipped_crd, CORE_CRDS), build_foreign_crd("TopologySource", SOURCE_CRD))
    await require_crds(cluster)
    with pytest.raises(BlockedError):
        await require_crds(cluster, has_devices=True)

    cluster.crds[DEVICE_CRD] = build_foreign_crd("CiscoDevice", DEVICE_CRD)
    with pytest.raises(Refused) as caught:
        await require_crds(cluster, has_devices=True)
    assert caught.value.code is ErrorCode.CRD_FOREIGN


async def test_an_outdated_crd_stops_the_manager_only_if_its_feature_is_in_use():
    # Up to 0.3.0, install.yaml had every CRD. Applying today's leaves those of other features as they were.
    cluster = Cluster(*map(load_shipped_crd, CORE_CRDS), *map(build_outdated_crd, (DEVICE_CRD, TALOS_CRDS[0])))
    await require_crds(cluster)

    cluster.objects.append("a TalosCluster")
    with pytest.raises(Refused) as caught:
        await require_crds(cluster)
    assert caught.value.code is ErrorCode.CRD_OUTDATED


@pytest.mark.parametrize("check", [require_crds, partial(wait_for_own_crd, name=TALOS_CRDS[0])])
async def test_an_optional_crd_is_read_once(check):
    cluster = Cluster(*map(load_shipped_crd, (*CORE_CRDS, TALOS_CRDS[0])))
    await check(cluster)
    assert Counter(cluster.reads)[f"{CRDS_PATH}/{TALOS_CRDS[0]}"] == 1


async def test_a_later_talos_cluster_waits_until_its_crds_are_current():
    operations = TALOS_CRDS[-1]
    cluster = Cluster(load_shipped_crd(TALOS_CRDS[0]), build_outdated_crd(operations))
    waiting = asyncio.create_task(wait_for_own_crd(cluster, TALOS_CRDS[0]))
    await asyncio.wait_for(cluster.is_asleep.wait(), 60)
    assert not waiting.done()

    cluster.crds[operations] = load_shipped_crd(operations)
    cluster.is_woken.set()
    await asyncio.wait_for(waiting, 60)


async def test_a_controller_waits_while_its_crd_is_that_of_another_program():
    cluster = Cluster(build_foreign_crd("TopologySource", SOURCE_CRD))
    waiting = asyncio.create_task(wait_for_own_crd(cluster, SOURCE_CRD))
    await asyncio.wait_for(cluster.is_asleep.wait(), 60)
    assert not waiting.done()

    cluster.crds[SOURCE_CRD] = load_shipped_crd(SOURCE_CRD)
    cluster.is_woken.set()
    await asyncio.wait_for(waiting, 60)


@pytest.mark.ci
@pytest.mark.parametrize(
    ("feature", "values"),
    [
        ("topology", {"crds": {"topology": True}}),
        ("devices", {"managedTopology": {"enabled": True}}),
        ("controllers", {"networkControllers": {"namespaces": ["campus"]}}),
        ("talos", {"workers": [{"namespace": "a", "clusters": [{"name": "north", "talosconfig": "north"}]}]}),
    ],
)
def test_the_chart_has_the_same_crds_for_a_feature(feature, values):
    with helm_python.Chart.load(CHART) as chart:
        files = chart.render(values={"crds": {"topology": False}, **values}, name="gitops-ctl", namespace="system")
    text = files["gitops-ctl/templates/crds.yaml"]
    assert set(re.findall(r"resource-policy: keep\n  name: (\S+)", text)) == list_needed_crds([feature])


def test_a_foreign_crd_narrows_only_the_policies_on_its_kind():
    plan = CrdPlan(frozenset(), frozenset(), frozenset({"talosclusters.ichor.maesh.dev"}))
    objects = plan.select_objects(load_product_objects())
    narrowed = {
        obj["metadata"]["name"]
        for obj in objects
        if "excludeResourceRules" in obj.get("spec", {}).get("matchResources", {})
    }
    assert "gitops-ctl-kube-proxy-consent" in narrowed
    assert narrowed.isdisjoint(load_shipped_policies())
