"""A server that is in use turns packed storage on and off, and gets the worker of a release that does not know it."""

import sys
from collections import Counter
from dataclasses import replace

import pytest

from gitops_ctl.api.names import ANNOTATION_STORAGE_UNSET, CONDITION_PACKED_STORAGE, PACKED_KEY
from gitops_ctl.core.conditions import get_condition
from gitops_ctl.kube.resources import IOSXE_CONFIG, ROLE
from gitops_ctl.lab.simulators.iosxe.server import SwitchServer
from gitops_ctl.server.options import SystemOptions
from tests.support.cluster.server import NAMESPACE, run_server
from tests.support.cluster.site import Site, open_site
from tests.support.cluster.watched_site import DATA, WatchedSite, build_watched_switches
from tests.support.waiting import block_until

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.timeout(900)]

WRITES = ("edit-config", "commit", "save-config", "copy-config")
READERS = ("status", "follow", "plan", "diff", "explain sw0", "nac diff --observed", "report", "doctor")
ALL = {"sw0", "sw1", "sw2"}
WITH_LOW_THRESHOLD = """
import sys
from gitops_ctl.cli.main import run
from gitops_ctl.workflows.doctor import packing
packing.MANY_CONFIGS = 1
run(sys.argv[1:])
"""


class PackedSite(WatchedSite):
    """Counts the writes to each switch, and reads the configurations as the API server has them."""

    def __init__(self, site):
        super().__init__(site)
        self.writes = Counter()
        for switch in self.switches:
            switch.on_request = lambda request, name=switch.name: self._note(name, request)

    def _note(self, name, request):
        if request in WRITES:
            self.writes[name, request] += 1
        self._count(request)

    def restart(self, *, packed):
        """Change what the next start of the service reads, as `server install` does."""
        directory = self.server.directory
        replace(SystemOptions.load(directory), packed_storage=packed).save(directory)
        self.kill("supervisor")

    def read_configs(self):
        return {item["metadata"]["name"]: item for item in self.server.list_objects(IOSXE_CONFIG.path(NAMESPACE))}

    def wait_for(self, describe, expected):
        """Return once `describe` gives the expected value for each configuration that `expected` names."""

        def describe_all():
            return {name: describe(config) for name, config in self.read_configs().items() if name in expected}

        block_until(describe_all, holds=lambda found: found == expected, timeout_s=120)

    def wait_until_stored(self, names, *, packed):
        self.wait_for(describe_storage, dict.fromkeys(names, (packed, packed, True, "InSync")))

    def change(self):
        """Commit a change, and return once each switch has it."""
        self.commit("--enforce")
        self.wait_until_landed()


def is_packed(config):
    return PACKED_KEY in config["spec"]["source"]["inline"]


def is_announced(config):
    return get_condition(config["status"], CONDITION_PACKED_STORAGE) is not None


def describe_storage(config):
    status = config["status"]
    is_current = status["observedGeneration"] == status["grant"]["generation"] == config["metadata"]["generation"]
    return is_packed(config), is_announced(config), is_current, status["phase"]


def count_edits(site):
    return {name: count for (name, request), count in site.writes.items() if request == "edit-config"}


def run_readers(site):
    """Return the exit code of each command that reads the configurations. None may show the packed form."""
    results = {command: site.server.run(*command.split(), code=None) for command in READERS}
    assert [command for command, result in results.items() if PACKED_KEY in result.out] == []
    return {command: result.code for command, result in results.items()}


@pytest.fixture
def site(tmp_path):
    with open_site(tmp_path, build_watched_switches(3), server={}) as opened:
        yield PackedSite(opened)


