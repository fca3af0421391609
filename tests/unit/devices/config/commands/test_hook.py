"""A pre-commit hook resolves what is staged, with real Git. Only the commit's own data reaches a resolved file."""

import re
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
import yaml

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.workflows.projects.stale import find_stale_in_commit
from tests.support.cli.installed import ROOT
from tests.support.devices.config.nac_checkout import DEVICES, GROUP

TAUGHT = re.search(r"printf '#!/bin/sh\\n(.*)\\n' >", (ROOT / "docs/howto/configure-devices.md").read_text())[1]
DRAFT = {"nac/data/draft.yaml": "iosxe: {devices: [{name: sw2, configuration: {system: {hostname: tonight}}}]}"}
PASSWORD = {"nac/data/new.yaml": "iosxe: {devices: [{name: sw3, configuration: {system: {enable_password: tulip}}}]}"}


def git(*arguments, check=True):
    settings = ("-c", "user.name=author", "-c", "user.email=author@example.net", "-c", "commit.gpgsign=false")
    return subprocess.run(["git", *settings, *arguments], check=check, capture_output=True, text=True)


def install_hook(command):
    hook = Path(".git/hooks/pre-commit")
    hook.write_text(f"#!/bin/sh\nPATH={shlex.quote(str(Path(sys.executable).parent))}:$PATH\n{command}\n")
    hook.chmod(0o755)


def read_commit(path):
    return git("show", f"HEAD:{path}").stdout


def prepare_tonight(checkout):
    """Leave an edit of sw2 unstaged and a draft untracked, beside a staged edit of both switches."""
    checkout.edit(DEVICES, "- name: sw2", "- {name: sw2, configuration: {system: {ip_domain_name: tonight}}}")
    checkout.write(DRAFT)
    checkout.edit(GROUP, "users", "staff")
    git("add", GROUP)


def test_a_hook_without_staged_is_refused_and_writes_nothing(resolved):
    install_hook("gitops-ctl nac resolve nac --write site && git add site")
    prepare_tonight(resolved)
    before = git("status", "-s").stdout
    refused = git("commit", "-m", "Rename", check=False)

    assert (refused.returncode, git("status", "-s").stdout) == (1, before)
    assert ErrorCode.HOOK_WITHOUT_STAGED.label in refused.stderr
    assert f"`{TAUGHT}`" in refused.stderr


@pytest.mark.parametrize("paths", [(), pytest.param((GROUP,), marks=pytest.mark.ci)])
def test_an_edit_that_is_not_staged_and_an_untracked_draft_reach_no_switch(resolved, paths):
    install_hook(TAUGHT)
    prepare_tonight(resolved)
    git("commit", "-m", "Rename", *paths)

    assert ("staff" in read_commit("site/sw2.yaml"), "tonight" in read_commit("site/sw2.yaml")) == (True, False)
    assert find_stale_in_commit(resolved.root, "HEAD") == []
    assert git("status", "-s").stdout.splitlines() == [f" M {DEVICES}", "?? nac/data/draft.yaml"]


@pytest.mark.ci
def test_an_unstaged_setting_of_a_resolved_file_is_neither_committed_nor_lost(resolved):
    install_hook(TAUGHT)
    resolved.edit("site/sw2.yaml", "driftPolicy: report", "driftPolicy: revert")
    resolved.edit(GROUP, "users", "staff")
    git("add", GROUP)

    git("commit", "-m", "Rename")
    assert ("revert" in read_commit("site/sw2.yaml"), "revert" in Path("site/sw2.yaml").read_text()) == (False, True)
    assert find_stale_in_commit(resolved.root, "HEAD") == []


@pytest.mark.ci
def test_a_switch_that_is_added_or_removed_gets_or_loses_its_file_in_the_same_commit(resolved):
    install_hook(TAUGHT)
    resolved.edit(DEVICES, "sw2", "sw3")
    resolved.edit(GROUP, "sw2", "sw3")
    git("commit", "-am", "Replace")
    assert git("ls-files", "site").stdout.split() == ["site/sw1.yaml", "site/sw3.yaml"]
    assert git("status", "-s").stdout == ""


@pytest.mark.ci
@pytest.mark.parametrize("arguments", [(), ("nac", "--write", "site")])
def test_the_hook_for_pre_commit_stops_until_its_files_are_added(resolved, arguments):
    hooks = yaml.safe_load((ROOT / ".pre-commit-hooks.yaml").read_text())
    _, *words = next(hook["entry"] for hook in hooks if hook["id"] == "nac-resolve").split()
    prepare_tonight(resolved)

    assert [resolved.run(*words, *arguments).code for _ in range(2)] == [2, 2]
    assert "tonight" not in Path("site/sw2.yaml").read_text()
    git("add", "site")
    assert resolved.run(*words, *arguments).code == 0


@pytest.mark.parametrize("arguments", [(), pytest.param(("nac", "--write", "site"), marks=pytest.mark.ci)])
@pytest.mark.parametrize(
    ("directory", "code"), [("nac/data/shared", 1), pytest.param("nac/vendor", 0, marks=pytest.mark.ci)]
)
def test_data_in_a_submodule_stops_the_commit_and_does_not_leave_the_switches(resolved, arguments, directory, code):
    resolved.write({f"{directory}/all.yaml": "iosxe: {global: {configuration: {system: {ip_domain_name: shared}}}}"})
    for command in (("init",), ("add", "."), ("commit", "-m", "Share")):
        git("-C", directory, *command)
    resolved.resolve()
    git("add", ".")

    assert resolved.run("nac", "resolve", "--staged", *arguments).code == code
    assert ("shared" in git("show", ":site/sw1.yaml").stdout) == bool(code)


