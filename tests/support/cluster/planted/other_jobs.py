"""A network controller, a Talos machine, Syncs, sources and an upgrade each get secrets, and fail."""

import aiohttp
import yaml

from gitops_ctl.api.names import MANAGER_ACCOUNT, SYSTEM_NAMESPACE
from gitops_ctl.lab.demo.cni.repository import CLUSTER_FILE
from gitops_ctl.lab.demo.environment import build_secret
from gitops_ctl.lab.demo.repository import APPROVER, NETWORK, PLATFORM, load_example_documents
from gitops_ctl.lab.demo.rollout.repository import TEAM as ROLLOUT_TEAM
from gitops_ctl.lab.simulators.controllers.server import Fault
from gitops_ctl.lab.simulators.talos_machines import render_machine_config
from gitops_ctl.workflows.bootstrap.install import build_git_source, build_sync
from gitops_ctl.workflows.bootstrap.rbac import ServiceAccountRef, build_grant
from tests.support.cluster.planted.system import MACHINE_TOKEN
from tests.support.documents.sops import SECRET_FIELDS, AgeKey

CLI_PASSWORD = "planted-cli-password"
SEALED_PASSWORD = "planted-sealed-password"
BASE_TOKEN = "plant3d.token0of0the0base0config"
_CREDENTIALS = """\
catalyst_center:
  network_settings:
    device_credentials:
      cli_credentials: [{name: operator, username: operator, password: !env CLI_PASSWORD}]
"""
_NAMESPACES = {
    **dict.fromkeys(("inventory-token", "inventory-tls"), "gpustack-system"),
    **dict.fromkeys(("gnoi", "provisioning", "images"), "campus"),
}
"""Of the Secrets that do not belong to the Talos team."""
_NODE_FEATURES = yaml.safe_load("""
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: nodefeatures.nfd.k8s-sigs.io}
spec:
  group: nfd.k8s-sigs.io
  scope: Namespaced
  names: {kind: NodeFeature, plural: nodefeatures}
  versions: [{name: v1alpha1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]
""")
"""A TopologySource reads nothing until this kind is served."""
_DIGEST = "sha256:" + "0" * 64


def edit_spec(demo, file, **fields):
    """Set fields of the first document in a file."""
    first, *others = yaml.safe_load_all((demo.git.checkout / file).read_text())
    demo.repository.write(file, yaml.safe_dump_all([{**first, "spec": {**first["spec"], **fields}}, *others]))


async def fail_controller(demo):
    """Send a password to a controller that refuses the request and quotes it."""
    await demo.cluster.apply([build_secret("controllers", "intent", {"cli": CLI_PASSWORD})])
    sources = [{"alias": "cli-password", "name": "intent", "key": "cli"}]
    edit_spec(demo, "clusters/controllers/endpoints/catalyst.yaml", intentSecretSources=sources)
    await demo.commit("Offer the password", author=PLATFORM)
    demo.repository.write("catalyst-center/data/credentials.nac.yaml", _CREDENTIALS)
    options = ("--write", "clusters/controllers/configs", "--controller", "catalyst", "-n", "controllers")
    demo.run_cli("nac", "resolve", "catalyst-center", *options, with_cluster=False)
    await demo.commit("Declare the credential", author=NETWORK)
    demo.simulator.inject(Fault.BAD_REQUEST, lambda request: request.is_mutation, times=None)
    demo.repository.replace("clusters/controllers/configs/catalyst-config.yaml", {"mode: report": "mode: apply"})
    await demo.commit("Apply", author=APPROVER)

    async def has_failed():
        is_sent = any(CLI_PASSWORD.encode() in request.body for request in demo.simulator.mutations)
        return is_sent and (await demo.get_config())["status"]["phase"] == "Failed"

    await demo.wait_until("the controller has refused", has_failed)


