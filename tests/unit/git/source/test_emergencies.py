"""The GitSource records an emergency, tells everyone, and warns until its pull request is merged."""

from types import SimpleNamespace

import pytest

from gitops_ctl.api.gitops.kinds import GitSource
from gitops_ctl.api.gitops.proposal import Proposal
from gitops_ctl.api.schemas.crd import build_crd
from gitops_ctl.api.summary import EMERGENCY_UNRATIFIED, summarize
from gitops_ctl.core.canonical import digest_bytes
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.git.forge.proposal_request import has_change
from gitops_ctl.git.source.emergencies import update_emergencies
from gitops_ctl.git.source.job import SourceDescription
from gitops_ctl.jobs.judgement import Verdict
from gitops_ctl.jobs.notices import Topic
from gitops_ctl.jobs.repository import summarize_object
from gitops_ctl.kube.resources import GIT_SOURCE, PROPOSAL
from gitops_ctl.notify.options import Endpoint
from gitops_ctl.trust.emergency.declaration import Emergency, get_ratification_path
from tests.doubles.apiserver.api import ApiServer
from tests.doubles.apiserver.direct import direct_client
from tests.doubles.peer_crds import install
from tests.support.clocks import ShiftedClock
from tests.support.trust.emergency import CONFIG, MESSAGE, Night, build_files, build_policy
from tests.support.trust.scenario import NOW, POLICY_PATH, usual_team
from tests.support.waiting import until
from tests.unit.git.source.test_controller import Lab

PROPOSER = {"name": "robot", "email": "robot@example.net", "signingKeySecretRef": {"name": "proposer"}}


@pytest.fixture
async def lab(tmp_path):
    api = ApiServer(seed=8, lag=0)
    install(api, [build_crd(GitSource), build_crd(Proposal)])
    clock = ShiftedClock()
    async with direct_client(api, component="tests", clock=clock) as client:
        await client.create("/api/v1/namespaces", {"metadata": {"name": "lab"}})
        made = Lab(client, tmp_path, team=usual_team(), clock=clock)
        policy = build_policy(requireReview=False)
        root = made.repo.commit({POLICY_PATH: policy, **build_files(10)})
        trust = {"root": {"commit": root, "policyDigest": digest_bytes(policy.encode())}}
        await made.create(trust=trust, proposer=PROPOSER)
        await made.restart()
        yield made
        await made.end()


@pytest.mark.ci
async def test_an_emergency_is_announced_and_proposed_until_a_second_person_ratifies_it(lab):
    change = lab.repo.commit(build_files(20), signer=lab.team["ann"])
    revert = lab.repo.commit(build_files(10), signer=lab.team["eve"], message=MESSAGE)
    (record,) = (await lab.look())["accepted"]["emergencies"]
    assert (record["commit"], record["reverts"], record["person"]) == (revert, change, "eve")

    path = PROPOSAL.path("lab", f"ratify-{revert[:12]}")
    proposal = await until(lambda: lab.client.find(path), what="the ratification is proposed")
    assert proposal["spec"]["ratify"] == revert
    source = await lab.client.get(GIT_SOURCE.path("lab", "network"))
    assert revert in SourceDescription(GIT_SOURCE).format_details(summarize_object(GIT_SOURCE, source))[-1]
    summary = summarize(source)
    verdict = Verdict("True", "Succeeded", "", 1, (), is_acceptable=True, is_shown=True)
    (notice,) = SourceDescription(GIT_SOURCE).list_notices(summary, verdict)
    assert (notice.topic, notice.instance, notice.must_arrive) == (Topic.EMERGENCY, revert, True)

    # The warning names the Proposal, and its pull request from the poll after the one that has seen it.
    assert proposal["metadata"]["name"] in (await lab.look())[EMERGENCY_UNRATIFIED]["message"]
    url = "https://git.example.net/network/pulls/3"
    opened = {**await lab.client.get(path), "status": {"phase": "Open", "number": 3, "url": url}}
    await lab.client.replace(f"{path}/status", opened)

    async def has_link():
        return f"3 ({url})" in (await lab.look())[EMERGENCY_UNRATIFIED]["message"]

    await until(has_link, what="the warning has the link")

    # Other changes go on, and a restart loses neither the warning nor the exemptions.
    await lab.restart()
    later = lab.repo.commit({"README": "later"}, signer=lab.team["ann"])
    status = await lab.look()
    assert (status["Ready"]["status"], status[EMERGENCY_UNRATIFIED]["status"]) == ("True", "True")
    revision = lab.revisions.get(NamespacedName("lab", "network"))
    assert revision.commit == later
    assert revision.provenance.reverted_specs == {(CONFIG, "access-1")}

    lab.repo.commit({get_ratification_path(revert): "seen\n"}, signer=lab.team["bob"])
    assert EMERGENCY_UNRATIFIED not in await lab.look()

    async def is_withdrawn():
        return not has_change(await lab.client.get(path))

    await until(is_withdrawn, what="the proposal is withdrawn")

    async def is_proposed():
        return not await is_withdrawn()

    lab.repo.commit({}, delete=[get_ratification_path(revert)], signer=lab.team["bob"])
    assert EMERGENCY_UNRATIFIED in await lab.look()
    await until(is_proposed, what="it is proposed again")


@pytest.mark.parametrize(
    ("suffix", "accepted", "is_announced", "is_ratified"),
    [
        pytest.param("", "tip", True, True, id="accepted"),
        pytest.param("/x", "tip", True, False, id="a directory"),
        pytest.param("", "pending", False, True, id="catching up"),
        pytest.param("", "pending", True, False, id="not verified yet"),
        pytest.param("", "rejected", False, False, id="rejected"),
    ],
)
def test_what_counts_as_a_ratification(tmp_path, suffix, accepted, is_announced, is_ratified):
    repo = Night.begin(tmp_path).repo
    revert = repo.head("main")
    tip = repo.commit({get_ratification_path(revert) + suffix: "seen\n"})
    found = (Emergency(revert, revert, revert, "eve", "down", NOW),)
    request = SimpleNamespace(tip=tip, emergencies=found if is_announced else ())
    verdict = SimpleNamespace(
        accepted=tip if accepted == "tip" else revert,
        pending=accepted == "pending",
        emergencies=() if is_announced else found,
    )
    with ObjectStore.open(repo.git_dir) as store:
        assert [item.is_ratified for item in update_emergencies(store, request, verdict)] == [is_ratified]


def test_an_endpoint_gets_an_emergency_whichever_topics_it_lists():
    endpoint = Endpoint.model_construct(name="noc", topics=(Topic.DRIFT,), namespaces=("campus",))
    assert endpoint.wants(Topic.EMERGENCY, "campus")
    assert not endpoint.wants(Topic.EMERGENCY, "other")
