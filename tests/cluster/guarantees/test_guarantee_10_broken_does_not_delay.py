"""P10: one broken document, object, source, Sync or tenant does not delay the others.

A healthy push is measured twice in one test: alone, and beside what is broken.
"""

import secrets
import time
from pathlib import Path
from typing import Any

import pytest

from gitops_ctl.api.names import POLICY_PATH
from gitops_ctl.core.canonical import digest_bytes
from tests.support.cluster.controllers import (  # noqa: F401
    ADMIN,
    PLATFORM,
    RunningControllers,
    config_map,
    people,
    policy_text,
    running_controllers,
)
from tests.support.core.repository.repositories import START, RepoBuilder
from tests.support.core.repository.servers import silent_port
from tests.support.trust.software_keys import SoftKey
from tests.support.waiting import until

pytestmark = [pytest.mark.cluster, pytest.mark.ci]

ALLOWANCE_S = 5.0
"""What a busy test machine may add; a healthy push takes about one second, a broken neighbour's time-out ten or more."""


async def push_s(harness: RunningControllers) -> float:
    """Seconds from a push of the healthy source to its Sync being Ready at it."""
    commit = harness.commit({"site/base.yaml": config_map("base", secrets.token_hex(4))})
    begun_s = time.monotonic()
    harness.poke()
    await harness.until_applied(commit)
    return time.monotonic() - begun_s


async def neighbour(harness: RunningControllers, name: str, **spec: Any) -> str:
    """Another source of the namespace; its path."""
    obj: Any = await harness.admin.get(harness.source_path)
    path = harness.source_path.rpartition("/")[0]
    body = {
        "apiVersion": obj["apiVersion"],
        "kind": obj["kind"],
        "metadata": {"name": name, "namespace": harness.namespace},
        "spec": {**obj["spec"], **spec},
    }
    await harness.admin.create(path, body)
    return f"{path}/{name}"


@pytest.fixture
async def undisturbed_push_s(harness: RunningControllers) -> float:
    return await push_s(harness)


async def no_slower(harness: RunningControllers, undisturbed_push_s: float) -> None:
    taken = [await push_s(harness) for _ in range(3)]
    assert min(taken) <= 2 * undisturbed_push_s + ALLOWANCE_S, (
        f"alone {undisturbed_push_s:.2f} s, beside a broken one {taken}"
    )


async def test_guarantee_10_a_source_whose_server_never_answers(
    harness: RunningControllers, undisturbed_push_s: float
) -> None:
    with silent_port() as port:
        for number in range(3):
            await neighbour(harness, f"hangs-{number}", url=f"https://127.0.0.1:{port}/x{number}.git", timeout="60s")
        await no_slower(harness, undisturbed_push_s)
    status = await harness.admin.list_all(harness.source_path.rpartition("/")[0])
    assert len(status.items) == 4


def build_long_history(path: Path, count: int) -> tuple[Any, str]:
    """Return the spec of a source with `count` signed changes and then an unsigned one, and the last signed commit."""
    key = SoftKey.ed25519()
    policy = policy_text({ADMIN: SoftKey.ed25519(), PLATFORM: key})
    repo = RepoBuilder(path, author=f"{PLATFORM} <{PLATFORM}@example.net>")
    root = repo.commit({POLICY_PATH: policy})
    trees = [repo.tree(repo.commit({"site/base.yaml": config_map("base", value)})) for value in "ab"]

    tip = root
    for number in range(count):
        person = f"{repo.author} {int(START.timestamp()) + 600 + number} +0000"
        text = f"tree {trees[number % 2]}\nparent {tip}\nauthor {person}\ncommitter {person}\n\nchange\n"
        tip = repo.signed_object(text.encode(), key)
    repo.point("refs/heads/main", tip)
    repo.commit({"x": "y"})

    trust = {"root": {"commit": root, "policyDigest": digest_bytes(policy.encode())}}
    return {"url": repo.url, "trust": trust}, tip


@pytest.mark.timeout(600)  # above the wait for the verdict, so that a hang ends with its message
@pytest.mark.parametrize("count", [2000, pytest.param(5000, marks=pytest.mark.soak)])
async def test_guarantee_10_a_source_with_thousands_of_commits_to_verify(
    harness: RunningControllers, undisturbed_push_s: float, tmp_path: Path, count: int
) -> None:
    # Another repository, because sources that share a clone fetch in turn.
    spec, last_signed = build_long_history(tmp_path / "long", count)
    path = await neighbour(harness, "long", **spec, limits={"commitsPerPass": 200})
    await no_slower(harness, undisturbed_push_s)

    async def read_verdict() -> Any:
        obj: Any = await harness.admin.get(path)
        status = obj.get("status", {})
        reasons = {item["type"]: item["reason"] for item in status.get("conditions", ())}
        return status if reasons.get("Ready") == "Unsigned" else None

    status = await until(read_verdict, what="the long one has its verdict, too", timeout_s=300)
    assert status["accepted"]["revision"] == last_signed


async def test_guarantee_10_a_sync_that_fails_and_one_that_waits_for_it(
    harness: RunningControllers, undisturbed_push_s: float
) -> None:
    await harness.sync("failing", path="other", serviceAccountName="nobody")
    await harness.sync("waiting", path="elsewhere", dependsOn=["failing"])
    await harness.sync("lost", path="elsewhere", sourceRef={"name": "absent"})

    async def all_fail() -> bool:
        states = [await harness.condition(sync=name) for name in ("failing", "waiting", "lost")]
        return all(state.get("status") == "False" for state in states)

    harness.push({"other/x.yaml": config_map("x")})
    await until(all_fail, what="all three fail")
    await no_slower(harness, undisturbed_push_s)


async def test_guarantee_10_a_broken_document_and_a_refused_object_beside_good_ones(
    harness: RunningControllers, undisturbed_push_s: float
) -> None:
    broken = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: broken\n"
    refused = "apiVersion: v1\nkind: Service\nmetadata:\n  name: refused\nspec:\n  ports: [{port: 99999}]\n"
    commit = harness.commit(
        {"site/broken.yaml": broken, "site/refused.yaml": refused, "site/good.yaml": config_map("good")}
    )
    begun_s = time.monotonic()
    harness.poke()

    async def applied() -> bool:
        return await harness.config_map("good") == "1"

    await until(applied, what="the good one is applied")
    assert time.monotonic() - begun_s <= 2 * undisturbed_push_s + ALLOWANCE_S

    async def shown() -> Any:
        status = await harness.sync_status()
        return status if status.get("lastAttemptedRevision") == commit and status.get("held") else None

    status = await until(shown, what="what is wrong is shown")
    assert "broken.yaml" in str(status)
    assert "refused" in str(status)


async def test_guarantee_10_a_tenant_with_many_failing_sources(
    harness: RunningControllers, undisturbed_push_s: float
) -> None:
    for number in range(12):
        await neighbour(harness, f"bad-{number}", url=f"https://127.0.0.1:1/x{number}.git")
    await no_slower(harness, undisturbed_push_s)
