"""An onboarded campus changes several switches at a time after one edit, and never two that depend on each other."""

import re
import threading
from functools import partial
from itertools import combinations

import pytest

from gitops_ctl.lab.simulators.cables import connect_devices
from tests.support.cluster.server import NAMESPACE
from tests.support.cluster.site import open_site
from tests.support.cluster.watched_site import WatchedSwitch
from tools.bench.campus import wait_for_neighbors

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.timeout(600)]

UPLINKS, ACCESSES = ("dist-a", "dist-b"), tuple(f"access-{number}" for number in range(7))
ACL = """\
iosxe:
  global:
    configuration:
      access_lists:
        standard: [{name: guests, entries: [{sequence: 10, action: permit, host: 192.0.2.1}]}]
"""
BANNER = "iosxe: {global: {configuration: {banner: {motd: Authorized use only}}}}\n"


class WriteLog:
    """The sets of switches that were between an edit and its save at the same time."""

    def __init__(self):
        self.together, self._writing, self._lock = [], set(), threading.Lock()

    def note(self, name, request):
        with self._lock:
            if request == "edit-config":
                self._writing.add(name)
                self.together.append({*self._writing})
            elif request == "save-config":
                self._writing.discard(name)


def build_campus(log):
    switches = {name: WatchedSwitch(name, partial(log.note, name)) for name in (*UPLINKS, *ACCESSES)}
    for switch in switches.values():
        switch.edit('<lldp xmlns="http://cisco.com/ns/yang/Cisco-IOS-XE-lldp"><run/></lldp>')
        switch.save()
    for port, access in enumerate(ACCESSES, 1):
        for side, uplink in enumerate(UPLINKS, 1):
            connect_devices(
                switches[access], f"GigabitEthernet1/0/{side}", switches[uplink], f"GigabitEthernet1/0/{port}"
            )
    return list(switches.values())


def test_one_setting_gives_waves_that_follow_the_cabling(tmp_path):
    log = WriteLog()
    with open_site(tmp_path, build_campus(log), server={}) as site:
        wait_for_neighbors(site.server, timeout_s=120)
        site.write("data/banner.nac.yaml", BANNER)
        preview = site.run("commit", "--yes", "--push", "--enforce").out
        assert "9 devices are written in 5 waves" in preview  # a quarter is two
        site.run("follow")
        assert max(map(len, log.together)) <= 2

        log.together.clear()
        sync = site.checkout / f"clusters/{NAMESPACE}/sync.yaml"
        sync.write_text(re.sub(r"devicesAtOnce: .*", "devicesAtOnce: 4", sync.read_text()))
        site.write("data/acl.nac.yaml", ACL)
        preview = site.run("commit", "--yes", "--push").out
        followed = site.run("follow").out

    assert [len(line.split(",")) for line in re.findall(r"^  \d\. (.*)", preview, re.MULTILINE)] == [1, 2, 4, 1, 1]
    assert re.search(r"^Progress: \d of 9 devices done, \d being written; about .* left", followed, re.MULTILINE)
    assert log.together[0] == {"access-0"}
    # The canary ends before the second device begins.
    assert [len(names) for names in log.together[:2]] == [1, 1]
    assert 2 < max(map(len, log.together)) <= 4
    assert {name for names in log.together for two in combinations(names, 2) for name in two} <= {*ACCESSES}
