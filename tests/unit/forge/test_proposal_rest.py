"""When a Proposal is looked at again, and when it is left alone."""

from gitops_ctl.forge.errors import AnswerRefused
from tests.support.proposal_room import Tenant
from tests.support.proposals import no_point
from tests.support.sync_cluster import until
from tests.unit.forge.test_proposal_controller import lab

__all__ = ["lab"]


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
