"""The strategy PrepareOnly as in docs/reference/rollout-documents.md, "Prepared devices": signed commits, real processes, shipped admission policies.

What was sent is read from the records of the switches, never from the product.
"""

from collections.abc import AsyncIterator
from datetime import timedelta
from pathlib import Path

import pytest

from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.lab.demo.repository import APPROVER, NETWORK
from tests.support.devices.upgrades.demo_site import ADMIN, PAIR, PREPARING, Site, planned_site

pytestmark = [pytest.mark.e2e, pytest.mark.slow, pytest.mark.soak, pytest.mark.timeout(900)]


@pytest.fixture
async def site(tmp_path: Path) -> AsyncIterator[Site]:
    async with planned_site(tmp_path, PREPARING, PAIR) as made:
        yield made


async def test_prepared_switches_are_activated_once_in_the_window_that_the_approver_signs(site: Site) -> None:
    await site.prepare()
    now = site.stage.clock.wall()
    window = ("--not-before", to_rfc3339(now), "--not-after", to_rfc3339(now + timedelta(hours=1)))
    await site.sign("activate", *window, author=APPROVER)
    await site.until_phases("Succeeded", ["Prepared"] * 2 + ["Succeeded"] * 2)
    await site.assert_each_is_upgraded_once(is_prepared=True)


async def test_two_people_give_up_a_cancelled_preparation_and_nothing_is_activated(site: Site) -> None:
    await site.prepare()
    await site.sign("cancel", "--reason", "another image", author=NETWORK)
    await site.until_phases("Cancelled", ["Prepared"] * 2)
    await site.sign("invalidate", "--reason", "another image", "--consent", author=ADMIN)
    await site.sign("invalidate", "--reason", "another image", author=APPROVER)
    await site.until_phases("Cancelled", ["PreparedInvalidated"] * 2)
    for name in PAIR:
        await site.until_free(name)
    site.assert_only_installed()
