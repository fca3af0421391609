"""`gitops-ctl upgrade` on the lab's switches, which have no gNOI."""

import json
import re

import pytest

from gitops_ctl.kube.resources import DEVICE, GIT_SOURCE
from tests.support.cli.everyday_jobs import JOBS, UPGRADE, open_reader_site
from tests.support.cluster.server import NAMESPACE
from tests.support.cluster.site import LAB
from tests.support.waiting import block_until

pytestmark = [pytest.mark.e2e, pytest.mark.ci, pytest.mark.timeout(900)]

IMAGE = f"{LAB}/cat9k_iosxe.17.15.04.SPA.bin"
SWITCHES = {"dist-1", "access-1", "access-2", "access-3", "access-4"}
UPGRADES = f"/apis/ops.cisco.vk/v1alpha1/namespaces/{NAMESPACE}/iosxesoftwareupgrades"
KUBERNETES_WORDS = re.compile(
    r"(?i)\b(kube\w*|namespaces?|cluster|objects?|spec|Syncs?|Pods?|Nodes?|taint\w*|RBAC|reconcile\w*|ConfigMap"
    r"|ServiceAccount|GitSource|CiscoDevice|IOSXE(?:Config|Software)\w*)\b"
)


@pytest.fixture(scope="module")
def site(wheel_programs, tmp_path_factory):
    """The switches are onboarded, and not enforced."""
    with open_reader_site(tmp_path_factory.mktemp("home"), wheel_programs) as opened:
        for line in JOBS["Get a network to try them on"][:2]:
            opened.enter(line)
        yield opened


def has_node_worker(site):
    return "worker-node" in site.server.wait_for_state().processes


def list_device_phases(site):
    return {device["status"]["phase"] for device in site.server.list_objects(DEVICE.path(NAMESPACE))}


def read_upgrade_phases(site, version):
    upgrades = [item for item in site.server.list_objects(UPGRADES) if item["spec"]["targetVersion"] == version]
    return {item["spec"]["deviceRef"]["name"]: item.get("status", {}).get("phase") for item in upgrades}


def is_delivered(site):
    (source,) = site.server.list_objects(GIT_SOURCE.path(NAMESPACE))
    return next(item["status"] for item in source["status"]["conditions"] if item["type"] == "Delivered") == "True"


def assert_nothing_is_left_over(site, image):
    """The system keeps one copy of the image and no partial one, and has proposed nothing."""
    events = site.server.list_objects(f"/api/v1/namespaces/{NAMESPACE}/events")
    assert events
    assert "PlanningFailed" not in {event["reason"] for event in events}
    assert json.loads(site.server.run_kubectl("get", "proposals", "-o", "json").out)["items"] == []

    stored = [file.read_bytes() for file in site.server.directory.images.iterdir()]
    given = {file.read_bytes() for file in (*site.home.glob("*.bin"), site.home / IMAGE.removeprefix("~/"))}
    assert (stored.count(image.read_bytes()), set(stored) <= given) == (1, True)
    assert list(site.server.directory.devices.glob("*/*/spool/*")) == []


def test_the_four_commands_of_the_manual_upgrade_five_switches_without_a_kubernetes_word(site):
    before = site.read_lab_switch("access-1")
    block_until(lambda: not has_node_worker(site), timeout_s=90)
    assert list_device_phases(site) == {"Ready"}
    assert len(JOBS[UPGRADE]) == 4
    start, follow_canary, resume, follow_rest = JOBS[UPGRADE]
    site.terminal.transcript = ""

    planned = site.enter(start)
    assert len(re.findall(r"(?m)^\S+ +C9300\S+ .* Passed$", planned)) == 5
    assert (has_node_worker(site), list_device_phases(site)) == (True, {"Ready"})
    block_until(lambda: read_upgrade_phases(site, "17.15.04"), timeout_s=90)
    assert not is_delivered(site) or read_upgrade_phases(site, "17.15.04") == {"access-1": "Succeeded"}

    canaries = site.enter(follow_canary)
    site.enter(resume)
    rest = site.enter(follow_rest)
    upgraded = [set(re.findall(r"(?m)^(\S+): upgraded$", shown)) for shown in (canaries, rest)]
    assert upgraded == [{"access-1"}, SWITCHES]
    assert "5 of 5" in rest
    assert read_upgrade_phases(site, "17.15.04") == dict.fromkeys(SWITCHES, "Succeeded")

    # The node worker runs only while a rollout needs it.
    block_until(lambda: is_delivered(site) and not has_node_worker(site), timeout_s=90)
    assert list_device_phases(site) == {"Ready"}
    assert re.search(r"(?m)^upgrade +to-17-15-04\S* +True +Succeeded", site.run("status").out)
    assert KUBERNETES_WORDS.findall(site.terminal.transcript) == []
    site.run("doctor")
    assert site.enter("git status --porcelain") == ""
    assert site.read_lab_switch("access-1") == before
    assert_nothing_is_left_over(site, site.home / IMAGE.removeprefix("~/"))

    commits = site.count_commits()
    assert '"result": "UpToDate"' in site.enter(f"{start} -o json")
    assert site.count_commits() == commits
