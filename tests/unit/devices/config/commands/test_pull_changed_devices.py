"""The check of a pull request resolves only the devices that it changes, and reports what a check of all would."""

from unittest import mock

import pytest

from gitops_ctl.app.checks import pull_request, raw_data
from gitops_ctl.app.stale_files.check import check_commit
from gitops_ctl.documents.nac.device import DeviceResolver
from gitops_ctl.git.source.checks.check import check_pull
from gitops_ctl.git.source.stale_request import StaleRequest
from gitops_ctl.workflows.projects import changed_devices
from tests.support.devices.config.nac_checkout import GROUP, PROJECT
from tests.support.git.source.checks import CheckHarness, build_forge_settings

SHARED = "nac/data/shared.yaml"
SW3, SW4, SW5 = (f"nac/data/sw{number}.yaml" for number in (3, 4, 5))
SWITCH = """\
iosxe:
  devices:
    - name: swN
      configuration:
        system: {hostname: swN}
        interfaces:
          vlans:
            - {id: 7, description: users, ipv4: {address: 192.0.2.N, address_mask: 255.255.255.0}}
"""
UNDEFINED_VRF = "iosxe: {global: {configuration: {interfaces: {loopbacks: [{id: 1, vrf_forwarding: RED}]}}}}\n"
COMMUNITY = "snmp_server: {snmp_communities: [{name: hunter2, permission: ro}]}\n        system:"


class Fleet:
    """Six switches in the base of a pull request. All have a warning about one shared line."""

    def __init__(self, checkout, directory):
        pull_request.register_device_checks()
        self.checkout = checkout
        checkout.write({f"nac/data/sw{n}.yaml": SWITCH.replace("N", str(n)) for n in range(3, 7)})
        checkout.write({SHARED: UNDEFINED_VRF})
        self.bench = CheckHarness.make(directory, **build_forge_settings())
        self.accept()
        self.cache = check_commit(StaleRequest(str(self.bench.scenario.repo.git_dir), self.bench.base)).cache

    def read(self, *, resolves):
        if resolves:
            self.checkout.resolve()
        return PROJECT | self.checkout.read_files("site") | self.checkout.read_files("nac/data")

    def accept(self, *, resolves=True):
        self.bench.accept(self.read(resolves=resolves))

    def check(self, *, resolves=True):
        """Return the code and the file of each finding, and the devices that were resolved."""
        head = self.bench.head(self.read(resolves=resolves), signer=self.bench.team["ann"])
        with mock.patch.object(DeviceResolver, "resolve", autospec=True, side_effect=DeviceResolver.resolve) as calls:
            report = check_pull(self.bench.order(head, completes=True, resolve_cache=self.cache))

        assert report == check_pull(self.bench.order(head, completes=True))
        with mock.patch.object(raw_data, "find_edited_devices", return_value=None):
            assert report == check_pull(self.bench.order(head, completes=True))
        findings = [(item.code[:6], item.place.partition(":")[0].split()[0]) for item in report.findings]
        return findings, {call.args[1].name for call in calls.call_args_list}


@pytest.fixture
def fleet(checkout, tmp_path_factory):
    return Fleet(checkout, tmp_path_factory.mktemp("forge"))


def test_an_edit_without_its_resolved_file_is_stale(fleet):
    fleet.checkout.edit(SW3, "users", "staff")
    assert fleet.check(resolves=False) == ([("GC1044", "site/sw3.yaml")], {"sw3"})


@pytest.mark.ci
@pytest.mark.parametrize(
    ("file", "old", "new", "resolves", "findings", "resolved"),
    [
        (SW3, "users", "staff", True, [], {"sw3"}),
        (SW3, "192.0.2.3", "192.0.2.5", True, [("GC1045", SW5)], {"sw3", "sw5"}),
        (SW3, "system:", COMMUNITY, True, [("GC1024", SW3)], {"sw3"}),
        ("site/sw4.yaml", "users", "staff", False, [("GC1044", "site/sw4.yaml")], {"sw4"}),
    ],
    ids=["valid", "address of another", "secret", "edited by hand"],
)
def test_an_edit_of_one_device_resolves_no_other_without_a_finding(fleet, file, old, new, resolves, findings, resolved):  # noqa: PLR0917
    fleet.checkout.edit(file, old, new)
    assert fleet.check(resolves=resolves) == (findings, resolved)


