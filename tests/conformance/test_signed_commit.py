"""The main job with no simulator: a real project goes from a signed commit through the manager and the worker to netconfd."""

import json
import os
import shutil
from pathlib import Path

import pytest
from lxml import etree

from gitops_ctl.api.names import POLICY_PATH
from gitops_ctl.devices.drivers.iosxe.config.native_xml import parse_native
from tests.e2e.test_up_devices import DOCUMENTS, folder, run, run_kubectl  # noqa: F401  a fixture
from tests.support.cluster.controllers import ADMIN, PLATFORM, make_keys, policy_text
from tests.support.core.repository.repositories import RepoBuilder
from tests.support.devices.config.plans import describe
from tests.support.waiting import until

pytestmark = pytest.mark.timeout(600)

TELEMETRY = """\
iosxe:
  global:
    configuration:
      mdt_subscriptions:
        - id: 101
          update_policy_periodic: 500
          receivers: [{ip: 192.0.2.9, port: 57500, protocol: grpc-tcp}]
"""


async def test_a_project_reaches_netconfd(folder, netconfd, tmp_path):  # noqa: F811
    expected = max(
        Path(os.environ["GITOPS_CTL_NAC"]).glob("*/expected/*.xml"), key=lambda path: (path.stat().st_size, path)
    )
    name = expected.stem.lower()
    await run(folder, "up", "--devices", "lab", "--directory", str(folder.path))
    checkout = tmp_path / "checkout"
    shutil.copytree(expected.parents[1], checkout / "network", ignore=shutil.ignore_patterns("expected"))
    (checkout / "network/data/telemetry.nac.yaml").write_text(TELEMETRY)
    (checkout / ".git").mkdir()
    options = ("--write", str(checkout / "site"), "--namespace", "lab", "--drift-policy", "revert")
    # netconfd has no operational data, which the default check needs before it lets a write begin.
    await run(folder, "nac", "resolve", str(checkout / "network"), *options, "--checks", "report")

    # The other devices of the project have no CiscoDevice, and must not hold this one up.
    device = DOCUMENTS.format(address=netconfd.endpoint.address, port=netconfd.endpoint.port).partition("---")[0]
    keys, repo = make_keys(tmp_path, (PLATFORM, ADMIN)), RepoBuilder(tmp_path / "repo")
    files = {str(path.relative_to(checkout)): path.read_text() for path in checkout.rglob("*") if path.is_file()}
    files |= {POLICY_PATH: policy_text(keys), "site/device.yaml": device.replace("access-1", name)}
    repo.commit(files, author=f"{ADMIN} <{ADMIN}@example.net>", signer=keys[ADMIN])
    login = {key: value.decode() for key, value in netconfd.credentials.items()}
    secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "login"}, "stringData": login}
    run_kubectl(folder, "create", "-f", "-", text=json.dumps(secret))
    await run(
        folder, "bootstrap", repo.url, "--allow-file-url", "-n", "lab", "--path", "site", "--no-install", typed="y\n"
    )
    await until(lambda: run_kubectl(folder, "get", "gsync/main", "-o", "jsonpath={.status.held}"), timeout_s=60)
    run_kubectl(folder, "apply", "-f", "-", text=(await run(folder, "rights", "main", "-n", "lab")).out)
    await run(folder, "reconcile", "gsync/main", "-n", "lab")

    def read_finished_status():
        text = run_kubectl(folder, "get", f"iosxeconfig/{name}", "--ignore-not-found", "-o", "jsonpath={.status}")
        status = json.loads(text or "{}")
        return status if status.get("outcome", {}).get("result") in ("Applied", "Failed", "RolledBack") else None

    await until(read_finished_status, timeout_s=180)
    status = read_finished_status()
    assert (status["outcome"]["result"], status["transactionMode"]) == ("Applied", "ConfirmedCommit"), status["outcome"]
    running = netconfd.read()
    telemetry = running.find("{*}mdt-config-data")
    running.remove(telemetry)
    assert [telemetry.findtext(f".//{{*}}{leaf}") for leaf in ("period", "address")] == ["500", "192.0.2.9"]
    assert describe(parse_native(running)) == describe(parse_native(etree.parse(expected).getroot()))
