"""The start of a sharded manager."""

from typing import Any, Self

import pytest

from gitops_ctl.app.sharding.coordinator import ShardCoordinator
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.errors import Forbidden
from gitops_ctl.kube.runtime.leader_election import LeadershipLost, LeaseTiming


class ListForbidden:
    """A client with the permissions of a manager without shards. It has no method that writes."""

    clock = SystemClock()

    def draw(self) -> float:
        return 0.0

    def create_dedicated(self, **_options: object) -> Self:
        return self

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_error: object) -> None:
        return

    async def list_all(self, _path: str) -> None:
        raise Forbidden("leases is forbidden")


async def test_without_the_permissions_for_shards_it_fails_before_it_keeps_other_managers_out():
    client: Any = ListForbidden()
    coordinator = ShardCoordinator(client, namespace="system", identity="a", count=12, timing=LeaseTiming())
    with pytest.raises(Forbidden) as raised:
        await coordinator.run()
    assert raised.value.subject == "Namespace/system"
    with pytest.raises(LeadershipLost):
        coordinator.require()
