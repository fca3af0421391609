"""`cni import` and `topology import` in a repository that a controller verifies already, with real Gitea and review on."""

import asyncio
import re

import pytest

from gitops_ctl.cli.connection import ClusterTarget, run_with_client
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.kube.resources import GIT_SOURCE
from gitops_ctl.server.cluster.control_plane import ControlPlaneOptions
from gitops_ctl.server.state import SystemDirectory
from gitops_ctl.server.supervisor import stop_supervisor
from tests.support.cli.terminal import open_terminal
from tests.support.cluster.site import open_empty_site
from tests.support.clusters.scheduling.control_planes import started_plane, stopped_plane
from tests.support.clusters.scheduling.gpu_nodes import build_node
from tests.support.clusters.scheduling.served_doubles import run_doubles
from tests.support.clusters.talos.running_cluster import run_cluster
from tests.support.git.forge.pull_team import PullTeam, wait_for

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.timeout(900)]

VALUES = "kubernetes/cilium.yaml"
RELEASE = """\
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: cilium, namespace: kube-system}
spec:
  chart:
    spec: {chart: cilium, version: 1.18.2, sourceRef: {kind: HelmRepository, name: cilium}}
  values:
    kubeProxyReplacement: false
"""
RACK = "topology.gpustack.ai/rack"


@pytest.fixture
def team(gitea, tmp_path):
    """A team with a switch, whose values for Cilium came after the forge."""
    made = PullTeam(gitea, tmp_path)
    with open_empty_site(made.lead.terminal):
        made.start_switches(["access-1"])
        made.set_up({})
        made.offer_methods("merge")
        made.lead.enter("git pull --quiet")
        (made.lead.checkout / VALUES).parent.mkdir()
        (made.lead.checkout / VALUES).write_text(RELEASE)
        made.lead.enter(f"git add {VALUES}")
        merge(made, made.lead.enter("gitops-ctl commit --yes"))
        yield made
        for manager in made.state.glob("clusters/*"):
            asyncio.run(stop_supervisor(SystemDirectory(manager)))


def merge(team, shown):
    """Approve what a command has proposed, in the way that it says, and pull the result."""
    if signed := re.search(r"`(gitops-ctl review approve \S+)`", shown):
        team.peer.enter(f"git pull --quiet && {signed[1]} --yes")
    else:
        number = team.open_pull(team.lead, shown)
        team.approve(team.peer, number)
        team.merge(team.lead, number)
    team.lead.enter("git pull --quiet")
    team.lead.enter("gitops-ctl reconcile gsrc/main")


def list_sources(team):
    listed = run_with_client(
        ClusterTarget(team.kubeconfig, None, ""), lambda client: client.list_all(GIT_SOURCE.path())
    )
    return sorted(NamespacedName.from_object(obj) for obj in listed.items)


def list_open_pulls(team):
    return team.call(team.lead, "GET", "/pulls?state=open")


def migrate(team, command):
    shown = team.lead.enter(command, code=1)
    assert shown.count("This will:") == 1
    merge(team, shown)
    team.lead.enter(command)

    team.lead.enter("gitops-ctl cni kube-proxy replaced", code=2)
    merge(team, team.lead.enter("gitops-ctl commit --yes"))
    wait_for(lambda: len(list_open_pulls(team)), 1)
    (pull,) = list_open_pulls(team)
    assert [item["filename"] for item in team.call(team.lead, "GET", f"/pulls/{pull['number']}/files")] == [VALUES]
    team.approve(team.peer, pull["number"])
    wait_for(lambda: team.get_state(pull["head"]["sha"], "check"), "success")
    return pull["head"]["sha"]


