"""Two device worker Pods upgrade a switch, with an image from a server that has a private CA."""

from collections.abc import AsyncIterator
from dataclasses import replace
from pathlib import Path

import pytest
import yaml

from gitops_ctl.core.clock import SystemClock
from gitops_ctl.lab.demo.environment import build_secret
from gitops_ctl.lab.demo.repository import load_example_documents
from gitops_ctl.lab.demo.rollout.repository import (
    FIRST,
    NAMESPACE,
    list_example_switches,
    point_to_simulator,
    render_rollout,
)
from gitops_ctl.lab.simulators.iosxe.state import DeviceFile
from gitops_ctl.lab.simulators.switches import SimulatedFleet
from gitops_ctl.server.certificates import write_ssh_key
from tests.support.pods.cluster import DEADLINE_S, PodCluster, read_commands
from tests.support.pods.repository import Repository
from tests.support.pods.workers import NETWORK_WORKER, NODE_WORKER, add_rules, format_pod, grant_rights, wait_for_field
from tests.support.waiting import until

pytestmark = pytest.mark.timeout(900)

NAME = "access-a1"
RELEASE = replace(FIRST, device=NAME)
ROLLOUT = f"xerollout/{RELEASE.name} -n {NAMESPACE}"


@pytest.fixture
async def fleet(cluster: PodCluster, tmp_path: Path) -> AsyncIterator[SimulatedFleet]:
    switches = SimulatedFleet(tmp_path / "switches", clock=SystemClock(), address=cluster.address)
    await switches.start([item for item in list_example_switches({}) if item.name == NAME], [RELEASE.image])
    yield switches
    await switches.stop()


async def give_access(cluster: PodCluster, fleet: SimulatedFleet, directory: Path) -> None:
    (directory / "ca.crt").write_bytes(fleet.ca_file.read_bytes())
    (command,) = read_commands("reference/rollout-documents.md", "A private CA")
    await cluster.run(command, cwd=directory)
    login, tls = fleet.build_login_secret(NAME), fleet.build_tls_secret()
    await cluster.apply(build_secret(NAMESPACE, NAME, login), build_secret(NAMESPACE, "access-tls", tls))


async def request_upgrade(repository: Repository, fleet: SimulatedFleet) -> None:
    await repository.init(NAMESPACE)
    write_ssh_key(repository.home / "approver")
    person = f"second --key {repository.home}/approver.pub --role approver --email second@example.net"
    await repository.run(f"gitops-ctl trust add-person {person}", code=2)
    await add_rules(repository, "--verb topology --verb plan --role author", "--verb approve --role approver")
    await repository.bootstrap(NAMESPACE)
    device = point_to_simulator(load_example_documents("clusters/campus/inventory/zone-a.yaml")[0], fleet.ports)
    upgrade = render_rollout(RELEASE, fleet.images[RELEASE.image.name])
    await repository.push({"device.yaml": yaml.safe_dump(device), RELEASE.file: upgrade})
    await grant_rights(repository, NAMESPACE)


async def approve(repository: Repository) -> None:
    rollout = await wait_for_field(repository.cluster, ROLLOUT, ".status.frozenPlan.hash")
    await repository.run(
        f"gitops-ctl rollout approve {RELEASE.file} planHash={rollout['status']['frozenPlan']['hash']}", code=2
    )
    signer = f"-c user.signingKey={repository.home}/approver -c user.email=second@example.net"
    await repository.run(f"git {signer} commit -S -a -m Approve && git push")
    await repository.run(f"gitops-ctl reconcile gsrc/main -n {NAMESPACE} --no-wait")


async def test_an_upgrade_ends_with_each_request_sent_once_though_its_pod_is_lost_during_the_reload(
    cluster: PodCluster, repository: Repository, fleet: SimulatedFleet, tmp_path: Path
) -> None:
    switch = DeviceFile(tmp_path / f"switches/{NAME}.json")
    with switch.change() as state:
        state["gnoi"]["rebootS"] = 3600
    await give_access(cluster, fleet, tmp_path)
    await request_upgrade(repository, fleet)
    await approve(repository)

    async def is_reloading() -> bool:
        return switch.read()["gnoi"]["reboot"] is not None

    await until(is_reloading, what="the switch reloads", timeout_s=DEADLINE_S)
    old = await cluster.wait_for_pod(NAMESPACE, NETWORK_WORKER)
    journal = (await cluster.get(f"ciscodevice/{NAME} -n {NAMESPACE}"))["status"]["workerReport"]["journal"]
    await cluster.kill_pod(old)
    await cluster.kubectl(f"delete {format_pod(old)}")
    with switch.change() as state:
        state["gnoi"]["reboot"]["until"] = 0

    await wait_for_field(cluster, ROLLOUT, ".status.phase", "Succeeded")
    state, new = switch.read(), await cluster.wait_for_pod(NAMESPACE, NETWORK_WORKER)
    assert (state["running"], state["autoAbort"]) == (RELEASE.image.version, None)
    assert [call["method"] for call in state["mutations"]] == ["Install", "Activate"]
    assert len(state["commits"]) == 1
    report = (await cluster.get(f"ciscodevice/{NAME} -n {NAMESPACE}"))["status"]["workerReport"]
    assert (report["podUID"], report["journal"]["id"]) == (new["metadata"]["uid"], journal["id"])
    cluster.record("a software upgrade from an HTTPS server with a private CA, with a Pod lost in the reload", new)
    cluster.record("the Node of a switch", await cluster.wait_for_pod(NAMESPACE, NODE_WORKER))
