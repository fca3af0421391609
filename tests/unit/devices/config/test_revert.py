"""The manager proposes the revert of a commit while it is halted for having broken the network."""

import json
from dataclasses import replace
from types import SimpleNamespace

import pytest

from gitops_ctl.api.gitops.git_source import GitSource
from gitops_ctl.api.gitops.proposal import Proposal
from gitops_ctl.api.names import POLICY_PATH
from gitops_ctl.api.schemas.crd import build_crd
from gitops_ctl.app.revision_reader import RevisionReader
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.repository.clones.cache import CloneCache
from gitops_ctl.devices.config.cached import trim_config
from gitops_ctl.devices.config.revert import RevertProposer
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.kube.resources import GIT_SOURCE, PROPOSAL
from gitops_ctl.trust.attribution.declared import OwnedObject, SyncOwner
from tests.doubles.apiserver.api import ApiServer
from tests.doubles.apiserver.direct import direct_client
from tests.doubles.peer_crds import install
from tests.support.cluster.controllers import ADMIN, PLATFORM, make_keys, policy_text
from tests.support.core.repository.repositories import RepoBuilder
from tests.support.devices.config.configs import a_config

PROPOSER = {"name": "robot", "email": "robot@example.net", "signingKeySecretRef": {"name": "key"}}


def build_configs(commit, result="RolledBack", mode="undo"):
    outcome = {"generation": 1, "result": result, "reason": "NetworkDegraded", "at": "2026-02-01T00:00:00Z"}
    halt = {"digest": "sha256:" + "a" * 64, "commit": commit, "config": "default/a", "result": "RolledBack"}
    halt |= {"at": outcome["at"], "harm": "BGP 10.0.0.2: Established, now Idle"}
    status = {"outcome": outcome, "grant": {"generation": 1, "state": "Granted", "commit": commit, "halt": halt}}
    obj = a_config("a", metadata={"namespace": "default", "generation": 1}, checks={"mode": mode})
    config = trim_config({**obj, "status": status})
    return {config.state.key: replace(config, marked=OwnedObject("1234-5678", SyncOwner("", "default", "git", "main")))}


@pytest.fixture
async def manager(tmp_path):
    keys = make_keys(tmp_path, (PLATFORM, ADMIN, "robot"))
    robot = {"name": "robot", "keys": [{"ssh": " ".join(keys["robot"].public.split()[:2])}], "paths": ["site/**"]}
    repo, clock = RepoBuilder(tmp_path / "repo"), SystemClock()
    repo.commit({POLICY_PATH: f"{policy_text(keys, people=(PLATFORM, ADMIN))}proposers: [{json.dumps(robot)}]\n"})
    inside, outside = repo.commit({"site/a.yaml": "a: 1\n"}), repo.commit({"site/a.yaml": "a: 2\n", "data/a.yaml": ""})
    revision = SimpleNamespace(store_path=repo.git_dir, commit=outside, tree="", policy_path=POLICY_PATH)
    api = ApiServer(now=clock.wall, lag=0)
    install(api, [json.loads(json.dumps(build_crd(kind))) for kind in (GitSource, Proposal)])
    async with direct_client(api, component="manager", clock=clock) as client:
        spec = {"url": "https://git.example.net/network", "ref": {"branch": "main"}, "proposer": PROPOSER}
        source = {"apiVersion": "gitops-ctl.dev/v1alpha1", "kind": "GitSource", "metadata": {"name": "git"}}
        await client.create(GIT_SOURCE.path("default"), {**source, "spec": spec})
        events = []
        deps = SimpleNamespace(
            client=client,
            namespace="",
            revisions=SimpleNamespace(get=lambda _source: revision),
            list_unproposable=RevisionReader(DocumentCache(), clones=CloneCache(tmp_path)).list_unproposable,
            emit=lambda _obj, _type, reason, note: events.append((reason, "data/a.yaml" in note)),
        )

        async def list_reverts():
            return [item["spec"].get("revert") for item in (await client.list_all(PROPOSAL.path("default"))).items]

        yield SimpleNamespace(deps=deps, events=events, inside=inside, outside=outside, list_reverts=list_reverts)


async def test_the_proposal_is_withdrawn_after_a_successful_retry_also_by_the_next_manager(manager):
    await RevertProposer(manager.deps).reconcile(build_configs(manager.inside))
    assert await manager.list_reverts() == [manager.inside]
    await RevertProposer(manager.deps).reconcile(build_configs(manager.inside, "Applied"))
    assert await manager.list_reverts() == [None]


async def test_a_revert_whose_merge_the_trust_policy_would_reject_is_one_event_instead(manager):
    proposer = RevertProposer(manager.deps)
    for _ in range(2):
        await proposer.reconcile(build_configs(manager.outside))
    assert (await manager.list_reverts(), manager.events) == ([], [("RevertNotProposed", True)])


async def test_an_object_that_has_not_opted_in_gets_no_pull_request(manager):
    await RevertProposer(manager.deps).reconcile(build_configs(manager.inside, mode="report"))
    assert await manager.list_reverts() == []
