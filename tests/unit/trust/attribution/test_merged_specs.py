"""A device's spec that a merge combined from two changes."""

import pytest

from gitops_ctl.api.names import ANNOTATION_ALLOW_MASS_REMOVAL, ANNOTATION_NAC_SOURCE, CONFIG_GROUP
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.documents.loader import DocumentKey
from gitops_ctl.documents.nac.spacing import format_spaced
from gitops_ctl.documents.pointer import format_pointer
from gitops_ctl.trust.verify.approval import format_approval_message
from tests.support.devices.config.nac_checkout import build_config
from tests.support.trust.scenario import DEFAULT_RULES, TrustScenario, ssh_line, usual_team
from tests.unit.trust.attribution.test_void_consents import provenance

FILE = "clusters/sw1.yaml"
PLACE = DocumentKey(FILE, ObjectId(CONFIG_GROUP, "IOSXEConfig", "net", "sw1"))
ROLES = {"author": ["ann", "bob", "adm"], "approver": ["ann", "bob", "adm"], "admin": ["adm"]}
RULES = (
    *DEFAULT_RULES,
    {"paths": ["clusters/**"], "verbs": ["secret"], "roles": ["author"]},
    {"paths": ["clusters/**"], "verbs": ["mass-removal"], "roles": ["approver"], "distinctFromAuthor": True},
)


def build_files(*, hostname="one", mtu=1500, keys="AB", pointer="/a", device="sw1", annotations=()):
    refs = [{"pointer": at, "name": "values", "key": key} for at, key in zip((pointer, "/b"), keys, strict=True)]
    config = build_config({"system": {"hostname": hostname, "mtu": mtu}}, device=device, secretRefs=refs)
    config["metadata"]["annotations"] = {ANNOTATION_NAC_SOURCE: "..", **dict(annotations)}
    return {FILE: format_spaced(config)}


def begin(path, **policy):
    team = usual_team()
    merges = {"forgeKeys": [{"ssh": ssh_line(team["forge"])}]}
    return TrustScenario.begin(path, team.policy(ROLES, rules=RULES, merges=merges, **policy), files=build_files())


def diverge(scenario, *, side, main):
    scenario.repo.branch("side")
    commit = scenario.repo.commit(side, signer=usual_team()["ann"])
    scenario.repo.switch("main")
    scenario.repo.commit(main, signer=usual_team()["bob"])
    return commit


@pytest.mark.ci
@pytest.mark.parametrize(
    ("updater", "merger", "person"),
    [("", "forge", "ann"), ("forge", "forge", "ann"), ("", "adm", "adm"), ("adm", "forge", "adm")],
)
def test_it_stays_in_the_rollout_of_the_merged_change_and_has_a_signer(tmp_path, updater, merger, person):
    scenario = begin(tmp_path / "repo")
    commit = diverge(scenario, side=build_files(hostname="two"), main=build_files(mtu=9000))
    if updater:
        scenario.repo.switch("side")
        scenario.repo.merge("main", signer=usual_team()[updater])
        scenario.repo.switch("main")
    scenario.repo.merge("side", signer=usual_team()[merger])

    origin = provenance(scenario).get(PLACE, "/spec")
    assert (origin.commit, origin.person) == (commit, person)


@pytest.mark.parametrize("is_old_policy", [True, False])
def test_an_upgrade_does_not_release_a_hand_written_spec_that_the_forge_combined(tmp_path, is_old_policy):
    scenario = begin(tmp_path / "repo", allowBranchUpdates=not is_old_policy)
    by_hand = build_files(hostname="two", annotations={ANNOTATION_NAC_SOURCE: ""})
    diverge(scenario, side=by_hand, main=build_files(mtu=9000))
    scenario.repo.merge("side", signer=usual_team()["forge"])

    assert ((PLACE, "/spec") in provenance(scenario).lost) == is_old_policy


def test_after_an_approval_its_signer_is_the_author(tmp_path):
    scenario = begin(tmp_path / "repo", requireReview=True)
    heads = {}
    for author, files in (("bob", build_files(mtu=9000)), ("ann", build_files(hostname="two"))):
        scenario.repo.branch(author)
        heads[author] = scenario.repo.commit(files, signer=usual_team()[author])
        scenario.repo.switch("main")
    for author, head in heads.items():
        scenario.repo.merge(author, signer=usual_team()["adm"], message=format_approval_message("Change", head=head))

    origin = provenance(scenario).get(PLACE, "/spec")
    assert (origin.commit, origin.person) == (heads["ann"], "ann")


@pytest.mark.parametrize(("consenter", "counts"), [("ann", False), ("bob", False), ("adm", True)])
def test_neither_author_is_the_second_person_of_a_consent(tmp_path, consenter, counts):
    scenario = begin(tmp_path / "repo")
    diverge(scenario, side=build_files(hostname="two"), main=build_files(mtu=9000))
    scenario.repo.merge("side", signer=usual_team()["forge"])
    consent = {ANNOTATION_ALLOW_MASS_REMOVAL: "sha256:" + "a" * 64}
    scenario.repo.commit(build_files(hostname="two", mtu=9000, annotations=consent), signer=usual_team()[consenter])

    pointer = format_pointer(("metadata", "annotations", ANNOTATION_ALLOW_MASS_REMOVAL))
    assert (provenance(scenario).get(PLACE, pointer) is not None) == counts


@pytest.mark.parametrize(
    ("side", "is_accepted"), [({"keys": "AD"}, True), ({"pointer": "/banner"}, False), ({"device": "sw2"}, False)]
)
def test_each_secret_reference_must_come_whole_from_one_side(tmp_path, side, is_accepted):
    scenario = begin(tmp_path / "repo")
    diverge(scenario, side=build_files(**side), main=build_files(keys="CB"))
    scenario.repo.merge("side", signer=usual_team()["forge"])
    assert (scenario.verify().verdict == "Accepted") == is_accepted
