"""`nac diff`, and the same changes in the comment on a pull request."""

import pytest
import yaml

from gitops_ctl.api.names import ANNOTATION_OWNER_ID
from gitops_ctl.app.checks import pull_request
from gitops_ctl.app.controllers import PULL_CHECK_MODULE
from gitops_ctl.core.redact import REDACTED
from gitops_ctl.devices.config.explain.device_diff import UNKNOWN_WRITE_NOTE
from gitops_ctl.documents.nac.writer import format_yaml
from gitops_ctl.git.source.checks.check import check_pull
from gitops_ctl.git.source.checks.messages import MAX_COMMENT_LENGTH
from gitops_ctl.git.source.checks.messages import format_comment as comment_of
from gitops_ctl.git.source.checks.previews import MAX_DEVICE_GROUPS, MAX_GROUP_LINES
from gitops_ctl.git.source.checks.sandbox import CheckSandbox
from tests.support.cluster.listed_cluster import listed_cluster
from tests.support.devices.config.nac_checkout import DEVICES, GROUP, PROJECT, build_config
from tests.support.git.source.checks import CheckHarness

pytestmark = pytest.mark.ci

RENAME = "~ vlan.vlans[id=10].name: users -> staff"
OBSERVED = {"operation": "update", "path": "/vlan/vlan-list[id=10]/name", "desired": "users", "observed": "guests"}
CLI = "name: sw2\n      cli_templates: [{name: extra, content: unusual tr0ub4dor}]"


def test_a_clean_checkout_has_no_difference(resolved):
    done = resolved.run("nac", "diff", "-o", "json")
    assert (done.code, done.json["devices"]) == (0, [])


def test_an_edit_of_raw_data_shows_before_it_is_resolved_and_is_folded(resolved):
    resolved.edit(GROUP, "users", "staff")
    resolved.edit(DEVICES, "name: sw2", "name: sw2\n      configuration: {system: {hostname: two}}")
    done = resolved.run("nac", "diff")
    assert done.code == 2
    assert done.out.splitlines()[:5] == ["sw1, sw2:", f"  {RENAME}", "", "sw2:", "  + system.hostname: two"]
    assert "  ~ /vlan/vlan-list[id=10]/name: users -> staff" in resolved.run("nac", "diff", "-o", "yang").out
    assert resolved.run("nac", "diff", "--no-fold").out.count(RENAME) == 2


def test_a_key_of_a_diff_can_be_explained(resolved):
    port = "configuration: {interfaces: {ethernets: [{type: GigabitEthernet, id: 1/0/7.5, description: desk}]}}"
    resolved.edit(DEVICES, "name: sw2", f"name: sw2\n      {port}")
    (change,) = resolved.run("nac", "diff", "-o", "json").json["devices"][0]["data"]
    done = resolved.run("nac", "explain", "nac", change["key"], "--device", "sw2", "-o", "json")
    assert [value["value"] for value in done.json["values"]] == ["desk"]


def test_two_commits_are_compared_for_one_device(resolved):
    resolved.edit(GROUP, "users", "staff")
    resolved.resolve()
    resolved.commit()
    (device,) = resolved.run("nac", "diff", "--from", "HEAD~", "--to", "HEAD", "--device", "SW2", "-o", "json").json[
        "devices"
    ]
    change = {"operation": "update", "path": "/vlan/vlan-list[id=10]/name", "old": "users", "new": "staff"}
    assert (device["device"], device["changes"]) == ("sw2", [{**change, "pointer": "/vlan/vlans/1/name"}])


def test_a_repository_without_resolved_files_is_compared_by_its_data(checkout):
    checkout.commit()
    checkout.edit(GROUP, "users", "staff")
    assert checkout.run("nac", "diff", "-o", "name").out == "sw1\nsw2\n"


def test_another_order_or_spelling_is_no_difference(resolved):
    resolved.edit(GROUP, "id: 10", 'id: "10"')
    resolved.edit(DEVICES, "usernames:", "usernames:\n            - {name: first}")
    (device,) = resolved.run("nac", "diff", "-o", "json").json["devices"]
    assert [change["path"] for change in device["changes"]] == ["/username[name=first]"]


def test_secrets_and_cli_blocks_are_named_and_not_shown(resolved):
    resolved.edit(DEVICES, "!env OPERATOR_SECRET", "tr0ub4dor")
    resolved.edit(DEVICES, "name: sw2", CLI)
    done = resolved.run("nac", "diff", "-o", "json")
    first, second = done.json["devices"]
    assert [(change["old"], change["new"]) for change in first["changes"]] == [(REDACTED, REDACTED)]
    assert "extra" in second["notes"][0]
    assert "tr0ub4dor" not in done.out + done.err


