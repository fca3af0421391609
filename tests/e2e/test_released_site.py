"""The last release runs switches, while a commit, a rollout and a migration wait. It then gets today's gitops-ctl."""

import asyncio
from copy import deepcopy
from dataclasses import replace

import pytest

from gitops_ctl import __version__
from gitops_ctl.cli.nac.device_access import PASSWORD_VARIABLE
from gitops_ctl.core.json_value import get_list, get_str
from gitops_ctl.kube.resources import DEVICE, IOSXE_CONFIG, ROLLOUT, TALOS_OPERATION
from gitops_ctl.lab.simulators.gnoi.package import write_image
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.lab.simulators.iosxe.switch import SimulatedSwitch
from tests.compatibility.releases import LAST_RELEASE
from tests.support.cli.terminal import open_terminal
from tests.support.cluster.released_program import install_whole_release
from tests.support.cluster.site import open_empty_site
from tests.support.clusters.talos.running_cluster import run_cluster
from tests.support.devices.campus.network import build_xml, read_datastore
from tests.support.waiting import block_until

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.timeout(900)]

NAMES = ("access-1", "core")
READS = {"get", "get-config", "get-schema", "is-syncing", "create-subscription", "close-session"}
SCP = "<ip><scp><server><enable/></server></scp></ip>"
VALUES = """\
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: cilium, namespace: kube-system}
spec:
  chart:
    spec: {chart: cilium, version: 1.18.2, sourceRef: {kind: HelmRepository, name: cilium}}
  values:
    kubeProxyReplacement: false
"""


def start_switch_jobs(released, site, switches):
    """Enforce the switches, and plan an upgrade of the first one that nobody approves."""
    login = {PASSWORD_VARIABLE: site.network.password}
    released.run("onboard", "--yes", "-u", site.network.username, *map(site.add_switch, switches), environment=login)
    released.run("commit", "--yes", "--enforce")
    released.run("follow")
    image = write_image(site.home, "17.18.03.0.1.1").path
    released.run("upgrade", str(image), NAMES[0], "--plan-only", "--yes")


def commit_outage(released):
    """Shut the gateway of the hosts on core without a consent, and return that commit."""
    released.run("ticket", "core", "interface Vlan10", "shutdown")
    released.run("commit", "--yes")
    return released.enter("git rev-parse HEAD").strip()


def start_migration(released, site, cluster):
    """Begin a move to Cilium, whose values nobody deploys."""
    repository = replace(released, directory=site.home / "home-ops")
    repository.directory.mkdir()
    (repository.directory / "cilium.yaml").write_text(VALUES)
    (site.home / "talosconfig").write_text(cluster.talosconfig)
    repository.enter("git init -qb main && git add . && git commit -qm Start")
    repository.enter(
        "gitops-ctl cni import --talosconfig ~/talosconfig --talos-context north --no-forge --yes "
        f"--kubeconfig {cluster.api.kubeconfig}"
    )

    checkout = replace(released, directory=site.home / "home-ops-talos")
    checkout.run("cni", "kube-proxy", "replaced", code=2)
    checkout.run("commit", "--yes", "--push")


def read_statuses(site, resource):
    return [obj.get("status", {}) for obj in site.server.list_objects(resource.path())]


def read_waits(site):
    configs = read_statuses(site, IOSXE_CONFIG)
    return {
        "configs": [get_str(status, "grant", "reason") for status in configs],
        "outages": [list(get_list(status, "grant", "outageCommits")) for status in configs],
        "rollouts": [status["phase"] for status in read_statuses(site, ROLLOUT)],
        "migrations": [status.get("phase") for status in read_statuses(site, TALOS_OPERATION)],
    }


def read_plans(site):
    return [status["frozenPlan"] for status in read_statuses(site, ROLLOUT)]


def list_worker_releases(site):
    devices = [get_str(status, "workerReport", "release") for status in read_statuses(site, DEVICE)]
    return devices + [get_str(status, "observed", "release") for status in read_statuses(site, TALOS_OPERATION)]


def build_switches():
    access, core = (SimulatedSwitch(name, serial=f"FOC-{name}") for name in NAMES)
    access.edit(SCP)
    core.edit(build_xml("core"))
    access.save()
    core.save()
    return access, core


def list_writes(switch):
    commands = [command for command in switch.commands if not command.startswith(("show ", "dir "))]
    return [request for request in switch.requests if request not in READS] + commands


def restart_with_todays_program(site, switches):
    """Return once today's worker has read each switch."""
    site.run("verify", "HEAD")
    site.run("down")
    reads = [switch.requests.count("get-config") for switch in switches]

    site.run("up")
    block_until(lambda: list_worker_releases(site), holds=lambda found: found == [__version__] * 3, timeout_s=120)
    site.run("reconcile", "access-1")
    site.run("reconcile", "core", code=None)  # a held switch is not Ready
    for switch, earlier in zip(switches, reads, strict=True):
        assert switch.requests.count("get-config") > earlier


def upgrade_site(home, cluster):
    released = open_terminal(home, programs=install_whole_release(LAST_RELEASE.name, home / "released"))
    released.enter("git config --global user.name admin && git config --global user.email admin@example.net")
    access, core = switches = build_switches()

    with SwitchServer() as network, open_empty_site(open_terminal(home), network) as site:
        start_switch_jobs(released, site, switches)
        held = commit_outage(released)
        start_migration(released, site, cluster)
        waiting = {
            "configs": ["Completed", "ConsentRequired"],
            "outages": [[], [held]],
            "rollouts": ["AwaitingApproval"],
            "migrations": ["AwaitingCNIChange"],
        }
        block_until(lambda: read_waits(site), holds=waiting.__eq__, timeout_s=120)
        plans = read_plans(site)
        software = [deepcopy(switch.operational) for switch in switches]
        for switch in switches:
            switch.requests.clear()
            switch.commands.clear()

        restart_with_todays_program(site, switches)
        assert (read_waits(site), read_plans(site)) == (waiting, plans)
        assert (list_writes(access), list_writes(core)) == ([], [])
        assert [switch.operational for switch in switches] == software
        assert [machine.applies for machine in cluster.machines.values()] == [[], []]

        # Today's manager lets another change through, and still holds the outage.
        site.run("ticket", "access-1", "vlan 77", "name phones")
        site.run("commit", "--yes")
        site.run("follow")
        assert read_datastore(access.peek_running()).vlans[77] == "phones"
        assert (read_waits(site)["outages"], list_writes(core)) == ([[], [held]], [])

        site.run("consent", "waiting", "--only", "outage", code=2)
        site.run("commit", "--yes")
        site.run("follow")
        assert read_datastore(core.peek_running()).shut_gateways == {10}


async def test_the_upgrade_writes_to_no_device_and_what_waited_still_waits(tmp_path):
    async with run_cluster(tmp_path / "cluster") as cluster:
        await asyncio.to_thread(upgrade_site, tmp_path / "home", cluster)
