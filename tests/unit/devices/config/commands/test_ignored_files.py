"""Resolved files stay current in a directory that an ignore file hides from one Sync."""

import shutil
import subprocess

import pytest

from tests.support.devices.config.nac_checkout import GROUP

pytestmark = pytest.mark.ci

SYNC = "apiVersion: gitops-ctl.dev/v1alpha1\nkind: Sync\nmetadata: {name: second}\nspec: {path: second}\n"


def run_hook(checkout):
    checkout.edit(GROUP, "users", "staff")
    subprocess.run(["git", "add", "."], check=True)
    done = checkout.run("nac", "resolve", "--staged")
    assert done.code == 0, done.err
    return done


def test_the_hook_and_plan_update_the_only_files_of_a_project(resolved):
    resolved.write({".gitops-ctlignore": "site/\n"})
    resolved.commit()
    resolved.edit(GROUP, "ids: [20]", "ids: [30]")
    assert "sw2" in resolved.run("plan").out

    run_hook(resolved)
    assert "staff" in resolved.read_files("site")["site/sw2.yaml"]


@pytest.mark.parametrize("is_read", [True, False])
def test_further_files_of_a_project_are_updated_if_a_sync_reads_them_and_else_named(resolved, is_read):
    shutil.copytree("site", "second")
    resolved.write({".gitops-ctlignore": "second/\n", "sync.yaml": SYNC if is_read else ""})
    resolved.commit()

    done = run_hook(resolved)
    is_updated = "staff" in resolved.read_files("second")["second/sw2.yaml"]
    assert (is_updated, "second" in done.err) == (is_read, not is_read)
