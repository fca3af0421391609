"""Kustomize, Helm and SOPS in the manager's Pod, with the chart's default limits and seccomp profile."""

from base64 import b64decode

import pytest

from tests.support.documents.sops import SECRET_FIELDS, AgeKey
from tests.support.pods.cluster import MANAGER_NAMESPACE, PodCluster, read_commands
from tests.support.pods.repository import Repository, format_config_map, format_sync

pytestmark = pytest.mark.timeout(600)

NAMESPACE = "renders"
COPIES = 50
TEMPLATE = """{{- range until (int .Values.copies) }}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: copy-{{ . }}, labels: {made-by: helm}}
data: {text: {{ repeat 2000 $.Release.Name }}}
{{- end }}
"""
SECRET = "apiVersion: v1\nkind: Secret\nmetadata: {name: radius}\nstringData: {key: shared-with-the-server}\n"


async def test_three_kinds_of_render_run_at_once_within_the_limits_of_the_pod(
    cluster: PodCluster, repository: Repository
) -> None:
    key = AgeKey()
    await repository.init(NAMESPACE, "--path", "syncs")
    await repository.bootstrap(NAMESPACE, "--path", "syncs")
    (repository.home / "age.agekey").write_bytes(key.file)
    for line in read_commands("howto/render.md", "Keep Secrets in Git with SOPS")[1:]:
        ours = line.replace("gitops:applier", f"{NAMESPACE}:gitops-ctl-sync").replace("-n gitops", f"-n {NAMESPACE}")
        await cluster.run(ours, cwd=repository.home)
    await cluster.kubectl(f"-n {NAMESPACE} create role secrets --verb=get,create,patch,delete --resource=secrets")
    account = f"--serviceaccount={NAMESPACE}:gitops-ctl-sync"
    await cluster.kubectl(f"-n {NAMESPACE} create rolebinding secrets --role=secrets {account}")
    syncs = {
        "overlay": {"render": {"kustomize": {}}},
        "chart": {"render": {"helm": {"values": {"copies": COPIES}}}},
        "encrypted": {"render": {"kustomize": {}}, "decryption": {"secretRef": {"name": "sops-age"}}},
    }

    commit = await repository.push(
        {
            **{f"syncs/{name}.yaml": format_sync(name, NAMESPACE, path=name, **spec) for name, spec in syncs.items()},
            "base/kustomization.yaml": "resources: [site.yaml]\n",
            "base/site.yaml": format_config_map("site", NAMESPACE, region="east"),
            "overlay/kustomization.yaml": "resources: [../base]\nnamePrefix: lab-\n",
            "chart/Chart.yaml": "apiVersion: v2\nname: copies\nversion: 1.0.0\n",
            "chart/templates/copies.yaml": TEMPLATE,
            "encrypted/radius.yaml": key.encrypt(SECRET, *SECRET_FIELDS),
        }
    )
    for name in syncs:
        await repository.wait_until_applied(NAMESPACE, commit, sync=name)

    assert (await cluster.get(f"configmap lab-site -n {NAMESPACE}"))["data"] == {"region": "east"}
    copies = (await cluster.get(f"configmaps -n {NAMESPACE} -l made-by=helm"))["items"]
    assert [copy["data"] for copy in copies] == [{"text": "chart" * 2000}] * COPIES
    assert b64decode((await cluster.get(f"secret radius -n {NAMESPACE}"))["data"]["key"]) == b"shared-with-the-server"
    manager = await cluster.wait_for_manager()
    assert manager["spec"]["containers"][0]["resources"]["limits"] == {"memory": "1Gi"}
    assert manager["status"]["containerStatuses"][0]["restartCount"] == 0
    assert "shared-with-the-server" not in await cluster.kubectl(
        f"logs -n {MANAGER_NAMESPACE} {manager['metadata']['name']}"
    )
    cluster.record("manager: Kustomize, Helm and SOPS renders within 1Gi", manager)