async def fail_machine(demo):
    """Compare a machine with a base that has other tokens, and let another machine reject a patch."""
    base = demo.home / "mounted/machines/north-cp-1/machineconfig.yaml"
    base.parent.mkdir(parents=True)
    base.write_bytes(render_machine_config("controlplane", secret=BASE_TOKEN, image="registry.example.net/proxy:1"))
    edit_spec(demo, "clusters/north/machines.yaml", configSecretRef={"name": "base"})
    await demo.commit("Name the base configuration", author=PLATFORM)
    patch = "machine: {features: {kubePrism: {enabled: true}}}"
    edit_spec(
        demo, CLUSTER_FILE, machineConfig={"patches": [{"name": "prism", "machines": ["north-w-1"], "patch": patch}]}
    )
    await demo.commit("Patch a worker", author=APPROVER)

    async def has_failed():
        listed = await demo.client.list_all("/apis/ichor.maesh.dev/v1alpha1/namespaces/network/talosoperations")
        return any(item.get("status", {}).get("phase") in ("Paused", "Failed") for item in listed.items)

    await demo.wait_until("the machine has rejected the patch", has_failed)


def list_file_marks(demo):
    """Return the secrets that the Talos team has in files."""
    mounted = demo.home / "mounted/clusters/north"
    talosconfig, kubeconfig = (yaml.safe_load((mounted / name).read_text()) for name in ("talosconfig", "kubeconfig"))
    return {
        "machine token": MACHINE_TOKEN,
        "base token": BASE_TOKEN,
        "sealed password": SEALED_PASSWORD,
        "talosconfig": talosconfig["contexts"]["lab"]["key"][100:140],
        "kubeconfig of the cluster": kubeconfig["users"][0]["user"]["client-key-data"][100:140],
    }


def _build_unusable_secrets(port):
    """Return values that a parser or a server rejects, because its error could quote them."""
    login = {"host": f"127.0.0.1:{port}", "username": "reader"}
    pem = "-----BEGIN PRIVATE KEY-----\n{0}\n{0}\n-----END PRIVATE KEY-----".format
    kubeconfig = f"clusters: [{{cluster: {{server: 'https://127.0.0.1:{port}'}}}}]\nusers: [{{user: {{token: 'planted-remote-token"
    sftp = {"allowedScheme": "sftp", "allowedHost": "127.0.0.1", "allowedPort": str(port), "username": "reader"}
    return {
        "remote-cluster": {"value": kubeconfig},
        **{name: {**login, "password": f"planted-{name}-password"} for name in ("chart", "directory", "resource")},
        "hook": {"token": "planted-webhook-secret"},
        "inventory-token": {"token": "planted inventory\ttoken"},
        "inventory-tls": {"tls.crt": "none", "tls.key": pem("plantedInventoryKey")},
        "gnoi": {"ca.crt": "none", "tls.crt": "none", "tls.key": pem("plantedGnoiKey")},
        "provisioning": {"ca.crt": "none", "tls.crt": "none", "ca.key": pem("plantedAuthorityKey")},
        "images": {**sftp, "knownHosts": "none", "password": "planted-sftp-password"},
    }


def _build_users(tenant, port):
    """Yield an object for each field that names one of those Secrets."""
    url = f"https://127.0.0.1:{port}/x"

    def name(secret):
        return {"secretRef": {"name": secret}}

    sync, source = build_sync(tenant), build_git_source(tenant)
    chart = {"repository": url, "name": "x", "version": "1.0.0", "digest": _DIGEST, **name("chart")}
    remotes = [{"url": f"{url}.yaml", "digest": _DIGEST, **name("resource")}]
    for title, fields in {
        "age": {"decryption": name("age")},
        "remote-cluster": {"kubeConfigSecretRef": {"name": "remote-cluster", "key": "value"}},
        "chart": {"render": {"helm": {"chart": chart}}},
        "directory": {"render": {"kustomize": {}, "remote": {"url": url, "commit": "0" * 40, **name("directory")}}},
        "resource": {"render": {"kustomize": {}, "remotes": remotes}},
    }.items():
        spec = {**sync["spec"], "path": f"clusters/other/{title}", **fields}
        yield {**sync, "metadata": {**sync["metadata"], "name": title}, "spec": spec}
    forge = {"provider": "gitea", "baseURL": url, "project": "a/b", "webhookSecretRef": {"name": "hook"}}
    yield {**source, "metadata": {**source["metadata"], "name": "hook"}, "spec": {**source["spec"], "forge": forge}}
    times = {"pollInterval": "1m", "timeout": "5s", "maxStaleness": "1h"}
    for title, field in {"inventory-token": "bearerToken", "inventory-tls": "tlsClientCertificate"}.items():
        webhook = {"url": url, **times, f"{field}SecretRef": {"namespace": _NAMESPACES[title], "name": title}}
        spec = {"nodeSelector": {}, "levels": [f"topology.gpustack.ai/{title}"], "webhook": webhook}
        yield {
            "apiVersion": "worker.gpustack.ai/v1alpha1",
            "kind": "TopologySource",
            "metadata": {"name": title},
            "spec": spec,
        }


