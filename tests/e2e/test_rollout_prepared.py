"""The strategy PrepareOnly as in docs/howto/follow-a-rollout.md, "Prepared devices": signed commits, real processes, shipped admission policies.

What was sent is read from the records of the switches, never from the product.
"""

from collections.abc import AsyncIterator
from dataclasses import replace
from datetime import timedelta
from pathlib import Path

import pytest

from gitops_ctl.cli.demo.repository import APPROVER, NETWORK
from gitops_ctl.cli.demo.rollout.repository import FIRST, NAMESPACE
from gitops_ctl.core.jsonvalue import text_at
from gitops_ctl.core.moment import to_rfc3339
from tests.support.rollout_site import ADMIN, Site, planned_site

pytestmark = [pytest.mark.e2e, pytest.mark.soak, pytest.mark.needs("kwok", "gitea"), pytest.mark.timeout(900)]

NAMES = ("access-a1", "access-b1")
RELEASE = replace(
    FIRST,
    plan={
        "strategy": "PrepareOnly",
        "canaries": [{"name": "c9300", "devices": [NAMES[0]]}],
        "pauseAfterCanary": False,
        "budgets": {"maxConcurrentTransfers": 1, "maxUnavailable": 1},
    },
)
LEAVES = f"/apis/ops.cisco.vk/v1alpha1/namespaces/{NAMESPACE}/iosxesoftwareupgrades"


@pytest.fixture
async def site(tmp_path: Path) -> AsyncIterator[Site]:
    async with planned_site(tmp_path, RELEASE, NAMES) as made:
        yield made


async def until_phases(site: Site, rollout: str, leaves: list[str]) -> None:
    async def is_so() -> bool:
        found = sorted(text_at(leaf, "status", "phase") for leaf in (await site.world.client.list_all(LEAVES)).items)
        return (text_at(await site.world.rollout_status(RELEASE.name), "phase"), found) == (rollout, leaves)

    try:
        await site.world.until(f"the rollout is {rollout}, its leaves are {leaves}", is_so)
    finally:
        site.explain()


def assert_only_installed(site: Site) -> None:
    assert [site.sent(name) for name in NAMES] == [["Install"]] * 2
    assert RELEASE.image.version not in site.world.switches.versions().values()


async def prepare(site: Site) -> None:
    await site.approve()
    await until_phases(site, "Succeeded", ["Prepared"] * 2)
    assert_only_installed(site)


async def test_prepared_switches_are_activated_once_in_the_window_that_the_approver_signs(site: Site) -> None:
    await prepare(site)
    now = site.stage.clock.wall()
    window = ("--not-before", to_rfc3339(now), "--not-after", to_rfc3339(now + timedelta(hours=1)))
    await site.sign("activate", *window, author=APPROVER)
    await until_phases(site, "Succeeded", ["Prepared"] * 2 + ["Succeeded"] * 2)
    await site.assert_each_is_upgraded_once(is_prepared=True)


async def test_two_persons_give_up_a_cancelled_preparation_and_nothing_is_activated(site: Site) -> None:
    await prepare(site)
    await site.sign("cancel", "--reason", "another image", author=NETWORK)
    await until_phases(site, "Cancelled", ["Prepared"] * 2)
    await site.sign("invalidate", "--reason", "another image", "--consent", author=ADMIN)
    await site.sign("invalidate", "--reason", "another image", author=APPROVER)
    await until_phases(site, "Cancelled", ["PreparedInvalidated"] * 2)
    for name in NAMES:
        await site.until_free(name)
    assert_only_installed(site)