def test_a_removed_device_loses_no_configuration(resolved):
    resolved.edit(DEVICES, "name: sw2", "name: sw2\n      managed: false")
    (device,) = resolved.run("nac", "diff", "-o", "json").json["devices"]
    assert (device["device"], len(device["notes"]), device["changes"]) == ("sw2", 1, [])


@pytest.mark.parametrize(
    ("edit", "arguments", "label"),
    [
        ((GROUP, "id: 10", "id: 5000"), (), "GC1043"),
        (("site/sw2.yaml", "spec:", "spec: ["), (), "GC1001"),
        (None, ("--device", "sw9"), "GC2006"),
        (None, ("--from", "nowhere"), "GC2006"),
    ],
)
def test_what_cannot_be_compared_is_an_error_not_a_difference(resolved, edit, arguments, label):
    if edit:
        resolved.edit(*edit)
    done = resolved.run("nac", "diff", *arguments)
    assert (done.code, done.out) == (1, "")
    assert label in done.err


@pytest.mark.parametrize(("total", "generation", "code"), [(0, 2, 0), (70, 2, 2), (0, 1, 1)])
def test_the_last_observation_is_read_from_the_status(checkout, tmp_path, total, generation, code):
    entry = {"operation": "update", "path": "/vlan/vlan-list[id=10]/name", "desired": "staff", "observed": "users"}
    config = build_config({})
    config["metadata"] |= {"generation": 2, "uid": "u"}
    config["status"] = {
        "plan": {"generation": generation, "digest": "sha256:" + "0" * 64},
        "drift": {"total": total, "entries": [entry] if total else []},
    }
    listing = {"kind": "List", "metadata": {"resourceVersion": "1"}, "items": [config]}
    with listed_cluster(tmp_path, {}, reads={"/apis/config.cisco.vk/v1alpha1/iosxeconfigs": listing}) as kubeconfig:
        done = checkout.run("nac", "diff", "--observed", "--kubeconfig", str(kubeconfig))
    assert done.code == code, done.err
    assert (RENAME in done.out, "70" in done.out) == (bool(total), bool(total))


def test_stale_files_are_no_agreement_of_two_commits(resolved):
    resolved.edit(GROUP, "users", "staff")
    resolved.commit()
    arguments = ("nac", "diff", "--from", "HEAD~", "--to", "HEAD")
    done = resolved.run(*arguments, "-o", "json")
    assert (done.code, done.json["devices"], [item["directory"] for item in done.json["stale"]]) == (2, [], ["site"])
    (line,) = resolved.run(*arguments).out.splitlines()
    assert done.json["stale"][0]["command"] in line


def build_live(resolved, *, entries=(OBSERVED,), owner=("team", "network"), **status):
    """The object of sw2 in the cluster, as the checkout has it now."""
    live = yaml.safe_load(resolved.read_files("site")["site/sw2.yaml"])
    live["metadata"] |= {"generation": 2, "uid": "u"}
    live["metadata"]["annotations"][ANNOTATION_OWNER_ID] = (
        f"c/{'/'.join(owner)}/site:config.cisco.vk/IOSXEConfig:net/sw2"
    )
    drift = {"total": len(entries), "entries": list(entries)}
    return {**live, "status": {"plan": {"generation": 2, "digest": "sha256:" + "0" * 64}, "drift": drift, **status}}


def run_with_cluster(resolved, directory, live, *arguments):
    listing = {"kind": "List", "metadata": {"resourceVersion": "1"}, "items": [live]}
    reads = {f"/apis/config.cisco.vk/v1alpha1{scope}/iosxeconfigs": listing for scope in ("", "/namespaces/net")}
    with listed_cluster(directory, {}, reads=reads) as kubeconfig:
        return resolved.run("nac", "diff", *arguments, "--kubeconfig", str(kubeconfig))


@pytest.mark.parametrize(
    "status",
    [
        {"lastDeviceCheck": "2020-01-01T00:00:00Z"},
        {
            "conditions": [
                {
                    "type": "Ready",
                    "status": "False",
                    "reason": "Unreachable",
                    "message": "",
                    "lastTransitionTime": "2020-01-01T00:00:00Z",
                }
            ]
        },
    ],
    ids=["silent worker", "unreachable"],
)
def test_an_old_comparison_is_no_agreement(resolved, tmp_path, status):
    assert run_with_cluster(resolved, tmp_path, build_live(resolved, entries=()), "--observed").code == 0
    done = run_with_cluster(resolved, tmp_path, build_live(resolved, entries=(), **status), "--observed")
    assert (done.code, "No devices" in done.out) == (1, False)


