"""P6: what is unknown, partial, stale or oversized blocks and never widens; each block names what it waits for.

Each test brings one such state about, sees that the cluster stays as it is, and clears it the way the message says.
"""

import shutil
from typing import Any

import pytest

from tests.support.cluster.controllers import SOURCE, RunningControllers, config_map, people, running_controllers  # noqa: F401
from tests.support.waiting import until

pytestmark = [pytest.mark.cluster, pytest.mark.ci]


async def stays(harness: RunningControllers) -> None:
    """What was applied is as it was."""
    assert await harness.config_map("base") == "1"
    assert (await harness.sync_status())["lastAppliedRevision"] == harness.root


async def test_guarantee_06_a_missing_secret_is_named_and_nothing_is_fetched_without_it(
    harness: RunningControllers,
) -> None:
    await harness.source(credentialsSecretRef={"name": "git-login"})
    ready = await harness.until_reason("CredentialsMissing")
    assert f"Secret/{harness.namespace}/git-login" in ready["message"]
    await stays(harness)
    secret = {"metadata": {"name": "git-login"}, "stringData": {"username": "someone"}}
    path = f"/api/v1/namespaces/{harness.namespace}/secrets"
    await harness.admin.create(path, secret)
    harness.poke()

    async def partial() -> bool:
        return "password" in (await harness.condition())["message"]

    await until(partial, what="the missing key is named")
    await harness.admin.patch_merge(f"{path}/git-login", {"stringData": {"password": "x"}})
    harness.poke()
    await harness.until_reason("Succeeded")


async def test_guarantee_06_an_unreachable_server_changes_nothing_and_is_named(harness: RunningControllers) -> None:
    await harness.source(url="https://127.0.0.1:1/network.git")
    ready = await harness.until_reason("FetchFailed")
    assert "https://127.0.0.1:1/network.git" in ready["message"]
    assert harness.root in ready["message"], "the revision in force is named"
    await stays(harness)
    await harness.set_config_map("base", "drift")
    await until(lambda: _is(harness, "base", "1"), what="drift is repaired from what is known")
    await harness.source()
    await harness.until_reason("Succeeded")


async def _is(harness: RunningControllers, name: str, value: str) -> bool:
    return bool(await harness.config_map(name) == value)


async def test_guarantee_06_history_that_the_server_does_not_have_is_waited_for(harness: RunningControllers) -> None:
    middle = harness.commit({"site/base.yaml": config_map("base", "2")})
    harness.commit({"site/more.yaml": config_map("more")})
    cut = harness.repo.path.with_name("cut")
    harness.repo.git("clone", "--quiet", "--depth=1", harness.repo.url, str(cut))
    await harness.kill()
    shutil.rmtree(harness.cache)
    await harness.start()
    await harness.source(url=f"file://{cut}")
    ready = await harness.until_reason("HistoryUnavailable")
    assert (await harness.condition("Verified"))["status"] == "Unknown"
    assert "to fix:" in ready["message"]
    await stays(harness)
    await harness.source()
    await harness.until_reason("Succeeded")
    assert middle != await harness.accepted()


async def test_guarantee_06_a_tree_over_its_limit_is_applied_not_even_in_part(harness: RunningControllers) -> None:
    await harness.source(limits={"entries": 10})
    await harness.until_reason("Succeeded")
    harness.push({f"site/n{number}.yaml": config_map(f"n{number}") for number in range(20)})

    async def refused() -> Any:
        result = await harness.condition()
        return result if result.get("status") != "True" and "10" in result.get("message", "") else None

    ready = await until(refused, what="the limit is named")
    assert "spec.limits" in ready["message"]
    assert await harness.config_map("n0") is None
    assert await harness.config_map("base") == "1"
    await harness.source(limits={"entries": 1000})
    await harness.until_reason("Succeeded")
    await until(lambda: _is(harness, "n19", "1"), what="the raised limit lets it through")


async def test_guarantee_06_a_kind_that_the_cluster_does_not_serve_holds_its_object_alone(
    harness: RunningControllers,
) -> None:
    thing = "apiVersion: absent.example.net/v1\nkind: Thing\nmetadata:\n  name: one\nspec: {}\n"
    harness.push({"site/thing.yaml": thing, "site/more.yaml": config_map("more")})

    async def held() -> Any:
        return next(iter((await harness.sync_status()).get("held", ())), None)

    entry = await until(held, what="the object is held")
    assert "Thing" in entry["object"]
    assert "absent.example.net" in entry["message"] + entry["object"]
    assert entry["file"] == "site/thing.yaml"
    assert await harness.config_map("more") == "1"
    commit = harness.push(delete=["site/thing.yaml"])
    await harness.until_applied(commit)


async def test_guarantee_06_a_folder_that_is_not_there_prunes_nothing(harness: RunningControllers) -> None:
    await harness.sync(path="nowhere")

    async def says_no() -> Any:
        result = await harness.condition(sync="site")
        return result if result.get("status") == "False" else None

    ready = await until(says_no, what="the missing folder blocks")
    assert "ConfigMap" in ready["message"]
    assert "restore their documents" in ready["message"]
    assert await harness.config_map("base") == "1"
    await harness.sync()
    await harness.until_applied(harness.root)


async def test_guarantee_06_a_source_without_a_root_feeds_no_sync(harness: RunningControllers) -> None:
    await harness.admin.patch_merge(harness.source_path, {"spec": {"trust": None}})
    ready = await harness.until_reason("SourceNotTrusted", sync="site")
    assert SOURCE in ready["message"]
    await harness.set_config_map("base", "by hand")
    await harness.request("site")
    assert await harness.config_map("base") == "by hand", "without trust there is no effect"
    await harness.source()
    await harness.until_applied(harness.root)


async def test_guarantee_06_a_pinned_policy_digest_that_does_not_fit_is_no_trust(harness: RunningControllers) -> None:
    digest = "sha256:" + "0" * 64
    await harness.source(trust={"root": {"commit": harness.root, "policyDigest": digest}})
    ready = await harness.until_reason("PolicyInvalid")
    assert digest in ready["message"]
    await harness.until_reason("SourceNotAccepted", sync="site")
    assert await harness.config_map("base") == "1"
    await harness.source()
    await harness.until_applied(harness.root)


async def test_guarantee_06_a_source_that_went_while_nobody_looked_is_missed_by_name(
    harness: RunningControllers,
) -> None:
    await harness.kill()
    await harness.admin.delete(harness.source_path)
    await harness.start()
    ready = await harness.until_reason("SourceNotFound", sync="site")
    assert SOURCE in ready["message"]
    assert await harness.config_map("base") == "1"
    await harness.source()
    await harness.until_applied(harness.root)
