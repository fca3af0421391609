"""`gitops-ctl upgrade` on the lab's switches, where the answer is no, a check fails, or a colleague is needed."""

import json

import pytest

from gitops_ctl.lab.simulators.gnoi.package import write_image
from tests.support.cli.terminal import open_terminal
from tests.support.cluster.site import LAB, open_empty_site

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.timeout(900)]

IMAGE = f"{LAB}/cat9k_iosxe.17.15.04.SPA.bin"
ANSWERS = {r"Go on\? \[y/N\]: ": "y", r"^Approve .*\[y/N\]: ": "n"}


@pytest.fixture
def run(tmp_path):
    terminal = open_terminal(tmp_path, answers=ANSWERS)
    terminal.environment["GITOPS_CTL_DEVICE_PASSWORD"] = "lab-password"
    with open_empty_site(terminal):
        yield lambda line, code=0: terminal.enter(line, code=code)


def upgrade(run, words, code=0):
    run(f"gitops-ctl upgrade {words} --yes -o json > ~/result", code)
    return json.loads(run("cat ~/result"))


def plan_without_approval(run, home):
    running = write_image(home, "17.15.01.0.1.1700000000").path
    run("sed -i 's/name: voice/name: phones/' data/global.nac.yaml")
    planned = upgrade(run, f"{running} access-2 access-3 --plan-only")
    assert [(item["device"], item["order"]) for item in planned["devices"]] == [("access-3", "canary")]
    assert list(planned["leftOut"]) == ["access-2"]
    assert run("git diff --name-only") == "data/global.nac.yaml\n", "an edit of the data is not signed along"
    run("git restore data")

    run("gitops-ctl lab configure access-4 'vlan 77'")
    failed = upgrade(run, f"{IMAGE} --group access", 1)
    findings = [(item["device"], found["reason"]) for item in failed["devices"] for found in item["findings"]]
    assert (failed["result"], findings) == ("PreflightFailed", [("access-4", "UnsavedConfiguration")])

    run(f"gitops-ctl upgrade {IMAGE} --exclude access-4", 130)
    again = upgrade(run, f"{IMAGE} --exclude access-4 --plan-only")
    assert (again["result"], again.get("commit")) == ("AwaitingApproval", None)
    assert upgrade(run, "--cancel")["result"] == "Cancelled"
    assert run("git ls-files clusters/network/upgrades") == ""


def test_an_upgrade_goes_on_after_a_refusal_a_halt_and_a_review(run, tmp_path):
    run("gitops-ctl lab")
    run(f"gitops-ctl onboard --csv {LAB}/switches.csv --known-hosts {LAB}/known_hosts --yes")
    plan_without_approval(run, tmp_path)

    refused = write_image(tmp_path, "17.15.05.0.1.1760000000", incompatible=True).path
    assert upgrade(run, f"{refused} access-1 access-2 --soak 1s")["result"] == "Approved"
    assert "Halted" in run("gitops-ctl follow", 1)

    run("sed -i /distinctFromAuthor/d .gitops-ctl/trust.yaml")
    run("ssh-keygen -q -t ed25519 -N '' -f ~/colleague && gitops-ctl review on colleague --key ~/colleague.pub --yes")
    upgrade(run, IMAGE)  # the next proposal replaces this one
    assert upgrade(run, f"{IMAGE} access-1 --soak 1s")["approvers"] == ["colleague"]
    assert upgrade(run, "--approve", 1)["error"]["code"] == "GC1122"
    assert upgrade(run, "--approve --key ~/colleague")["result"] == "Proposed"
    assert "PREFLIGHT" in run("gitops-ctl review approve --yes")
    run("gitops-ctl follow")
    standings = {item["targetVersion"]: item["standing"] for item in upgrade(run, "")["upgrades"]}
    assert standings == {"17.15.05": "Cancelled", "17.15.04": "Succeeded"}
