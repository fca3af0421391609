"""The commit that takes a patch from a Talos cluster counts only with the verb `install`, and rejects no history."""

import json
from dataclasses import replace

import pytest

from gitops_ctl.core.repository.store import ObjectStore
from gitops_ctl.trust.chain import build_verifier
from gitops_ctl.trust.provenance import PatchRemoval
from gitops_ctl.trust.verdict import CommitRefused
from gitops_ctl.trust.verify.merge_graph import MergeGraph
from tests.support.trust.scenario import DEFAULT_RULES, TrustScenario, config_map
from tests.unit.trust.attribution.test_provenance import accepted, provenance

ROLES = {"author": ["ann", "adm"], "approver": ["bob"], "admin": ["adm"]}
INSTALL = {"paths": ["**"], "verbs": ["install"], "roles": ["admin"]}


def build(kind, name, **spec):
    header = {"apiVersion": "ichor.maesh.dev/v1alpha1", "kind": kind, "metadata": {"name": name, "namespace": "talos"}}
    return json.dumps({**header, "spec": spec})


def build_patch(*, roll_out=True, cluster="north"):
    targets = {"clusterRef": {"name": cluster}}
    return build("TalosConfigPatch", "dns", rollOut=roll_out, targets=targets, patch="debug: true")


CLUSTER = {"clusters/north.yaml": build("TalosCluster", "north")}
OWN_PATCH = {"clusters/north.yaml": build("TalosCluster", "north", machineConfig={"patches": []})}
PATCH = {"clusters/dns.yaml": build_patch()}
REMOVALS = [
    (OWN_PATCH, {"files": CLUSTER}),
    (PATCH, {"delete": list(PATCH)}),
    (PATCH, {"files": {"clusters/dns.yaml": build_patch(roll_out=False)}}),
]


def begin(tmp_path, team, added):
    scenario = TrustScenario.begin(tmp_path / "r", team.policy(ROLES, rules=(*DEFAULT_RULES, INSTALL)), files=CLUSTER)
    scenario.repo.commit(added, signer=team["adm"])
    return scenario


def find_removals(scenario):
    return list(provenance(scenario).removals.values())


@pytest.mark.parametrize(("added", "removed"), REMOVALS)
def test_a_removal_counts_for_a_signer_with_install_until_the_next_edit(tmp_path, team, added, removed):
    scenario = begin(tmp_path, team, added)
    assert find_removals(scenario) == []
    commit = scenario.repo.commit(**removed, signer=team["adm"])
    assert find_removals(scenario) == [PatchRemoval(commit, "adm")]
    scenario.repo.commit({"clusters/other.yaml": config_map("other")}, signer=team["ann"])
    assert find_removals(scenario) == [PatchRemoval(commit, "adm")]
    scenario.repo.commit(added, signer=team["adm"])
    assert find_removals(scenario) == []


@pytest.mark.parametrize(("added", "removed"), REMOVALS)
def test_a_removal_without_install_is_accepted_and_authorizes_nothing(tmp_path, team, added, removed):
    scenario = begin(tmp_path, team, added)
    commit = scenario.repo.commit(**removed, signer=team["ann"])
    (removal,) = find_removals(scenario)
    assert (removal.commit, removal.person, "verb install" in removal.refusal) == (commit, "", True)


def test_a_move_of_the_patch_to_another_file_removes_nothing(tmp_path, team):
    scenario = begin(tmp_path, team, PATCH)
    scenario.repo.commit({"clusters/moved.yaml": build_patch()}, delete=list(PATCH), signer=team["ann"])
    assert find_removals(scenario) == []


def test_the_patch_of_another_cluster_is_no_removal(tmp_path, team):
    scenario = begin(tmp_path, team, {"clusters/dns.yaml": build_patch(cluster="south")})
    scenario.repo.commit(delete=list(PATCH), signer=team["ann"])
    assert find_removals(scenario) == []


def test_a_merge_by_a_signer_with_install_does_not_lend_the_verb_to_its_branch(tmp_path, team):
    scenario = begin(tmp_path, team, PATCH)
    scenario.repo.branch("side")
    scenario.repo.commit(delete=list(PATCH), signer=team["ann"])
    scenario.repo.switch("main")
    scenario.repo.commit({"clusters/other.yaml": config_map("other")}, signer=team["ann"])
    merge = scenario.repo.merge("side", signer=team["adm"])
    (removal,) = find_removals(scenario)
    assert (removal.commit, bool(removal.refusal)) == (merge, True)


def test_a_draft_that_removes_a_patch_is_refused_without_install(tmp_path, team):
    scenario = begin(tmp_path, team, PATCH)
    request = accepted(scenario)
    draft = scenario.repo.commit(delete=list(PATCH), signer=team["ann"])
    with ObjectStore.open(scenario.repo.git_dir) as store:
        graph = MergeGraph(store, root=request.root.commit, tip=draft)
        verifier = build_verifier(store, request=replace(request, tip=draft), cache=scenario.cache, graph=graph)
        signer = verifier.get_signer(store.commit(draft), policy=verifier.policies.get(request.tip))
        verifier.scope = replace(verifier.scope, drafts={draft: signer})
        with pytest.raises(CommitRefused) as refused:
            verifier.verify(draft, step=graph.find_step(draft))
    assert refused.value.details.verb == "install"
