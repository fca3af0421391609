"""P2: desired state comes from Git only.  An edit in the cluster is drift: it is put back, and it authorises nothing."""

from typing import Any

import pytest

from gitops_ctl.api.names import ANNOTATION_ALLOW_PRUNE, ANNOTATION_RECREATE
from tests.support.cluster.controllers import RunningControllers, config_map, people, running_controllers  # noqa: F401
from tests.support.waiting import until

pytestmark = [pytest.mark.cluster, pytest.mark.ci]


async def until_value(harness: RunningControllers, name: str, value: str) -> None:
    async def there() -> bool:
        return bool(await harness.config_map(name) == value)

    await until(there, what=f"{name} is {value}")


def service(*, cluster_ip: str) -> str:
    """A Service; its `clusterIP` is immutable."""
    return (
        "apiVersion: v1\nkind: Service\nmetadata:\n  name: web\nspec:\n"
        f"  clusterIP: {cluster_ip}\n  ports: [{{port: 80}}]\n"
    )


async def test_guarantee_02_an_edit_of_a_managed_field_is_put_back(harness: RunningControllers) -> None:
    await harness.set_config_map("base", "by hand")
    await until_value(harness, "base", "1")
    assert (await harness.sync_status())["lastAppliedRevision"] == harness.root


async def test_guarantee_02_a_field_that_git_does_not_declare_is_left_to_its_owner(harness: RunningControllers) -> None:
    path = f"/api/v1/namespaces/{harness.namespace}/configmaps/base"
    await harness.admin.patch_merge(path, {"data": {"value": "by hand", "extra": "kept"}}, manager="somebody")
    await until_value(harness, "base", "1")
    result: Any = await harness.admin.get(path)
    assert result["data"] == {"value": "1", "extra": "kept"}


async def annotate(harness: RunningControllers, path: str, name: str, value: str) -> None:
    await harness.admin.patch_merge(path, {"metadata": {"annotations": {name: value}}}, manager="kubectl-annotate")


async def test_guarantee_02_an_allow_prune_written_with_kubectl_authorises_no_removal(
    harness: RunningControllers,
) -> None:
    files = {f"site/n{number}.yaml": config_map(f"n{number}") for number in range(7)}
    await harness.until_applied(harness.push(files))
    removal = harness.push(delete=list(files))
    blocked = await _until_blocked(harness)
    await annotate(harness, harness.sync_path(), ANNOTATION_ALLOW_PRUNE, _digest_in(blocked["message"]))
    for number in range(7):
        path = f"/api/v1/namespaces/{harness.namespace}/configmaps/n{number}"
        await annotate(harness, path, ANNOTATION_ALLOW_PRUNE, removal)
    await _answered(harness)
    assert [await harness.config_map(f"n{number}") for number in range(7)] == ["1"] * 7
    assert (await harness.condition("PruneBlocked", sync="site"))["status"] == "True"


async def test_guarantee_02_a_recreate_written_with_kubectl_deletes_nothing(harness: RunningControllers) -> None:
    await harness.until_applied(harness.push({"site/web.yaml": service(cluster_ip="None")}))
    path = f"/api/v1/namespaces/{harness.namespace}/services/web"
    before: Any = await harness.admin.get(path)
    commit = harness.push({"site/web.yaml": service(cluster_ip="10.96.77.77")})
    await harness.until_accepted(commit)
    await _until_held(harness, "web")
    await annotate(harness, path, ANNOTATION_RECREATE, commit)
    await _answered(harness)
    after: Any = await harness.admin.get(path)
    assert after["metadata"]["uid"] == before["metadata"]["uid"]
    assert after["spec"]["clusterIP"] == "None"
    await _until_held(harness, "web")


def _digest_in(message: str) -> str:
    """The digest of the set that a blocked removal asks consent for."""
    words = [word.strip('".,;:()') for word in message.split()]
    result = [word for word in words if "sha256:" in word or (len(word) == 64 and word.isalnum())]
    assert result, message
    return result[0]


async def _until_blocked(harness: RunningControllers) -> Any:
    async def blocked() -> Any:
        result = await harness.condition("PruneBlocked", sync="site")
        return result if result.get("status") == "True" else None

    return await until(blocked, what="the removal waits for a consent")


async def _until_held(harness: RunningControllers, name: str) -> None:
    async def held() -> bool:
        return any(name in entry["object"] for entry in (await harness.sync_status()).get("held", ()))

    await until(held, what=f"{name} is held")


async def _answered(harness: RunningControllers) -> None:
    """A pass was asked for and is over: it has seen what was written before."""
    await harness.request("site")
