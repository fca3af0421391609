"""`commit` and the hook say whose unresolved change they would carry along, and ask."""

import os
import pty
import re
import shlex
import subprocess
import sys

import pytest

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.trust.checkout import open_checkout
from gitops_ctl.workflows.projects.resolve_cache import ResolveCache
from gitops_ctl.workflows.projects.stale import find_stale_in_commit
from gitops_ctl.workflows.projects.unresolved import find_unresolved_changes
from tests.support.devices.config.nac_checkout import DEVICES, GROUP
from tests.support.devices.consequences.campus import build_star
from tests.support.trust.scenario import usual_team
from tests.unit.devices.config.commands.test_consequences import CUT, as_data, declared  # noqa: F401 - a fixture

pytestmark = pytest.mark.ci

STOPPED = f"error {ErrorCode.NAC_RESOLVED_STALE.label}"
HOOK = ("nac", "resolve", "--staged")


def git(*arguments):
    return subprocess.run(["git", *arguments], check=True, capture_output=True, text=True).stdout.strip()


@pytest.fixture(autouse=True)
def identify(checkout, monkeypatch, tmp_path):
    monkeypatch.setenv("GIT_CONFIG_GLOBAL", "/dev/null")
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "none"))
    settings = {"user.name": "operator", "user.email": "operator@example.net", "gpg.format": "ssh"}
    for setting in (settings | {"user.signingKey": str(usual_team()["ann"].path)}).items():
        git("config", *setting)


def commit_unresolved(checkout, *edit):
    """Commit an edit as a colleague who has no hook."""
    if edit:
        checkout.edit(*edit)
    checkout.commit()
    return git("rev-parse", "HEAD")


def stage_own_edit(checkout):
    checkout.edit(DEVICES, "- name: sw2", "- {name: sw2, configuration: {system: {hostname: two}}}")
    git("add", DEVICES)


def follow_hint(output):
    git(*shlex.split(re.search(r"`git (config .*?)`", output)[1]))


def list_causes(checkout):
    with open_checkout(checkout.root) as opened:
        files = checkout.read_files("site")
        found = find_unresolved_changes(opened.store, opened.commit("HEAD"), files, ResolveCache())
    return [change.commit for change in found]


@pytest.mark.quick
def test_yes_is_no_answer_to_an_outage_in_a_change_that_is_carried_along(declared):  # noqa: F811
    declared.write(as_data(build_star().edit(CUT)))
    outage = commit_unresolved(declared)
    declared.edit(GROUP, "users", "staff")

    refused = declared.run("commit", "--yes", "--allow-outage")
    assert (STOPPED in refused.err, outage[:12] in refused.err, git("rev-parse", "HEAD")) == (True, True, outage)

    follow_hint(refused.err)
    assert declared.run("commit", "--yes").code == 0


def test_yes_carries_a_harmless_change_beside_an_own_outage_and_names_it(declared):  # noqa: F811
    harmless = commit_unresolved(declared, GROUP, "users", "staff")
    declared.write(as_data(build_star().edit(CUT)))
    done = declared.run("commit", "--yes")
    assert (done.code, f"{harmless[:12]} change (author)" in done.err) == (0, True)


@pytest.mark.parametrize("is_resolved_by_hand", [False, True])
def test_a_hook_without_a_terminal_stops_and_its_hint_works(resolved, is_resolved_by_hand):
    theirs = commit_unresolved(resolved, GROUP, "users", "staff")
    stage_own_edit(resolved)
    if is_resolved_by_hand:
        resolved.resolve()
        git("add", "site")

    before = git("status", "-s")
    refused = resolved.run(*HOOK)
    assert (STOPPED in refused.err, theirs[:12] in refused.err, git("status", "-s")) == (True, True, before)

    follow_hint(refused.err)
    assert resolved.run(*HOOK).code == 0


@pytest.mark.parametrize(("answer", "is_committed"), [(b"y\n", True), (b"\n", False)])
def test_a_hook_asks_on_the_terminal(resolved, answer, is_committed):
    commit_unresolved(resolved, GROUP, "users", "staff")
    hook = resolved.root / ".git/hooks/pre-commit"
    hook.write_text(f"#!/bin/sh\n{shlex.quote(sys.executable)} -m gitops_ctl {shlex.join(HOOK)}\n")
    hook.chmod(0o755)
    stage_own_edit(resolved)

    user, terminal = pty.openpty()
    os.write(user, answer)
    command = ["setsid", "--wait", "--ctty", "git", "commit", "-m", "Name"]
    done = subprocess.run(command, stdin=terminal, stdout=terminal, stderr=terminal, check=False)
    os.close(user)
    os.close(terminal)
    assert (done.returncode == 0, not find_stale_in_commit(resolved.root, "HEAD")) == (is_committed, is_committed)


def test_the_hook_asks_who_amends_the_commit_of_a_colleague(resolved, monkeypatch):
    theirs = commit_unresolved(resolved, GROUP, "users", "staff")
    stage_own_edit(resolved)
    # This is what Git sets for the hook of `git commit --amend`.
    monkeypatch.setenv("GIT_AUTHOR_NAME", git("log", "-1", "--format=%an"))
    monkeypatch.setenv("GIT_AUTHOR_EMAIL", git("log", "-1", "--format=%ae"))

    refused = resolved.run(*HOOK)
    assert (refused.code, STOPPED in refused.err, theirs[:12] in refused.err) == (1, True, True)


def test_the_hook_does_not_ask_for_an_own_change_or_one_that_is_taken_back(resolved):
    commit_unresolved(resolved, GROUP, "users", "staff")
    git("revert", "--no-commit", "HEAD")
    assert resolved.run(*HOOK).code == 0

    git("commit", "-m", "Revert")
    resolved.edit(GROUP, "users", "guests")
    git("commit", "-am", "Rename")
    assert resolved.run(*HOOK).code == 0


def test_only_the_commits_that_changed_what_a_switch_gets_are_named(resolved):
    git("switch", "-c", "side")
    first = commit_unresolved(resolved, GROUP, "users", "staff")
    commit_unresolved(resolved, GROUP, "iosxe:", "# a comment\niosxe:")
    git("switch", "-")
    commit_unresolved(resolved, "site/sw1.yaml", "driftPolicy: report", "driftPolicy: pause")
    git("merge", "--no-edit", "side")
    second = commit_unresolved(resolved, GROUP, "ids: [20]", "ids: [30]")
    assert list_causes(resolved) == [second, first]

    resolved.resolve()
    assert list_causes(resolved) == [second, first]
    edited_after_resolving = commit_unresolved(resolved, GROUP, "ids: [30]", "ids: [40]")
    assert list_causes(resolved) == [edited_after_resolving]
