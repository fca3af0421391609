"""A repository that `onboard` wrote, with simulated switches. The test plays the controller on the in-memory API server."""

import contextlib
import json
from functools import cache

from gitops_ctl.api import names
from gitops_ctl.api.cisco.device import CiscoDevice
from gitops_ctl.api.cisco.iosxe_config import IOSXEConfig
from gitops_ctl.api.cisco.iosxr_config import IOSXRConfig
from gitops_ctl.api.gitops.git_source import GitSource
from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.api.schemas.crd import build_crd
from gitops_ctl.cli import connection, session
from gitops_ctl.cli.commands import control, explain, status
from gitops_ctl.cli.commit import flow
from gitops_ctl.cli.nac import observed
from gitops_ctl.cli.onboard.onboarding import Onboarding
from gitops_ctl.cli.onboard.system import TargetSystem
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.kube.resources import DEVICE, GIT_SOURCE, IOSXE_CONFIG, IOSXR_CONFIG, SECRET, SYNC
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.workflows.changes.cluster_view import ClusterView
from gitops_ctl.workflows.onboarding.installation import LiveState
from tests.doubles.apiserver.api import ApiServer
from tests.doubles.apiserver.direct import direct_client
from tests.doubles.peer_crds import install
from tests.support.devices.config.example_network import CONFIGS, ExampleNetwork
from tests.support.devices.config.nac_checkout import NacCheckout
from tests.support.devices.config.onboarding import PASSWORD, become_new_user

VALUES = {"ACCESS_2_ENABLE_SECRET": "$8$salt$hash-of-enable", "ACCESS_2_ADMIN_SECRET": "tulip-admin"}
REPLACE = ("device", "replace", "access-2", "--yes")
OWN_FILE = "data/devices/access-2.nac.yaml"
KINDS = {resource.gvk.kind: resource for resource in (DEVICE, IOSXE_CONFIG, IOSXR_CONFIG, SYNC, GIT_SOURCE, SECRET)}


@cache
def build_crds():
    crds = [
        json.loads(json.dumps(build_crd(kind))) for kind in (CiscoDevice, IOSXEConfig, IOSXRConfig, Sync, GitSource)
    ]
    for crd in crds:
        version = crd["spec"]["versions"][0]
        version["schema"] = {"openAPIV3Schema": {"x-kubernetes-preserve-unknown-fields": True, "type": "object"}}
    return crds


def call(job):
    return connection.run_with_client(connection.ClusterTarget(None, None, ""), job)


def fetch(resource, name):
    return call(lambda client: client.find(resource.path("network", name)))


def patch(resource, name, body, **options):
    call(lambda client: client.patch_merge(resource.path("network", name), body, **options))


def store(objects):
    for obj in objects:
        path = KINDS[obj["kind"]].path("network", obj["metadata"]["name"])
        call(lambda client, obj=obj, path=path: client.apply(path, obj, manager="test", force=True))


def sync(network):
    objects = [network.read(path) for path in network.git("ls-files", "clusters").split()]
    for obj in objects:
        obj["metadata"].setdefault("annotations", {})[names.ANNOTATION_OWNER_ID] = "namespaces/network/syncs/main:x"
    store(objects)


@contextlib.contextmanager
def run_onboarded(tmp_path, monkeypatch, capsys):
    """Yield the example network with access-1 and access-2 onboarded and enforced."""
    api = ApiServer(now=SystemClock().wall, lag=0)
    install(api, build_crds())

    @contextlib.asynccontextmanager
    async def connect(_target):
        async with direct_client(api, component="cli", clock=SystemClock()) as client:
            yield client

    async def skip(*_):
        pass

    async def fetch_state(*_):
        async with connect(None) as client:
            secrets = (await client.list_all(SECRET.path("network"))).items
        return LiveState(secrets={item["metadata"]["name"]: item for item in secrets})

    async def store_logins(_self, _devices, secrets, _head):
        async with connect(None) as client:
            for item in secrets:
                await client.apply(SECRET.path("network", item["metadata"]["name"]), item, manager="test", force=True)

    for module in (connection, session, explain, status, control, observed):
        monkeypatch.setattr(module, "connect", connect)
    monkeypatch.setattr(flow, "read_cluster", lambda *_, **__: ClusterView())
    monkeypatch.setattr(TargetSystem, "start", skip)
    monkeypatch.setattr(TargetSystem, "has_stored_state", lambda _: True)
    monkeypatch.setattr(TargetSystem, "fetch_state", fetch_state)
    monkeypatch.setattr(Onboarding, "_compare", store_logins)
    namespace = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "network"}}
    call(lambda client: client.create("/api/v1/namespaces", namespace))
    with SwitchServer(password=PASSWORD) as server:
        made = ExampleNetwork(server, NacCheckout(become_new_user(tmp_path, monkeypatch), capsys))
        assert "error" not in made.onboard("access-1", "access-2").err
        made.run("commit", "--enforce", "--yes")
        sync(made)
        yield made


def read_state(network):
    secrets = call(lambda client: client.list_all(SECRET.path("network"))).items
    stored = {item["metadata"]["name"]: (item.get("data"), item["metadata"].get("ownerReferences")) for item in secrets}
    return network.git("rev-parse", "HEAD"), network.git("status", "-s"), {k: v for k, v in stored.items() if v[0]}


def refuse(network, *command, code=ErrorCode.USAGE):
    before, done = read_state(network), network.run(*command, code=1)
    assert (code.label in done.err, read_state(network)) == (True, before), done.err
    return done


def read_configuration(network, name):
    return network.read(f"{CONFIGS}/{name}.yaml")["spec"]["source"]["inline"]


def assert_sound(network):
    assert (network.checkout.check(), network.git("status", "-s")) == ([], "")
    network.run("verify")
