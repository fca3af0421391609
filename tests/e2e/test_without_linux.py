"""The offline commands and `status`, in an interpreter from which the calls that macOS lacks are removed."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from tests.support.cluster.plain_api import PlainApi, install_crds
from tests.support.core.repository.keys import SshKey
from tests.support.core.repository.repositories import RepoBuilder

pytestmark = [pytest.mark.e2e, pytest.mark.slow]

ROOT = Path(__file__).parents[2]
WITHOUT_LINUX = """
import ctypes, os, resource, socket, sys, sysconfig, urllib.request

sysconfig.get_config_vars()  # they are stored by platform
sys.platform = "darwin"
for module, names in (
    (os, "sched_getaffinity memfd_create pidfd_open eventfd pipe2 waitid fdatasync O_PATH O_TMPFILE"),
    (resource, "prlimit"),
    (socket, "TCP_KEEPIDLE TCP_USER_TIMEOUT SO_PEERCRED"),
):
    for name in names.split():
        vars(module).pop(name, None)
os.process_cpu_count = os.cpu_count  # as os defines it where sched_getaffinity is missing

def refuse(event, arguments):
    if (
        (event == "ctypes.dlsym" and arguments[1] in ("memfd_create", "prctl", "syscall"))
        or (event == "open" and str(arguments[0]).startswith(("/proc/", "/sys/")))
        or (event == "resource.setrlimit" and arguments[0] == resource.RLIMIT_AS)
    ):
        raise OSError(f"only on Linux: {event} {arguments}")

sys.addaudithook(refuse)
from gitops_ctl.__main__ import main
main()
"""


def run(*arguments, cwd, **variables):
    argv = [sys.executable, "-c", WITHOUT_LINUX, *arguments]
    result = subprocess.run(argv, cwd=cwd, env=os.environ | variables, capture_output=True, text=True, check=False)
    assert result.returncode == 0, result.stdout + result.stderr
    return result.stdout


def test_a_repository_is_checked_and_resolved(tmp_path):
    checkout = shutil.copytree(ROOT / "examples-repo", tmp_path / "checkout")
    run("check", "--no-cache", cwd=checkout)
    assert "access-a1" in run("nac", "resolve", "network", cwd=checkout)


def test_a_policy_is_created_and_a_commit_verified(tmp_path):
    repo, key = RepoBuilder(tmp_path / "checkout"), SshKey.generate(tmp_path)
    for name, value in (
        ("gpg.format", "ssh"),
        ("user.signingkey", str(key.path)),
        ("user.email", "network-author@example.net"),
    ):
        repo.git("config", name, value)
    run("trust", "init", cwd=repo.path)
    repo.commit(signer=key)
    commit = repo.commit({"README.md": "text"}, signer=key)
    assert commit[:7] in run("verify", "HEAD", cwd=repo.path)


@pytest.mark.cluster
def test_status_logs_in_with_a_client_certificate_and_leaves_no_key_behind(control_plane, namespace, tmp_path):
    install_crds(PlainApi(control_plane))
    output = run(
        "status",
        "-n",
        namespace,
        "-o",
        "json",
        cwd=tmp_path,
        KUBECONFIG=str(control_plane.kubeconfig),
        TMPDIR=str(tmp_path),
    )
    assert '"kind"' in output
    assert not list(tmp_path.iterdir())