async def fail_upgrade(demo, port):
    """Declare two switches that are unreachable, and a rollout to one."""
    account = ServiceAccountRef("campus", demo.repository.tenant.service_account)
    await demo.cluster.apply(build_grant("rollouts", ROLLOUT_TEAM.rbac_rules["campus"], to=account, namespace="campus"))
    spares = [load_example_documents(f"clusters/campus/inventory/zone-{zone}.yaml")[1] for zone in "ab"]
    certificate = {"certificateID": "gnoi", "secretRef": {"name": "provisioning"}, "replaceTargetCABundle": True}
    trusts = ({"tls": {"secretRef": {"name": "gnoi"}}}, {"certificateProvisioning": certificate})
    for spare, trust in zip(spares, trusts, strict=True):
        spare["spec"] |= {"address": "127.0.0.1", "netconfPort": port, "credentialSecretRef": {"name": "access-a1"}}
        spare["spec"]["gnoi"] = {"port": port, "transportSecurity": "tls", **trust}
    demo.repository.write("clusters/campus/inventory/spares.yaml", yaml.safe_dump_all(spares))
    await demo.commit("Add spare switches", author=PLATFORM)
    (rollout,) = load_example_documents(file := "clusters/campus/rollouts/to-17-18.yaml")
    plan = rollout["spec"]["plan"]
    plan["image"]["sources"][0] |= {"url": f"sftp://127.0.0.1:{port}/x.bin", "urlSecretRef": {"name": "images"}}
    plan["canaries"][0]["devices"] = ["access-a2"]
    plan["targets"] = {"selector": {"matchLabels": {"operations.cisco.vk/redundancy-domain": "stack-a1"}}}
    demo.repository.write(file, yaml.safe_dump(rollout))
    await demo.commit("Upgrade the spare switch", author=NETWORK)


async def fail_other_users(demo, port):
    """Create the other objects that take a Secret, and return the Secrets' names. `port` refuses connections."""
    tenant, age = demo.repository.tenant, AgeKey()
    secrets = {"age": {"key.txt": age.file.decode().strip()}, **_build_unusable_secrets(port)}
    objects = [_NODE_FEATURES]
    objects += (build_secret(_NAMESPACES.get(name, tenant.namespace), name, data) for name, data in secrets.items())
    objects[-1]["metadata"]["labels"] = {"cisco.vk/purpose": "software-image-source"}
    rules = [{"apiGroups": [""], "resources": ["secrets"], "resourceNames": [*secrets], "verbs": ["get"]}]
    for account in ((tenant.namespace, tenant.service_account), (SYSTEM_NAMESPACE, MANAGER_ACCOUNT)):
        objects += build_grant(f"read-{account[1]}", rules, to=ServiceAccountRef(*account), namespace=tenant.namespace)
    users = list(_build_users(tenant, port))
    sealed = yaml.safe_dump(build_secret(tenant.namespace, "sealed", {"password": SEALED_PASSWORD}))
    files = {
        "syncs.yaml": yaml.safe_dump_all(user for user in users if user["kind"] == "Sync"),
        "age/secret.yaml": age.encrypt(sealed, *SECRET_FIELDS),
        "resource/kustomization.yaml": f"resources: [https://127.0.0.1:{port}/x.yaml]\n",
    }
    for name, text in files.items():
        demo.repository.write(f"clusters/other/{name}", text)
    await demo.commit("Declare further Syncs", author=PLATFORM)
    await demo.cluster.apply([*objects, *users])
    return {*secrets}


async def send_forged_delivery(port):
    """Make the manager read the secret of a push webhook."""
    async with aiohttp.ClientSession() as session:
        async with session.post(f"http://127.0.0.1:{port}/hooks/network/hook", data=b"{}") as response:
            assert response.status == 401
            return await response.text()
