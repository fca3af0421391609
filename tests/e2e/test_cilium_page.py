"""The commands of "Move a Talos cluster to Cilium", typed from an installed wheel against real Gitea.

The test plays Flux: it deploys the values of the merged HelmRelease.
"""

import asyncio
import json
import re
from base64 import b64decode, b64encode
from dataclasses import replace

import pytest
import yaml

from gitops_ctl.lab.simulators.target_cluster import CiliumValues, deploy_cilium
from tests.support.cli.installed import ROOT
from tests.support.cluster.site import open_empty_site
from tests.support.clusters.talos.running_cluster import MACHINE_TOKEN, run_cluster
from tests.support.git.forge.pull_team import PullTeam
from tests.support.waiting import until

pytestmark = [pytest.mark.e2e, pytest.mark.ci, pytest.mark.timeout(900)]

PAGE = (ROOT / "docs/howto/cilium.md").read_text().partition("## Go back")[0]
KUBE_PROXY = "/apis/apps/v1/namespaces/kube-system/daemonsets/kube-proxy"
RELEASE = "kubernetes/apps/cilium/helmrelease.yaml"
FILES = {
    RELEASE: """\
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: cilium, namespace: kube-system}
spec:
  chart:
    spec: {chart: cilium, version: 1.18.2, sourceRef: {kind: HelmRepository, name: cilium}}
  values:
    kubeProxyReplacement: false
""",
    "charts/web/templates/service.yaml": "{{- if .Values.enabled }}\nkind: Service\n{{- end }}\n",
    "talos/talconfig.yaml": "clusterName: north\nendpoint: https://192.0.2.10:6443\nnodes: [{hostname: cp-1}]\n",
    "talos/talsecret.sops.yaml": "cluster:\n  id: ENC[AES256_GCM,data:AAAA,type:str]\nsops:\n  version: 3.9.0\n",
}


class Reader:
    """Has a repository with unsigned history, no signing key, and KUBECONFIG set to the Talos cluster."""

    def __init__(self, team, cluster):
        directory = team.lead.home / "home-ops"
        environment = {**team.lead.terminal.environment, "KUBECONFIG": str(cluster.api.kubeconfig)}
        self.terminal = replace(team.lead.terminal, directory=directory, environment=environment)
        for name, text in {**FILES, "../.talos/config": cluster.talosconfig}.items():
            (directory / name).parent.mkdir(parents=True, exist_ok=True)
            (directory / name).write_text(text)

    async def publish(self, url):
        for name in ("user.signingKey", "gpg.format", "commit.gpgSign"):
            await self.enter(f"git config --global --unset {name}")
        await self.enter(f"git init -qb main && git add . && git commit -qm Start && git remote add origin {url}")
        await self.enter("git push -qu origin main")

    async def enter(self, line):
        shown = await asyncio.to_thread(self.terminal.enter, line)
        if line.startswith("cd "):
            self.terminal.directory = (self.terminal.directory / line.removeprefix("cd ")).resolve()
        return shown

    def edit_cni(self, **fields):
        file = self.terminal.directory / "clusters/north/cluster.yaml"
        document = yaml.safe_load(file.read_text())
        document["spec"]["cni"] |= fields
        file.write_text(yaml.safe_dump(document, sort_keys=False))


@pytest.fixture
async def cluster(tmp_path):
    async with run_cluster(tmp_path / "cluster") as running:
        yield running


@pytest.fixture
def team(gitea, wheel_programs, tmp_path):
    made = PullTeam(gitea, tmp_path, wheel_programs)
    with open_empty_site(made.lead.terminal):
        yield made
        for log in made.state.glob("local/logs/worker-*.log"):
            print(log.read_text()[-3000:])


