"""A Sync and `diff` on a real API server, with raw data and a large IOSXEConfig in the path of the Sync."""

import pytest

from gitops_ctl.core.redact import REDACTED
from gitops_ctl.documents.nac.writer import format_yaml
from tests.support.cluster.controllers import config_map, people, running_controllers  # noqa: F401
from tests.support.devices.config.nac_checkout import PROJECT, build_config
from tests.support.runner.cli import run_cli
from tests.support.waiting import until

pytestmark = [pytest.mark.cluster, pytest.mark.slow]


def format_config(*, key, last_action="permit"):
    seqs = [{"seq": n + 1, "action": "permit", "prefix": f"10.{n // 256}.{n % 256}.0/24"} for n in range(8000)]
    seqs[-1]["action"] = last_action
    inline = {
        "prefix_lists": [{"name": "many", "seqs": seqs}],
        "aaa": {"radius": {"servers": [{"name": "a", "key": key}]}},
    }
    return format_yaml({**build_config(inline), "metadata": {"name": "sw1"}})


async def test_a_large_config_is_applied_beside_raw_data_compared_by_leaf_and_held_when_invalid(harness, control_plane):
    await harness.until_accepted(harness.push({"site/old.yaml": config_map("old")}))
    await until(lambda: harness.config_map("old"), what="the ConfigMap is applied")
    files = {f"site/{path}": text for path, text in PROJECT.items()} | {
        "site/sw1.yaml": format_config(key="first-value")
    }
    harness.push(files, delete=["site/old.yaml"])
    path = f"/apis/config.cisco.vk/v1alpha1/namespaces/{harness.namespace}/iosxeconfigs/sw1"

    async def is_applied_and_pruned():
        return await harness.config_map("old") is None and await harness.admin.find(path) is not None

    await until(is_applied_and_pruned, what="the IOSXEConfig is applied and the ConfigMap is pruned")

    harness.repo.write("site/sw1.yaml", format_config(key="second-value", last_action="deny"))
    arguments = ("diff", "site", "-n", harness.namespace, "-o", "json")
    done = await run_cli(*arguments, kubeconfig=control_plane.kubeconfig, cwd=harness.repo.path)
    assert done.code == 2, done.err
    assert sorted(change["wanted"] for item in done.json["items"] for change in item["changes"]) == [REDACTED, "deny"]
    assert "-value" not in done.out

    harness.push({"site/sw1.yaml": format_config(key="second-value", last_action="allow")})
    await harness.until_reason("ObjectsHeld", sync="site")
    assert (await harness.admin.get(path))["metadata"]["generation"] == 1
    assert "-value" not in repr(await harness.sync_status())
