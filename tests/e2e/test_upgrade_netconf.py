"""`gitops-ctl upgrade` on the lab's switches, which have no gNOI: from a first plan to an upgrade under review.

The tests share one site and run in this order. Each also passes alone.
"""

import json
import re
from dataclasses import replace

import pytest

from gitops_ctl.api.names import SYSTEM_NAMESPACE
from gitops_ctl.kube.resources import CONFIG_MAP, DEVICE, GIT_SOURCE
from gitops_ctl.lab.simulators.gnoi.package import write_image
from tests.support.cli.everyday_jobs import JOBS, UPGRADE, do_job, open_reader_site
from tests.support.cli.installed import ROOT
from tests.support.cluster.server import NAMESPACE
from tests.support.cluster.site import LAB
from tests.support.waiting import block_until

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.timeout(900)]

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


def upgrade(site, words, code=0):
    site.enter(f"gitops-ctl upgrade {words} --yes -o json > ~/result", code=code)
    return json.loads((site.home / "result").read_text())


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


def read_fleet_limit(site):
    maps = {item["metadata"]["name"]: item for item in site.server.list_objects(CONFIG_MAP.path(SYSTEM_NAMESPACE))}
    return json.loads(maps["gitops-ctl-topology-policy"]["data"]["policy.json"])["globalMaxUnavailable"]


def test_a_plan_is_not_approved_with_plan_only_after_a_failed_check_or_if_the_answer_is_no(site):
    running = write_image(site.home, "17.15.01.0.1.1700000000").path
    site.enter("sed -i 's/name: voice/name: phones/' data/global.nac.yaml")
    planned = upgrade(site, f"{running} access-2 access-3 --plan-only")
    assert [(item["device"], item["order"]) for item in planned["devices"]] == [("access-3", "canary")]
    assert list(planned["leftOut"]) == ["access-2"]
    assert site.enter("git diff --name-only") == "data/global.nac.yaml\n", "an edit of the data is not signed along"
    site.enter("git restore data")

    site.enter("gitops-ctl lab configure access-4 'vlan 77'")
    failed = upgrade(site, f"{IMAGE} --group access", 1)
    findings = [(item["device"], found["reason"]) for item in failed["devices"] for found in item["findings"]]
    assert (failed["result"], findings) == ("PreflightFailed", [("access-4", "UnsavedConfiguration")])

    refusing = replace(site.terminal, answers={r"Go on\? \[y/N\]: ": "y", r"^Approve .*\[y/N\]: ": "n"})
    refusing.enter(f"gitops-ctl upgrade {IMAGE} --exclude access-4", code=130)
    again = upgrade(site, f"{IMAGE} --exclude access-4 --plan-only")
    assert (again["result"], again.get("commit")) == ("AwaitingApproval", None)
    assert upgrade(site, "--cancel")["result"] == "Cancelled"
    assert site.enter("git ls-files clusters/network/upgrades") == ""

    # The next test needs a saved configuration again.
    site.enter("gitops-ctl lab configure access-4 'no vlan 77'")


@pytest.mark.ci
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


def test_the_other_everyday_jobs_still_work(site):
    site.run("lab", "configure", "access-1", "no vlan 10")
    site.run("commit", "--yes", "--enforce", "--allow-unconfirmed", "access-4", "-m", "Enforce")
    site.run("follow")
    assert "vlan 10\n name users" in site.read_lab_switch("access-1")

    do_job(site, "Change the password of gitops-ctl", commands=1)
    assert "access-2: Applied" in do_job(site, "Replace a dead switch", commands=2)[-1]
    do_job(site, "Rename a switch", commands=2)
    do_job(site, "Retire a switch", commands=2)
    assert "hostname floor-3" in site.read_lab_switch("access-3").splitlines()


def test_the_fleet_policy_of_the_manual_replaces_the_default_one(site):
    site.enter("gitops-ctl trust add-rule --verb policy --kind ConfigMap --role policy-admin", code=None)
    site.run("commit", "--yes", "-m", "Allow changes of the fleet policy")
    section = (ROOT / "docs/reference/rollout-documents.md").read_text().partition("### Replace the default policy")[2]
    (policy,) = re.findall(r"(?s)```yaml\n(.*?)```", section.partition("\n### ")[0])
    site.write("clusters/network/policy.yaml", policy)
    site.enter("git add clusters/network/policy.yaml")
    site.run("commit", "--yes", "-m", "Allow four unavailable devices")
    site.run("follow", "--timeout", "30", code=1)
    assert read_fleet_limit(site) == 1

    kubectl = f"{site.server.wait_for_state().kubectl} --kubeconfig={site.server.directory.admin_kubeconfig}"
    site.enter(f"gitops-ctl rights main -n {NAMESPACE} | {kubectl} apply --server-side --force-conflicts -f -")
    site.run("reconcile", "gsync/main", "-n", NAMESPACE)
    block_until(lambda: read_fleet_limit(site) == 4, timeout_s=90)
    block_until(lambda: site.run("status", code=None).code == 0, timeout_s=90)


def test_another_upgrade_goes_on_after_a_halt_and_a_review(site):
    refused = write_image(site.home, "17.15.05.0.1.1760000000", incompatible=True).path
    image = write_image(site.home, "17.15.06.0.1.1770000000").path
    block_until(lambda: not has_node_worker(site), timeout_s=90)
    site.run("server", "add-image", str(image))
    assert not has_node_worker(site)

    assert upgrade(site, f"{refused} access-1 access-2 --soak 1s")["result"] == "Approved"
    assert "Halted" in site.run("follow", code=1).out

    site.enter("sed -i /distinctFromAuthor/d .gitops-ctl/trust.yaml")
    site.enter("ssh-keygen -q -t ed25519 -N '' -f ~/colleague")
    site.enter("gitops-ctl review on colleague --key ~/colleague.pub --yes")
    upgrade(site, image)  # the next proposal replaces this one
    assert upgrade(site, f"{image} access-2 --soak 1s")["approvers"] == ["colleague"]
    assert upgrade(site, "--approve", 1)["error"]["code"] == "GC1122"
    assert upgrade(site, "--approve --key ~/colleague")["result"] == "Proposed"
    assert "PREFLIGHT" in site.run("review", "approve", "--yes").out
    site.run("follow")

    standings = {item["targetVersion"]: item["standing"] for item in upgrade(site, "")["upgrades"]}
    standings.pop("17.15.04", None)  # of an earlier test
    assert standings == {"17.15.05": "Cancelled", "17.15.06": "Succeeded"}
    assert read_upgrade_phases(site, "17.15.06") == {"access-2": "Succeeded"}
    assert_nothing_is_left_over(site, image)
