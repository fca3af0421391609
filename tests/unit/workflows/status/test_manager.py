"""`status` warns when no manager is running."""

import pytest

from gitops_ctl.api.names import MANAGER_LEASE
from gitops_ctl.core.timestamps import from_rfc3339
from gitops_ctl.kube.resources import LEASE
from gitops_ctl.workflows.status.manager import build_manager_hint, fetch_manager_hint
from tests.doubles.apiserver.api import ApiServer
from tests.doubles.apiserver.direct import direct_client
from tests.support.clocks import SteppedClock

NOW = from_rfc3339("2026-11-30T09:00:00Z")
READY = {"ready": "True", "reason": "Succeeded"}
NO_STATUS = {"ready": "Unknown", "reason": ""}


def build_lease(renewed, holder="manager-0"):
    return {
        "spec": {"holderIdentity": holder, "leaseDurationSeconds": 15, "renewTime": f"2026-11-30T{renewed}.000000Z"}
    }


@pytest.mark.parametrize(
    ("lease", "summary", "level"),
    [
        (build_lease("08:59:58"), NO_STATUS, ""),
        (build_lease("08:59:00"), READY, "warning"),
        (build_lease("08:59:58", holder=""), READY, "warning"),
        (None, NO_STATUS, "note"),
        (None, READY, ""),
    ],
    ids=["renewed", "expired", "released", "no lease and no status", "no lease to read"],
)
def test_the_hint_follows_the_lease(lease, summary, level):
    assert build_manager_hint(lease, [summary], now=NOW).partition(":")[0] == level


@pytest.mark.parametrize("holder", ["gitops-ctl-moved", "gitops-ctl-restore/sha256:0123"])
def test_a_lease_that_a_move_or_a_restore_holds_is_no_running_manager(holder):
    lease = {"spec": {"holderIdentity": holder, "leaseDurationSeconds": 2**31 - 1}}
    assert build_manager_hint(lease, [], now=NOW).startswith("warning:")


async def test_a_stopped_manager_is_found_in_any_namespace():
    client = direct_client(ApiServer(), component="cli", clock=SteppedClock())
    for name, level in (("other", ""), (MANAGER_LEASE, "warning")):
        await client.create(LEASE.path("default"), {"metadata": {"name": name}, **build_lease("08:59:58", holder="")})
        assert (await fetch_manager_hint(client, [READY])).partition(":")[0] == level
