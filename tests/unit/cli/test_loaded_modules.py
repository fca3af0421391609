"""The everyday commands load only what they use. Imports are most of their CPU, so other packages' modules are counted.

Each command runs in a new interpreter, in a checkout with two devices, against a scripted API server. The standard
library is not counted, because it differs between the releases of Python. If a limit is passed, `python -X importtime`
shows which import brought the new modules.
"""

import asyncio
import json
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

import pytest
import yaml

from gitops_ctl.cli.main import run
from gitops_ctl.kube.resources import DEVICE, GIT_SOURCE, IOSXE_CONFIG, SYNC
from gitops_ctl.workflows.checkout.cluster import CheckoutCluster, record_checkout_cluster
from tests.support.api.write_holds import SYNC_NAME, build_owner_patch
from tests.support.devices.config.nac_checkout import GROUP, PROJECT, NacCheckout
from tests.support.kube.server import KubeServer, reply
from tests.support.trust.scenario import DEFAULT_RULES, POLICY_PATH, usual_team
from tests.support.trust.sites import a_device, a_source

pytestmark = pytest.mark.quick

NAMESPACE = "net"
RULES = [*DEFAULT_RULES, {"paths": ["nac/**", "site/**"], "verbs": ["edit", "enforce"], "roles": ["author"]}]
ROLES = {"author": ["ann"], "approver": ["bob"], "admin": ["adm"]}

NEVER_USED = ("cel_expr_python", "google", "grpc", "jinja2", "kubernetes", "ncclient", "paramiko", "rich", "structlog")
UNUSED_BY_STATUS = (*NEVER_USED, "jsonschema_rs", "lxml", "pygit2", "gitops_ctl.trust", "gitops_ctl.devices.yang")
UNUSED_BY_PAUSE = (*UNUSED_BY_STATUS, "cryptography", "pydantic", "gitops_ctl.documents", "gitops_ctl.devices")

RUN_AND_LIST_MODULES = """
import sys
at_start = set(sys.modules)
from gitops_ctl.cli.main import run
code = run(sys.argv[2:])
with open(sys.argv[1], "w") as file:
    print(*(name for name in sys.modules.keys() - at_start if name.split(".")[0] not in sys.stdlib_module_names), file=file)
sys.exit(code)
"""


@dataclass(frozen=True)
class CommandRun:
    out: str
    modules: list[str]

    def count_third_party(self) -> int:
        return len(self.modules) - len(self.find("gitops_ctl"))

    def find(self, *packages: str) -> list[str]:
        prefixes = tuple(f"{package}." for package in packages)
        return sorted(name for name in self.modules if f"{name}.".startswith(prefixes))


async def run_command(checkout: NacCheckout, *arguments: str) -> CommandRun:
    listing = checkout.root.parent / "modules"
    command = [sys.executable, "-c", RUN_AND_LIST_MODULES, str(listing), *arguments]
    done = await asyncio.to_thread(subprocess.run, command, capture_output=True, text=True)
    assert done.returncode in (0, 2), done.stdout + done.stderr
    return CommandRun(done.stdout, listing.read_text().split())


def serve_objects(server: KubeServer, resource, objects) -> None:
    server.on("GET", resource.path(NAMESPACE), reply(200, {"items": objects}))
    for obj in objects:
        obj["metadata"] |= {"namespace": NAMESPACE, **build_owner_patch(NAMESPACE)["metadata"]}
        obj["status"] = {"conditions": [{"type": "Ready", "status": "True"}]}
        for method in ("GET", "PATCH"):
            server.on(method, resource.path(NAMESPACE, obj["metadata"]["name"]), reply(200, obj))


def write_kubeconfig(path: Path, url: str) -> Path:
    context = {"name": "test", "context": {"cluster": "test", "user": "test"}}
    cluster = {"name": "test", "cluster": {"server": url}}
    user = {"name": "test", "user": {"token": "token"}}
    path.write_text(
        json.dumps({"current-context": "test", "contexts": [context], "clusters": [cluster], "users": [user]})
    )
    return path


@pytest.fixture
def checkout(tmp_path, monkeypatch, capsys):
    root = tmp_path / "repo"
    subprocess.run(["git", "init", "-q", "-b", "main", str(root)], check=True)
    monkeypatch.chdir(root)
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    monkeypatch.setenv("GIT_CONFIG_GLOBAL", "/dev/null")
    monkeypatch.delenv("KUBECONFIG", raising=False)
    settings = {"user.name": "ann", "user.email": "ann@example.net", "gpg.format": "ssh"}
    for name, value in {**settings, "user.signingKey": str(usual_team()["ann"].path)}.items():
        subprocess.run(["git", "config", name, value], check=True)

    made = NacCheckout(root, capsys)
    made.write({**PROJECT, POLICY_PATH: usual_team().policy(ROLES, rules=RULES)})
    made.resolve()
    made.commit()
    return made


@pytest.fixture(autouse=True)
async def _cluster(checkout, tmp_path):
    async with KubeServer() as server:
        root = subprocess.check_output(["git", "rev-parse", "HEAD"], text=True).strip()
        source = a_source(SYNC_NAME, url=checkout.root.as_uri(), trust={"root": {"commit": root}})
        serve_objects(server, GIT_SOURCE, [source])
        serve_objects(server, SYNC, [{"metadata": {"name": SYNC_NAME}, "spec": {"sourceRef": {"name": SYNC_NAME}}}])
        serve_objects(server, DEVICE, [a_device("sw1"), a_device("sw2")])
        serve_objects(server, IOSXE_CONFIG, list(map(yaml.safe_load, checkout.read_files("site").values())))
        server.on("POST", "/apis/authentication.k8s.io/v1/selfsubjectreviews", reply(200))

        kubeconfig = write_kubeconfig(tmp_path / "kubeconfig", server.url)
        record_checkout_cluster(checkout.root, CheckoutCluster(kubeconfig, "", NAMESPACE))
        yield


async def test_pause_loads_only_the_client(checkout):
    done = await run_command(checkout, "pause", "sw1")

    assert "Writes to sw1" in done.out
    assert done.find(*UNUSED_BY_PAUSE) == []
    assert done.count_third_party() <= 150


async def test_status_loads_no_driver_after_a_commit(checkout):
    checkout.edit(GROUP, "users", "staff")
    assert await asyncio.to_thread(run, ["commit", "--yes"]) == 0
    done = await run_command(checkout, "status")

    assert "sw2" in done.out
    assert done.find(*UNUSED_BY_STATUS) == []
    assert done.count_third_party() <= 245


@pytest.mark.parametrize(
    "arguments", [pytest.param(("plan", "--enforce"), marks=pytest.mark.ci), ("commit", "--enforce", "--yes")]
)
async def test_plan_and_commit_load_no_client_of_devices(checkout, arguments):
    checkout.edit(GROUP, "users", "staff")
    done = await run_command(checkout, *arguments)

    assert "users -> staff" in done.out
    assert "controller does not follow" not in done.out
    assert done.find(*NEVER_USED) == []
    assert done.count_third_party() <= 280