@pytest.mark.parametrize(
    ("name", "values"), [("users", [("guests", "users")]), ("staff", [("guests", "staff")]), ("guests", [])]
)
def test_turning_on_enforcing_lists_what_differs_on_the_device(resolved, tmp_path, name, values):
    live = build_live(resolved)
    resolved.edit("site/sw2.yaml", "driftPolicy: report", "driftPolicy: revert")
    resolved.edit(GROUP, "users", name)
    (device,) = run_with_cluster(resolved, tmp_path, live, "--device", "sw2", "-o", "json").json["devices"]
    assert [(change["old"], change["new"]) for change in device["data"]] == values
    assert UNKNOWN_WRITE_NOTE not in device["notes"]


def test_what_enforcing_writes_is_unknown_without_a_comparison_of_this_data(resolved, tmp_path, monkeypatch):
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "absent"))
    live = build_live(resolved)
    live["spec"]["source"]["inline"]["system"] = {"hostname": "other"}
    resolved.edit("site/sw2.yaml", "driftPolicy: report", "driftPolicy: revert")
    for done in (resolved.run("nac", "diff", "-o", "json"), run_with_cluster(resolved, tmp_path, live, "-o", "json")):
        (device,) = done.json["devices"]
        assert (device["data"], "nac diff --observed" in device["notes"][-1]) == ([], True)


@pytest.fixture
def bench(resolved, tmp_path):
    """The resolved project is accepted."""
    pull_request.register_device_checks()
    (tmp_path / "forge").mkdir()
    made = CheckHarness.make(tmp_path / "forge")
    made.accept({**PROJECT, **resolved.read_files("site")})
    return made


def propose(bench, files):
    return bench.order(bench.head(files, signer=bench.team["ann"]))


def format_comment(report):
    return comment_of(report, head="a" * 40, base_branch="main")


async def test_the_comment_folds_devices_and_names_policy_and_cli_first(resolved, bench):
    resolved.edit(GROUP, "users", "staff")
    resolved.edit(DEVICES, "name: sw2", CLI)
    resolved.edit("site/sw2.yaml", "driftPolicy: report", "driftPolicy: revert")
    resolved.resolve()
    files = resolved.read_files("site") | resolved.read_files("nac/data")
    report = await CheckSandbox(PULL_CHECK_MODULE).check(propose(bench, files))
    assert report.findings == ()
    notes, shared = report.device_changes
    assert notes.devices == ("sw2",)
    assert [line.split()[:2] for line in notes.lines[:3]] == [["!", "driftPolicy:"], ["!", "CLI"], ["!", "this"]]
    assert "UnconfirmedWritesNotAllowed" in notes.lines[3]
    assert len(notes.lines) == 4
    assert report.wanted == (("net", "sw2", "sw2"),)
    assert (shared.devices, shared.lines) == (("sw1", "sw2"), (RENAME,))
    assert f"```diff\n{RENAME}\n```" in format_comment(report)
    assert "tr0ub4dor" not in format_comment(report)


def test_a_pull_request_with_stale_files_fails(bench):
    report = check_pull(propose(bench, {GROUP: PROJECT[GROUP].replace("users", "staff")}))
    assert [(finding.code[:6], finding.place) for finding in report.findings] == [
        ("GC1044", f"site/sw{n}.yaml") for n in (1, 2)
    ]


def test_an_unsigned_head_is_not_told_what_would_change(bench):
    config = format_yaml(build_config({"system": {"hostname": "core"}}, name="core", device="core"))
    assert check_pull(bench.order(bench.head({"site/core.yaml": config}))).device_changes == ()


def test_text_of_users_cannot_leave_its_code_block(bench):
    banner = "hello\n```\n@everyone <!-- gitops-ctl:check -->"
    config = format_yaml(build_config({"banner": {"motd": banner}}, name="core", device="core"))
    lines = format_comment(check_pull(propose(bench, {"site/core.yaml": config}))).splitlines()
    start, end = lines.index("````diff"), lines.index("````")
    assert [start < number < end for number, line in enumerate(lines) if "@everyone" in line] == [True]
    assert not any("<!--" in line for line in lines)


def test_the_comment_is_bounded_and_counts_what_it_leaves_out(bench):
    def build(number):
        inline = {"vlan": {"vlans": [{"id": vlan, "name": f"n{number}"} for vlan in range(2, 72)]}}
        return format_yaml(build_config(inline, name=f"d{number}", device=f"d{number}"))

    report = check_pull(propose(bench, {f"site/d{number}.yaml": build(number) for number in range(40)}))
    assert report.device_change_count == 41
    assert 1 < len(report.device_changes) <= MAX_DEVICE_GROUPS
    assert report.device_changes[0].device_count == 40
    assert (len(report.device_changes[1].lines), report.device_changes[1].line_count) == (MAX_GROUP_LINES, 70)
    comment = format_comment(report)
    assert len(comment) < MAX_COMMENT_LENGTH
    # The changed objects and the rules of the trust policy are folded too.
    assert comment.count("<details>") == comment.count("</details>") == len(report.device_changes) - 1 + 2
