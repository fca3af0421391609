"""Takes resolved data to a simulated router as the worker does: read, plan, commit, read again."""

from gitops_ctl.devices.drivers.iosxr.config.driver import CONFIG_DRIVER
from gitops_ctl.devices.drivers.iosxr.config.profile import XrProfile
from gitops_ctl.devices.yang.plan.diff import compute_plan, settle_ownership
from gitops_ctl.devices.yang.plan.ownership import Ownership
from gitops_ctl.devices.yang.secret_mask import SecretMask
from gitops_ctl.devices.yang.tables.engine import render_configuration
from gitops_ctl.lab.simulators.iosxr.router import SimulatedRouter
from tests.support.devices.config.worker import build_endpoint, open_session
from tools.conformance.plan_result import is_applied

PROFILE, MASK = XrProfile(), SecretMask(b"key")
ENDPOINT = build_endpoint("router")


class ManagedRouter:
    """A router, and what the engine owns on it."""

    def __init__(self, router) -> None:
        self._router, self._ownership = router, Ownership()

    def plan(self, configuration):
        return compute_plan(render_configuration(configuration, PROFILE, mask=MASK), self._read(), self._ownership)

    async def apply(self, configuration) -> bool:
        """Return whether the router then shows the data; raises NetconfRefused."""
        plan = self.plan(configuration)
        with open_session(self._router, ENDPOINT) as opened:
            session = CONFIG_DRIVER.session_type(opened, tuple)
            await session.edit("candidate", CONFIG_DRIVER.build_edit(plan.edit))
            await session.commit()
        self._ownership = settle_ownership(plan, self._read())
        return is_applied(plan, self._read())

    def list_lines(self) -> list[str]:
        return sorted(CONFIG_DRIVER.list_lines(self._router.read(), PROFILE))

    def _read(self):
        return CONFIG_DRIVER.parse(self._router.read(), MASK, PROFILE)


async def assert_round_trip(configuration) -> None:
    """The data is applied, a second plan is empty, and its removal restores the first state."""
    router = ManagedRouter(SimulatedRouter("unnamed", management=None))
    first = router.list_lines()
    assert await router.apply(configuration)
    assert router.list_lines() != first
    assert list(router.plan(configuration).changes) == []
    assert await router.apply({})
    assert router.list_lines() == first