def test_turning_it_on_and_off_writes_to_no_switch(site):
    site.change()
    site.change()
    writes = site.writes.copy()
    history = site.read_configs()["sw0"]["status"]["history"]

    site.restart(packed=True)
    site.wait_until_stored(ALL, packed=True)
    status = site.read_configs()["sw0"]["status"]
    assert (status["history"], "earlierHistory" in status) == (history[:1], True)
    assert site.writes == writes

    # One switch is paused, and another one is down.
    site.server.run("pause", "sw1")
    site.switches[2].set_power(is_on=False)
    site.restart(packed=False)
    site.wait_until_stored({"sw0"}, packed=False)
    site.wait_for(lambda config: "earlierHistory" in config["status"], dict.fromkeys(ALL, False))
    site.switches[2].set_power(is_on=True)
    site.server.run("resume", "--yes")
    site.server.run_kubectl("annotate", "--overwrite", "iosxeconfigs", "--all", "gitops-ctl.dev/requested-at=follow-1")
    site.wait_until_stored(ALL, packed=False)
    assert site.read_configs()["sw0"]["status"]["history"] == history
    assert site.writes == writes

    # The restart comes between the confirm and the save of the first switch, while the others wait.
    site.strike_at("save-config", 1, lambda: site.restart(packed=True))
    site.change()
    assert count_edits(site) == dict.fromkeys(ALL, 3)

    # A switch that was just written keeps its form until its data changes again.
    site.wait_for(is_announced, dict.fromkeys(ALL, True))
    site.change()
    site.wait_until_stored(ALL, packed=True)
    assert count_edits(site) == dict.fromkeys(ALL, 4)
    site.server.run("status")


def test_commands_and_backups_of_a_local_system_read_the_packed_form(tmp_path):
    with open_site(tmp_path, build_watched_switches(3)) as opened:
        site, run = PackedSite(opened), opened.run
        for name in ("first", "second"):
            opened.write("data/vlans.nac.yaml", DATA.format(name))
            run("commit", "--yes", "--enforce")
            run("follow")
        plain = site.read_configs()["sw0"]
        writes = site.writes.copy()

        run("down")
        run("up", "--packed-storage")
        site.wait_until_stored(ALL, packed=True)
        codes = run_readers(site)

        # A backup has the plain form, which every release restores.
        passphrase, backup = tmp_path / "passphrase", tmp_path / "site.age"
        passphrase.write_text("a passphrase for this backup")
        run("backup", str(backup), f"--passphrase-file={passphrase}")
        run("down", "--purge", "--yes")
        run("up", "--devices", NAMESPACE)
        run("restore", str(backup), f"--passphrase-file={passphrase}", "--yes")
        restored = site.read_configs()["sw0"]
        assert restored["spec"] == plain["spec"]
        assert [item["commit"] for item in restored["status"]["history"]] == [
            item["commit"] for item in plain["status"]["history"]
        ]
        assert site.writes == writes
        assert codes == dict.fromkeys(READERS, 0)


def test_the_first_onboard_packs_a_new_server_a_restore_keeps_that_and_the_option_wins(tmp_path):
    passphrase = tmp_path / "passphrase"
    passphrase.write_text("a passphrase for this backup")
    backup = (str(tmp_path / "site.age"), f"--passphrase-file={passphrase}")
    with SwitchServer() as network:
        with run_server(tmp_path / "old") as server:
            site = Site(server, network)
            devices = [site.add_switch(switch) for switch in build_watched_switches(1)]
            program = (sys.executable, "-c", WITH_LOW_THRESHOLD)
            server.onboard(devices, username=network.username, password=network.password, program=program)
            PackedSite(site).wait_until_stored({"sw0"}, packed=True)
            server.run("backup", *backup, f"--kubeconfig={server.directory.admin_kubeconfig}")

        with run_server(tmp_path / "new") as server:
            server.run("restore", *backup, "--yes", f"--kubeconfig={server.directory.admin_kubeconfig}")
            restored = PackedSite(Site(server, network))
            restored.wait_for(is_packed, {"sw0": True})

            restored.restart(packed=False)
            restored.wait_for(is_packed, {"sw0": False})
            assert ANNOTATION_STORAGE_UNSET not in str(server.list_objects(ROLE.path(NAMESPACE)))
