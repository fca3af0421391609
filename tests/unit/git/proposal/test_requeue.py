"""When a Proposal is requeued, and when it is not."""

import pytest

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.git.forge.errors import AnswerRefused
from tests.support.git.proposal.controller import Tenant
from tests.support.git.proposal.harness import ADD, no_point
from tests.support.waiting import until
from tests.unit.git.proposal.test_controller import lab

pytestmark = pytest.mark.slow

__all__ = ["lab"]


@pytest.mark.ci
async def test_an_unreadable_answer_is_asked_for_again_also_before_a_deletion(lab: Tenant):
    def cut(_call: str, _when: str) -> None:
        lab.forge.point = no_point
        raise AnswerRefused("the answer is no JSON")

    async def gone() -> bool:
        return await lab.get() is None

    lab.forge.point = cut
    await lab.ask()
    await lab.until_reason("Open")
    lab.forge.point = cut
    await lab.admin.delete(lab.path("proposals", "site-1-cni"))
    await until(gone, what="the object goes")
    assert lab.forge.open() == []


async def look_at(lab: Tenant, name: str = "site-1-cni") -> float | None:
    """Run one reconcile in isolation and return the requeue delay."""
    controller = lab.controller
    assert controller is not None
    await lab.stop()
    return await controller.reconciler.reconcile(NamespacedName(lab.namespace, name))


async def test_a_superseded_one_stays_so_when_the_younger_one_is_withdrawn(lab: Tenant):
    await lab.ask("a")
    await lab.until_reason("Open", name="a")
    await lab.ask("b", changes=(ADD,))
    await lab.until_reason("Open", name="b")
    await lab.until_reason("Superseded", name="a")
    await lab.ask("b", changes=())
    await lab.until_reason("Superseded", name="b")
    await look_at(lab, "a")
    assert lab.forge.open() == []
    await lab.start()
    await lab.annotate("a", reopen_at="1")
    await lab.until_reason("Open", name="a")


async def test_a_merged_one_is_watched_only_while_it_has_changes(lab: Tenant):
    async def withdrawn() -> bool:
        return bool((await lab.get())["status"]["observedGeneration"] == 2)

    await lab.ask()
    await lab.until_reason("Open")
    lab.forge.merged_by_person(1)
    lab.wake()
    await lab.until_reason("Merged")
    assert await look_at(lab) is not None
    await lab.start()
    await lab.ask(changes=())
    await until(withdrawn)
    assert await look_at(lab) is None
