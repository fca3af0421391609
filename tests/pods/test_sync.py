"""The manager in its Pod: an unprivileged user, a read-only root file system, and no git or ssh program."""

from pathlib import Path

import pytest

from tests.support.core.repository.keys import SshKey
from tests.support.core.repository.servers import SshGitServer
from tests.support.pods.cluster import PodCluster
from tests.support.pods.repository import Repository, format_config_map

pytestmark = pytest.mark.timeout(600)


async def test_the_chart_applies_signed_commits_from_an_https_source(
    cluster: PodCluster, repository: Repository
) -> None:
    await repository.init("https")
    await repository.bootstrap("https", "--wait")
    hello = (repository.path / "hello.yaml").read_text()

    commit = await repository.push({"hello.yaml": hello.replace("greeting: hello", "greeting: changed")})
    await repository.wait_until_applied("https", commit)

    assert (await cluster.get("configmap hello -n https"))["data"] == {"greeting": "changed"}
    cluster.record(
        "manager: signed commits from an https:// source with a private CA", await cluster.wait_for_manager()
    )


async def test_an_ssh_source_is_fetched_without_an_account_or_a_home_directory(
    cluster: PodCluster, repository: Repository, tmp_path: Path
) -> None:
    await repository.init("ssh")
    host_key, deploy_key = (SshKey.generate(tmp_path, name=name) for name in ("host", "deploy"))
    with SshGitServer(tmp_path / "sshd", host_key=host_key, allowed=(deploy_key,), host=cluster.address) as server:
        (tmp_path / "known_hosts").write_bytes(server.known_hosts)
        login = f"--ssh-key-file {deploy_key.path} --known-hosts-file {tmp_path}/known_hosts"
        url = server.url(repository.path / ".git")
        await repository.run_and_confirm(f"gitops-ctl bootstrap {url} -n ssh --no-install --grant --wait {login}")

        await repository.wait_until_applied(
            "ssh", await repository.push({"second.yaml": format_config_map("second", "ssh")})
        )

    assert await cluster.get("configmap second -n ssh")
    cluster.record("manager: an ssh:// source", await cluster.wait_for_manager())