@pytest.mark.parametrize("namespace", ["", "talos"])
async def test_a_cluster_joins_the_branch_of_the_switches_and_its_pull_request_can_be_merged(team, tmp_path, namespace):
    async with run_cluster(tmp_path / "cluster") as cluster:
        (team.lead.home / "talosconfig").write_text(cluster.talosconfig)
        command = f"gitops-ctl cni import --talosconfig ~/talosconfig --talos-context north --kubeconfig {cluster.api.kubeconfig} --yes"
        head = await asyncio.to_thread(migrate, team, f"{command} -n {namespace}" if namespace else command)

    assert not team.lead.checkout.with_name(f"{team.lead.checkout.name}-talos").exists()
    assert await asyncio.to_thread(list_sources, team) == [
        ("network", "main"),
        *([("talos", "talos-north")] if namespace else []),
    ]
    if namespace:
        wait_for(lambda: team.get_state(head, "check/talos-north"), "success")


@pytest.fixture
def plane(tmp_path):
    started = started_plane(tmp_path / "plane", ControlPlaneOptions(durable=False, controllers=False))
    try:
        with run_doubles(started):
            for name in ("gpu01", "gpu02"):
                started.request("POST", "/api/v1/nodes", build_node(name))
                patch = {"spec": {"taints": None}}
                started.request("PATCH", f"/api/v1/nodes/{name}", patch, content_type="application/merge-patch+json")
            yield started
    finally:
        stopped_plane(started)


def list_racks(plane):
    return [node["metadata"]["labels"].get(RACK) for node in plane.request("GET", "/api/v1/nodes").body["items"]]


def test_racks_of_another_cluster_join_the_branch_and_follow_a_merged_pull_request(plane, team):
    (team.lead.home / "racks.csv").write_text("node,rack\ngpu01,r1\ngpu02,r1\n")
    command = f"gitops-ctl topology import --csv ~/racks.csv --kubeconfig {plane.kubeconfig} --yes"
    merge(team, team.lead.enter(command, code=1))
    accepted = team.lead.enter("git rev-parse HEAD").strip()
    team.lead.enter(command)
    assert list_racks(plane) == ["r1", "r1"]
    source = plane.request("GET", "/apis/gitops-ctl.dev/v1alpha1/namespaces/scheduling/gitsources/topology").body
    assert source["spec"]["trust"]["root"]["commit"] == accepted
    assert "proposer" not in source["spec"]

    team.lead.edit("topology/snapshot.yaml", f"gpu02: {{{RACK}: r1}}", f"gpu02: {{{RACK}: r2}}")
    number = team.open_pull(team.lead, team.lead.enter("gitops-ctl commit --yes"))
    team.approve(team.peer, number)
    for name in ("check", "check/topology"):
        wait_for(lambda name=name: team.get_state(team.get_head(number), name), "success")
    team.merge(team.lead, number)
    wait_for(lambda: list_racks(plane), ["r1", "r2"])


def test_racks_use_the_gitsource_of_their_cluster_and_never_pass_a_rejected_commit(plane, tmp_path):
    terminal = open_terminal(tmp_path, "racks")
    terminal.environment["KUBECONFIG"] = str(plane.kubeconfig)
    racks = tmp_path / "racks.csv"
    command = f"gitops-ctl topology import --csv {racks} --yes"
    try:
        racks.write_text("node,rack\ngpu01,r1\ngpu02,r1\n")
        terminal.enter(f"{command} -n network")

        racks.write_text("node,rack\ngpu01,r1\ngpu02,r2\n")
        terminal.enter("git commit -q --allow-empty --no-gpg-sign -m Unsigned")
        head = terminal.enter("git rev-parse HEAD")
        for options in ("", "-n other --path other"):
            terminal.enter(f"{command} {options}", code=1)
        assert terminal.enter("git rev-parse HEAD") == head

        terminal.enter("git commit -q --allow-empty --amend -m Signed")
        terminal.enter(command)
        assert list_racks(plane) == ["r1", "r2"]
        sources = plane.request("GET", "/apis/gitops-ctl.dev/v1alpha1/gitsources").body["items"]
        assert [source["metadata"]["namespace"] for source in sources] == ["network"]
    finally:
        for manager in tmp_path.glob(".local/state/gitops-ctl/clusters/*"):
            asyncio.run(stop_supervisor(SystemDirectory(manager)))
