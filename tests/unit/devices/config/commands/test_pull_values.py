"""The check of a pull request stops at a new secret or a cut value, in any of its commits, and never shows it."""

import re
import shlex

import pytest
import yaml

from gitops_ctl.app.checks import pull_request
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.git.source.checks.check import check_pull
from gitops_ctl.git.source.checks.model import encode_report
from tests.support.devices.config.nac_checkout import build_config
from tests.support.git.source.checks import CheckHarness, build_forge_settings

pytestmark = pytest.mark.ci

SECRET = ErrorCode.PLAIN_SECRET.label
CUT = ErrorCode.VALUE_CUT.label
CONFIG = "clusters/sw1.yaml"
DATA = "nac/data/sw.nac.yaml"
COMMUNITY = {"snmp_server": {"snmp_communities": [{"name": "tulip", "permission": "ro"}]}}
WITH_COMMUNITY = {CONFIG: yaml.safe_dump(build_config(COMMUNITY))}
WITHOUT = {CONFIG: yaml.safe_dump(build_config({"system": {"hostname": "one"}}))}
DEVICE = "iosxe:\n  devices:\n    - name: sw\n      configuration:\n        {}\n"


@pytest.fixture
def bench(tmp_path):
    pull_request.register_device_checks()
    return CheckHarness.make(tmp_path, **build_forge_settings())


def propose(bench, *commits, at=""):
    for number, files in enumerate(commits):
        written = {path: text for path, text in files.items() if text is not None}
        deleted = tuple(files.keys() - written.keys())
        at = bench.head(
            written, delete=deleted, signer=bench.team["ann"], at=at, branch=f"topic-{bench.orders}-{number}"
        )
    return at


def judge(bench, head, **members):
    """Return the gate's errors."""
    report = check_pull(bench.order(head, **members))
    assert b"tulip" not in encode_report(report)
    return [item for item in report.findings if item.severity == "error" and item.code.startswith((SECRET, CUT))]


@pytest.mark.parametrize("is_fork", [pytest.param(False, marks=pytest.mark.quick), True])
def test_a_new_community_fails_the_check(bench, is_fork):
    (error,) = judge(bench, propose(bench, WITH_COMMUNITY), is_fork=is_fork)
    assert (error.place, "rotate" in error.message) == (CONFIG, True)


@pytest.mark.parametrize(
    "text",
    [
        DEVICE.format(str(COMMUNITY)),
        DEVICE.format("system: {enable_secret: tulip, [}"),
        "iosxe: {device_groups: [{name: unused, configuration: {system: {enable_secret: tulip}}}]}",
        "catalyst_center:\n  network_settings:\n    device_credentials:\n      cli_credentials:\n"
        "        - {name: a, password: tulip}\n",
        "apiVersion: v1\nkind: Secret\nmetadata: {name: a}\nstringData: {key: tulip}\n",
        "apiVersion: cisco.vk/v1alpha1\nkind: CiscoDevice\nmetadata: {name: a}\n"
        "spec: {driver: XE, address: 192.0.2.1, username: a, password: tulip}\n",
    ],
    ids=["data", "broken data", "an unused group", "a controller", "a Secret", "a CiscoDevice"],
)
def test_a_secret_that_a_later_commit_removes_fails_the_check(bench, text):
    head = propose(bench, {DATA: text}, {DATA: None, **WITHOUT})
    (error,) = judge(bench, head)
    assert bench.scenario.repo.git("rev-parse", f"{head}~")[:12] in error.message


def test_the_hint_leads_to_a_branch_that_passes(bench):
    head = propose(bench, WITH_COMMUNITY, WITHOUT)
    (error,) = judge(bench, head)

    repo = bench.scenario.repo
    repo.branch("again", at=head)
    repo.git(*shlex.split(re.search(r"`git (.*?)`", error.hint)[1]))
    assert check_pull(bench.order(repo.commit({}, signer=bench.team["ann"], message="again"))).errors == 0


def test_a_cut_value_fails_the_check_until_a_commit_corrects_it(bench):
    cut = {DATA: DEVICE.format("snmp_server:\n          location: Rack #12")}
    assert [error.code.split()[0] for error in judge(bench, propose(bench, cut))] == [CUT]
    assert judge(bench, propose(bench, cut, {DATA: cut[DATA].replace("Rack #12", '"Rack #12"')})) == []


def test_what_the_base_has_may_move_and_be_copied(bench):
    data = DEVICE.format("system:\n          enable_secret: rose #1")
    bench.accept({**WITH_COMMUNITY, DATA: data})
    copy = {"clusters/sw2.yaml": WITH_COMMUNITY[CONFIG].replace("sw1", "sw2")}
    moved = {CONFIG: None, "clusters/moved.yaml": WITH_COMMUNITY[CONFIG], DATA: None, "nac/data/moved.yaml": data}
    assert judge(bench, propose(bench, copy, moved)) == []


def test_the_template_of_a_secret_in_a_chart_passes(bench):
    template = 'apiVersion: v1\nkind: Secret\nmetadata: {name: a}\nstringData: {key: "{{ .Values.key }}"}\n'
    assert judge(bench, propose(bench, {"chart/templates/secret.yaml": template})) == []


def test_a_recovery_does_not_fail_for_the_secret_of_a_rejected_commit(bench):
    rejected = bench.head(WITH_COMMUNITY, branch="rejected")
    assert judge(bench, propose(bench, {CONFIG: None}, at=rejected), rejected_tip=rejected) == []