def assert_documents_are_those_of_the_page(reader, cluster):
    page = PAGE.replace("192.0.2.11", cluster.machines["cp-1"].address.partition(":")[0])
    shown = re.findall(r"(?s)`(clusters/\S+)`:\n\n```yaml\n(.*?)```", page)
    assert len(shown) == 2
    for name, text in shown:
        assert yaml.safe_load((reader.terminal.directory / name).read_text()) == yaml.safe_load(text)


async def merge_and_deploy(team, cluster):
    assert "merge it in any way" in team.call(team.lead, "GET", "/pulls/1")["body"]
    await asyncio.to_thread(team.merge, team.lead, 1, "squash")
    release = yaml.safe_load(b64decode(team.call(team.lead, "GET", f"/contents/{RELEASE}")["content"]))
    names = ("kubeProxyReplacement", "rollOutCiliumPods", "k8sServiceHost", "k8sServicePort")
    assert release["spec"]["values"]["socketLB"] == {"hostNamespaceOnly": True}
    assert await cluster.api.client.find(KUBE_PROXY)
    await deploy_cilium(cluster.api.client, CiliumValues(*(release["spec"]["values"][name] for name in names)))


async def test_five_commands_and_one_merge_lead_from_a_running_cluster_to_a_finished_migration(cluster, team):
    reader = Reader(team, cluster)
    await reader.publish(team.repo.clone_url)
    settings = (reader.terminal.directory / ".git/config").read_text()
    import_cluster, enter, consent, commit, follow = re.findall(r"(?m)^\$ ([^&;|\n]*)$", PAGE)
    assert PAGE.count("\n$ ") == 5

    await reader.enter(f"{import_cluster} --ca-file {team.repo.server.ca_file}")
    assert await reader.enter("git status --porcelain --branch") == "## main...origin/main\n"
    assert (reader.terminal.directory / ".git/config").read_text() == settings
    await reader.enter(enter)
    assert_documents_are_those_of_the_page(reader, cluster)
    assert [machine.applies for machine in cluster.machines.values()] == [[], []]

    # A bot that the trust policy does not know keeps committing.
    team.call(team.junior, "POST", "/contents/renovate.json", {"content": b64encode(b"{}").decode()})
    assert "talos/talconfig.yaml" in await reader.enter(consent)
    preview = await reader.enter(commit)
    assert "kubeProxy: replaced" in preview
    assert "/pulls" not in preview
    following = asyncio.create_task(reader.enter(f"{follow}  # fails"))
    await until(lambda: following.done() or team.call(team.lead, "GET", "/pulls"), timeout_s=150)
    await merge_and_deploy(team, cluster)
    assert f"{team.repo.project}/pulls/1" in await following

    # A simulated Node runs no probe, so kube-proxy stays until a commit accepts that.
    assert "ProbeNotPossible" in await following
    assert await cluster.api.client.find(KUBE_PROXY)
    reader.edit_cni(ignoredFeatures=["serviceProbe"], operation={"resume": 1})
    await reader.enter(commit)
    assert "not verified" in await reader.enter(follow)
    assert await cluster.api.client.find(KUBE_PROXY) is None
    assert cluster.machines["cp-1"].state()["proxy_enabled"] is False

    # A second import needs no token, and commits nothing.
    await reader.enter(f"{import_cluster} --yes < /dev/null")
    assert await reader.enter("git rev-list --count HEAD") == "3\n"
    result = json.loads(await reader.enter("gitops-ctl follow --migration -o json 2> /dev/null"))
    assert [(item["cluster"], item["result"]) for item in result["migrations"]] == [("north", "Landed")]
    await reader.enter("gitops-ctl status && gitops-ctl check && git log --patch")

    keys = [context["key"] for context in yaml.safe_load(cluster.talosconfig)["contexts"].values()]
    keys += [b64decode(key).decode().splitlines()[1] for key in keys]
    logs = "".join(log.read_text() for log in team.state.glob("local/logs/*.log"))
    assert [
        secret for secret in (team.token, MACHINE_TOKEN, *keys) if secret in reader.terminal.transcript + logs
    ] == []