@pytest.mark.ci
@pytest.mark.parametrize(
    ("file", "old", "new"),
    [
        (GROUP, "users", "staff"),
        (SW3, "system:", "vrfs: [{name: RED}]\n        system:"),
        (SW3, "hostname:", "hostnam:"),
        (SW3, "name: sw3", "name: sw7"),
        ("site/sw4.yaml", "name: sw4", "name: sw5"),
    ],
    ids=["shared data", "shared warning", "error that hides it", "renamed device", "renamed object"],
)
def test_an_edit_that_can_concern_other_devices_resolves_all(fleet, file, old, new):
    fleet.checkout.edit(file, old, new)
    findings, resolved = fleet.check(resolves=False)
    assert findings
    assert {"sw1", "sw2", "sw4", "sw5", "sw6"} <= resolved


@pytest.mark.ci
def test_a_file_that_is_stale_in_the_base_is_reported_although_the_cache_is_older(fleet):
    fleet.checkout.edit(SW4, "users", "staff")
    fleet.accept(resolves=False)
    fleet.checkout.write({"nac/data/empty.yaml": "iosxe: {devices: []}\n"})
    assert fleet.check(resolves=False)[0] == [("GC1044", "site/sw4.yaml")]


@pytest.mark.ci
@pytest.mark.parametrize("wrong", ["hostnam: sw4", "hostname: ${missing}"], ids=["invalid", "unresolvable"])
def test_an_error_of_the_base_does_not_hide_a_resolved_file_that_is_edited_by_hand(fleet, wrong):
    fleet.checkout.edit(SW4, "hostname: sw4", wrong)
    fleet.accept(resolves=False)
    fleet.checkout.edit("site/sw5.yaml", "users", "staff")
    assert ("GC1044", "site/sw5.yaml") in fleet.check(resolves=False)[0]


@pytest.mark.ci
def test_findings_about_many_other_devices_take_one_resolve_of_them(fleet, monkeypatch):
    monkeypatch.setattr(changed_devices, "_MAX_SINGLE_RESOLVES", 0)
    fleet.checkout.edit(SW3, "192.0.2.3", "192.0.2.5")
    assert fleet.check() == ([("GC1045", SW5)], {f"sw{number}" for number in range(1, 7)})


@pytest.mark.ci
@pytest.mark.parametrize(
    "wrong", ["interfaces: 7", "interfaces: {vlans: [7]}", "interfaces: {vlans: [{id: [], ipv4: x}]}"]
)
def test_the_run_that_asks_for_devices_takes_a_resolved_file_of_any_shape(fleet, wrong):
    files = fleet.read(resolves=False)
    files["site/sw4.yaml"] = files["site/sw4.yaml"].partition("    inline:")[0] + f"    inline: {{{wrong}}}\n"
    head = fleet.bench.head(files, signer=fleet.bench.team["ann"])
    report = check_pull(fleet.bench.order(head, asks_first=True))
    assert report.only_asks or report.errors


@pytest.mark.ci
def test_a_secret_that_returns_is_new_although_the_cache_has_it(fleet):
    fleet.checkout.edit(SW3, "system:", COMMUNITY)
    fleet.accept()
    fleet.cache = check_commit(StaleRequest(str(fleet.bench.scenario.repo.git_dir), fleet.bench.base)).cache
    fleet.checkout.edit(SW3, COMMUNITY, "system:")
    fleet.accept()
    fleet.checkout.edit(SW3, "system:", COMMUNITY)
    assert ("GC1024", SW3) in fleet.check(resolves=False)[0]
