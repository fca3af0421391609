"""A target that implements System but not OS, like lemming. Its deviations do not mislead the client.

The peer imitates the observed behaviour of that implementation; it is not the implementation itself.
"""

from collections.abc import AsyncIterator
from pathlib import Path

import grpc
import pytest

from gitops_ctl.api.proto.gnoi.system import system_pb2, system_pb2_grpc
from gitops_ctl.api.proto.gnoi.types import types_pb2
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.devices.access.gnoi.channel import open_gnoi_channel
from gitops_ctl.devices.access.gnoi.client import open_gnoi_session
from gitops_ctl.devices.access.gnoi.errors import GnoiUnsupported
from gitops_ctl.devices.access.outcome import CallRejected
from gitops_ctl.devices.access.preflight import check_gnoi
from gitops_ctl.lab.simulators.gnoi.package import write_package
from tests.support.devices.access.gnoi_fixtures import pki
from tests.support.devices.access.gnoi_images import FileContent, order_of, terms
from tests.support.devices.access.gnoi_peer import NEW, Switch, a_switch
from tests.support.devices.access.gnoi_pki import GnoiPki
from tools.peers.gnoi.public_target import PublicTarget

pytestmark = [pytest.mark.peers, pytest.mark.slow]

__all__ = ["pki"]

CLOCK = SystemClock()
HOUR_NS = 3600 * 10**9


@pytest.fixture
async def target(tmp_path: Path, pki: GnoiPki) -> AsyncIterator[Switch]:
    async with a_switch(tmp_path, pki, public=True) as made:
        yield made


def public(target: Switch) -> PublicTarget:
    assert isinstance(target.side.system, PublicTarget)
    return target.side.system


async def reboot(target: Switch, *, delay: int = 0, method: int = system_pb2.COLD, component: str = "") -> str:
    """Somebody else asks for a reboot; OK, or the name of the status."""
    parts = [types_pb2.Path(elem=[types_pb2.PathElem(name=component)])] if component else []
    request = system_pb2.RebootRequest(method=method, delay=delay, subcomponents=parts)  # type: ignore[arg-type]
    async with open_gnoi_channel(target.target, clock=CLOCK) as channel:
        try:
            await system_pb2_grpc.SystemStub(channel).Reboot(request, metadata=target.target.metadata)
        except grpc.aio.AioRpcError as error:
            return error.code().name
    return "OK"


async def test_a_target_without_the_service_os_is_no_device_to_upgrade(target: Switch, tmp_path: Path) -> None:
    package = write_package(tmp_path / "image.bin", NEW)
    async with open_gnoi_session(target.target, clock=CLOCK) as session:
        with pytest.raises(GnoiUnsupported) as raised:
            await session.verify()
        outcome = await session.install(order_of(package), FileContent(package.path), limits=terms())
    assert isinstance(outcome, CallRejected)
    assert (outcome.kind, outcome.sent_bytes) == ("UNIMPLEMENTED", 0)
    async with open_gnoi_session(target.target, clock=CLOCK) as session:
        activated = await session.activate(NEW, standby=False, no_reboot=False)
    assert isinstance(activated, CallRejected)
    assert activated.kind == "UNIMPLEMENTED"
    check = check_gnoi(raised.value)
    assert (check.is_blocking, check.reason) == (True, "GnoiUnavailable")
    assert "does not support this call" in check.message


@pytest.mark.parametrize(
    ("asked", "answer"),
    [
        ({"delay": HOUR_NS}, "ALREADY_EXISTS"),
        ({}, "ALREADY_EXISTS"),
        ({"component": "supervisor"}, "NOT_FOUND"),
        ({"method": system_pb2.WARM}, "INVALID_ARGUMENT"),
    ],
    ids=["another delayed one", "one at once", "of a component", "another method"],
)
async def test_beside_a_pending_reboot_no_other_one_is_taken(
    target: Switch, asked: dict[str, object], answer: str
) -> None:
    assert await reboot(target, delay=HOUR_NS) == "OK"
    assert await reboot(target, **asked) == answer  # type: ignore[arg-type]
    assert public(target).is_pending


async def test_a_method_that_should_be_refused_is_accepted_here(target: Switch) -> None:
    assert await reboot(target, method=system_pb2.UNKNOWN) == "OK"