@pytest.mark.ci
def test_staged_data_with_an_error_stops_the_commit_and_an_unstaged_error_does_not(resolved):
    resolved.edit(GROUP, "id: 10", "id: 99999")
    assert resolved.run("nac", "resolve", "--staged").code == 0
    git("add", GROUP)
    assert resolved.run("nac", "resolve", "--staged").code == 1
    assert git("status", "-s").stdout.splitlines() == [f"M  {GROUP}"]


@pytest.mark.ci
@pytest.mark.parametrize("arguments", [(), ("catalyst-center", "--write", "clusters/controllers/configs")])
def test_the_data_of_a_controller_is_resolved_from_the_index_too(checkout, arguments):
    for directory in ("catalyst-center", "clusters/controllers/configs"):
        shutil.copytree(ROOT / "examples-repo" / directory, checkout.root / directory)
    checkout.commit()
    for old, new in (("hq-voice", "hq-phones"), ("hq-phones", "hq-tonight")):
        git("add", "catalyst-center")
        for file in (checkout.root / "catalyst-center").rglob("*.yaml"):
            file.write_text(file.read_text().replace(old, new))

    assert checkout.run("nac", "resolve", "--staged", *arguments).code == 0
    staged = git("diff", "--cached", "clusters").stdout
    assert ("hq-phones" in staged, "hq-tonight" in staged) == (True, False)


@pytest.mark.ci
@pytest.mark.parametrize("is_deleted", [True, False])
def test_plain_git_gives_no_answer_about_deleted_values(resolved, is_deleted):
    install_hook(TAUGHT)
    resolved.edit(GROUP, "ids: [20]", "ids: [30]" if is_deleted else "ids: [20, 30]")
    git("commit", "-am", "Change the VLANs")

    resolved.edit("site/sw2.yaml", "driftPolicy: report", "driftPolicy: revert")
    done = git("commit", "-am", "Enforce", check=False)
    assert (done.returncode, "vlan.vlans[id=20]" in done.stderr) == (int(is_deleted), is_deleted)


@pytest.mark.parametrize(
    ("setting", "code", "options"),
    [
        ("enable_password: tulip", ErrorCode.PLAIN_SECRET, ()),
        pytest.param("hostname: tulip #3", ErrorCode.VALUE_CUT, ("--amend",), marks=pytest.mark.ci),
    ],
)
def test_the_hook_stops_a_new_secret_or_cut_value_and_writes_nothing(resolved, setting, code, options):
    install_hook(TAUGHT)
    resolved.edit(DEVICES, "- name: sw2", f"- name: sw2\n      configuration:\n        system:\n          {setting}")
    refused = git("commit", "-am", "Set", *options, check=False)

    assert (refused.returncode, f"error {code.label}" in refused.stderr, "tulip" in refused.stderr) == (1, True, False)
    assert git("status", "-s").stdout.splitlines() == [f" M {DEVICES}"]


@pytest.mark.ci
@pytest.mark.parametrize("arguments", [(), ("nac", "--write", "site")])
def test_a_first_commit_is_judged_too_and_passes_once_the_data_is_corrected(checkout, arguments):
    checkout.write(PASSWORD)
    checkout.resolve()
    git("add", ".")
    assert f"error {ErrorCode.PLAIN_SECRET.label}" in checkout.run("nac", "resolve", "--staged", *arguments).err

    checkout.edit("nac/data/new.yaml", "tulip", "!env ENABLE")
    git("add", ".")
    assert checkout.run("nac", "resolve", "--staged", *arguments).code == 0


@pytest.mark.ci
@pytest.mark.parametrize("command", ["nac resolve --staged", "nac resolve --staged nac --write site", "plan"])
def test_each_new_value_is_reported_once_and_as_an_error(resolved, command):
    settings = "\n      configuration:\n        system:\n          enable_password: tulip\n          hostname: two #3"
    resolved.edit(DEVICES, "- name: sw2", f"- name: sw2{settings}")
    git("add", ".")
    refused = resolved.run(*command.split())

    found = sorted(re.findall(r"^(error|warning) (\S+)", refused.err, re.MULTILINE))
    assert found == sorted(("error", code.label) for code in (ErrorCode.PLAIN_SECRET, ErrorCode.VALUE_CUT))
    assert (refused.code, "warning" in refused.err) == (1, False)


@pytest.mark.ci
def test_a_merge_may_bring_the_secret_of_its_other_parent(resolved):
    git("switch", "-c", "old")
    resolved.write(PASSWORD)
    resolved.resolve()
    resolved.commit()
    git("switch", "-")
    git("merge", "--no-ff", "--no-commit", "old")
    assert resolved.run("nac", "resolve", "--staged").code == 0

    resolved.edit("nac/data/new.yaml", "tulip", "rose")
    git("add", ".")
    assert f"error {ErrorCode.PLAIN_SECRET.label}" in resolved.run("nac", "resolve", "--staged").err


@pytest.mark.ci
def test_the_hook_prints_no_counts_for_a_commit_that_changes_no_resolved_file(resolved):
    install_hook(TAUGHT)
    resolved.write({"notes.txt": "racks"})
    git("add", "notes.txt")
    assert git("commit", "-m", "Add notes").stderr == ""
