"""Proposals that edit embedded text or move to another repository."""

import pytest

from gitops_ctl.core.errors import Conflict, GitopsError, Unavailable
from gitops_ctl.documents.edit.editor import EmbeddedLocation, YamlEdit
from gitops_ctl.kube.runtime.events import EventRecorder
from tests.support.core.repository.bare_remote import BareRemote
from tests.support.git.forge.fake import FakeForge
from tests.support.git.proposal.controller import Tenant
from tests.support.git.proposal.harness import TEXT, VALUES
from tests.support.waiting import until
from tests.unit.git.proposal.test_controller import lab

pytestmark = pytest.mark.slow

__all__ = ["lab"]


async def second_repository(lab: Tenant) -> FakeForge:
    """The pull request is open in the first one, and the source `values` names another."""
    await lab.ask()
    await lab.until_reason("Open")
    remote = BareRemote(lab.directory / "second")
    remote.commit({VALUES: f"{TEXT}debug: false\n"})
    forge = lab.elsewhere[remote.url] = FakeForge(remote)
    first = await lab.admin.get(lab.path("gitsources", "network"))
    await lab.source("values", url=remote.url, forge=first["spec"]["forge"])
    return forge


@pytest.mark.ci
async def test_another_source_closes_the_old_pull_request_first_also_over_an_outage_and_a_kill(lab: Tenant) -> None:
    second = await second_repository(lab)
    sound = lab.forge.point

    def away(call: str, _when: str) -> None:
        if call == "close":
            raise Unavailable("the forge is away")

    lab.forge.point = away
    await lab.ask(source="values")
    await until(lambda: lab.forge.calls["close"] or second.pulls)
    await lab.kill()
    assert second.pulls == {}
    lab.forge.point = sound
    await lab.start()
    await until(second.open)
    assert (lab.forge.open(), list(lab.forge.pulls), list(second.pulls)) == ([], [1], [1])


@pytest.mark.parametrize("how", ["the old source is deleted", "the source gets another address"])
async def test_a_pull_request_that_cannot_be_reached_any_more_is_named_and_stops_nothing(
    lab: Tenant, how: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    second, reported = await second_repository(lab), {}
    monkeypatch.setattr(EventRecorder, "emit", lambda *_, reason, note, **__: reported.update({reason: note}))
    if how == "the old source is deleted":
        await lab.admin.delete(lab.path("gitsources", "network"))
        await lab.until_reason("SourceNotFound")
        await lab.ask(source="values")
    else:
        await lab.admin.patch_merge(lab.path("gitsources", "network"), {"spec": {"url": second.remote.url}})
    await until(second.open)
    assert lab.forge.pulls[1].url in reported["LeftBehind"]


@pytest.mark.parametrize("error", [Unavailable, Conflict])
async def test_an_old_forge_that_stays_down_is_waited_for_up_to_a_bound(
    lab: Tenant, error: type[GitopsError], monkeypatch: pytest.MonkeyPatch
) -> None:
    second, reported = await second_repository(lab), {}
    monkeypatch.setattr(EventRecorder, "emit", lambda *_, reason, note, **__: reported.update({reason: note}))

    def away(call: str, _when: str) -> None:
        if call == "close":
            raise error("the forge is away")

    lab.forge.point = away
    await lab.ask(source="values")
    await until(lambda: lab.forge.calls["close"] > 1 or lab.wake())
    assert second.pulls == {}
    monkeypatch.setattr("gitops_ctl.git.proposal.reconciler.MOVE_TIMEOUT_S", 0.5)
    await until(lambda: second.open() or lab.wake())
    assert f"{lab.forge.pulls[1].url} is no longer watched (the forge is away)" in reported["LeftBehind"]


async def test_what_was_merged_stays_merged_when_the_source_gets_another_address(lab: Tenant) -> None:
    second = await second_repository(lab)
    lab.forge.merged_by_person(1)
    await lab.ask(changes=())
    await lab.until_reason("Merged")
    await lab.admin.patch_merge(lab.path("gitsources", "network"), {"spec": {"url": second.remote.url}})
    await until(lambda: second.calls["repo"])
    await lab.stop()
    assert ((await lab.get())["status"]["phase"], second.pulls) == ("Merged", {})


@pytest.mark.ci
async def test_one_proposal_adds_replaces_and_removes_in_one_file_and_two_levels_deep(lab: Tenant) -> None:
    lab.remote.commit({VALUES: "spent: x\nouter: |\n  port: 1  # why\n  inner: |\n    mode: old\nlast: 1\n"})
    edits = (
        YamlEdit(0, "/spent", "remove", "x"),
        YamlEdit(0, "/outer", "replace", 1, 2, inner=(EmbeddedLocation(0, "/port"),)),
        YamlEdit(0, "/outer", "add", after=True, inner=(EmbeddedLocation(0, "/inner"), EmbeddedLocation(0, "/roll"))),
    )
    await lab.ask(changes=tuple((VALUES, edit) for edit in edits))
    head = (await lab.until_reason("Open"))["status"]["headCommit"]
    desired = "outer: |\n  port: 2  # why\n  inner: |\n    mode: old\n    roll: true\nlast: 1"
    assert lab.remote.git("show", f"{head}:{VALUES}") == desired
