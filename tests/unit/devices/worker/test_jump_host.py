"""The workers get the Secret of a jump host, use it, and follow its rotation."""

from pathlib import Path
from typing import Any

import pytest

from tests.support.devices.access.workers import HOST_KEY, WorkerHarness, in_planes
from tests.support.devices.nodes.objects import APP_ACCOUNT, NAMESPACE, NETWORK_ACCOUNT

JUMP_HOST = {"address": "jump.example.net", "credentialSecretRef": {"name": "jump"}}
PIN = f"jump.example.net {HOST_KEY}"


async def wait_for_report(planes: WorkerHarness, text: str) -> None:
    async def is_reported() -> bool:
        return text in str((await planes.status("workerReport")).get("message"))

    await planes.harness.until(is_reported, what=text)


@pytest.mark.ci
def test_both_workers_use_the_jump_host_and_prove_its_rotated_secret(tmp_path: Path) -> None:
    async def scenario(planes: WorkerHarness) -> None:
        used, open_session = set(), planes.netconf.session

        def record(endpoint: Any) -> Any:
            used.add((endpoint.allow_sha1, endpoint.jump_host.port, endpoint.jump_host.login.password))
            return open_session(endpoint)

        planes.netconf.session = record
        await planes.secret("jump", address="", known_hosts=PIN, password="first")
        await planes.switch(jumpHost=JUMP_HOST, allowSshSha1=True, gnoi={})
        await planes.node()
        await planes.network()
        revisions = []
        for password in ("first", "second"):
            await planes.secret("jump", address="", known_hosts=PIN, password=password)

            async def is_proved(password: str = password) -> bool:
                proofs = [await planes.status(name) for name in ("workerRevision", "networkWorkerRevision")]
                is_same = all(proof and proof.get("observedRevision") == proof["desiredRevision"] for proof in proofs)
                return is_same and (True, 22, password) in used and proofs[1]["desiredRevision"] not in revisions

            await planes.harness.until(is_proved, what=f"the {password} password is in use")
            revisions.append((await planes.status("networkWorkerRevision"))["desiredRevision"])
        for account in (APP_ACCOUNT, NETWORK_ACCOUNT):
            roles = f"/apis/rbac.authorization.k8s.io/v1/namespaces/{NAMESPACE}/roles"
            role: Any = await planes.harness.get(f"{roles}/{account}-secrets")
            assert role["rules"][0]["resourceNames"] == ["access-1-login", "jump"]

    in_planes(tmp_path, scenario)


def test_a_missing_secret_a_missing_pin_and_plaintext_gnoi_are_reported(tmp_path: Path) -> None:
    async def scenario(planes: WorkerHarness) -> None:
        await planes.switch(jumpHost=JUMP_HOST)
        await planes.network()
        await wait_for_report(planes, "Secret jump does not exist")
        await planes.secret("jump", address="192.0.2.1")
        await wait_for_report(planes, "HostKeysInvalid: the jump host jump.example.net")
        await planes.secret("jump", address="", known_hosts=PIN)
        await wait_for_report(planes, "spec.jumpHost")

    in_planes(tmp_path, scenario)
