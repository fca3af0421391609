"""One person may revert a change without a review, and each test of a limit tries to pass it."""

import json
import re
from datetime import datetime, timedelta
from pathlib import Path

import pytest

import gitops_ctl.devices.drivers
from gitops_ctl.api.names import ANNOTATION_ALLOW_OUTAGE
from gitops_ctl.cli.main import run
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.trust.chain import VerdictCache
from gitops_ctl.trust.emergency.declaration import PERIOD, Emergency, get_ratification_path
from gitops_ctl.trust.emergency.switch_data import find_restored_access
from gitops_ctl.trust.policy.parser import load_policy
from gitops_ctl.trust.recovery.declaration import format_trailer
from gitops_ctl.trust.verify.completion_trailer import format_trailers
from gitops_ctl.trust.verify.first_seen import MAX_TIPS, FirstSeen
from tests.support.trust.emergency import CONFIG, DATA, MESSAGE, ON_CALL, Night, build_files, build_policy
from tests.support.trust.scenario import NOW, POLICY_PATH, TrustScenario, config_map

REFUSED = ErrorCode.EMERGENCY_REFUSED.reason
GOOD = build_files(10, 10)
BAD = build_files(20, 10)
USER = {"aaa": {"usernames": [{"name": "former", "privilege": 15}]}}
SECRET = {"pointer": "/vtp/password", "name": "nac-secrets", "key": "VTP"}


@pytest.fixture
def night(tmp_path):
    return Night.begin(tmp_path)


def get_outcome(night):
    verdict = night.verify()
    return verdict.verdict, len(verdict.emergencies)


def test_a_direct_push_of_the_revert_is_accepted_and_recorded(night):
    change = night.land(BAD)
    night.wait(hours=72)
    revert = night.revert(change)
    verdict = night.verify()
    assert verdict.accepted == revert
    assert verdict.emergencies == (Emergency(revert, revert, change, "eve", "the printers are down", NOW + PERIOD),)


def test_the_forge_may_merge_it_behind_a_later_change_of_the_same_switch(tmp_path):
    night = Night.begin(tmp_path, build_policy(on_call={**ON_CALL, "passesDeny": True}))
    change = night.land(BAD)
    night.repo.branch("undo", at="main")
    revert = night.revert(change)
    night.land(build_files(20, 30))
    night.repo.git("branch", "--force", "work", "undo")
    merge = night.merge()
    (emergency,) = night.verify().emergencies
    assert (emergency.commit, emergency.revert, emergency.reverts) == (merge, revert, change)
    assert emergency.passes_deny


def test_a_change_that_the_controller_completed_is_reverted_like_any_other(night, team):
    night.start_branch()
    data = night.repo.commit({DATA: BAD[DATA]}, signer=team["ann"])
    night.repo.commit({CONFIG: BAD[CONFIG]}, signer=team["robot"], message=f"Resolve\n\n{format_trailers([data])}")
    change = night.merge("bob")
    night.revert(change)
    assert [item.reverts for item in night.verify().emergencies] == [change]


def test_nobody_has_the_verb_by_default(tmp_path):
    night = Night.begin(tmp_path, build_policy(on_call=None))
    night.revert(night.land(BAD))
    assert get_outcome(night) == (REFUSED, 0)


@pytest.mark.parametrize("options", [{"signer": "ann"}, {"message": "Revert\n\nGitops-Emergency: "}])
def test_it_needs_the_role_and_a_reason(night, options):
    night.revert(night.land(BAD), **options)
    assert get_outcome(night) == (REFUSED, 0)


def test_the_verb_must_cover_each_file(tmp_path):
    night = Night.begin(tmp_path, build_policy(on_call={**ON_CALL, "paths": ["network/**"]}))
    night.revert(night.land(BAD))
    assert get_outcome(night) == (REFUSED, 0)


def test_a_revert_without_the_trailer_needs_a_review(night):
    night.revert(night.land(BAD), message="Revert")
    assert get_outcome(night) == ("ReviewRequired", 0)


def test_a_late_revert_is_rejected_whatever_its_date(night):
    change = night.land(BAD)
    night.wait(hours=72, seconds=1)
    night.revert(change)
    assert get_outcome(night) == (REFUSED, 0)


@pytest.mark.parametrize("is_reviewed", [False, pytest.param(True, marks=pytest.mark.ci)])
def test_the_dates_count_too_so_a_new_installation_agrees_with_a_checkout(night, is_reviewed):
    change = night.land(BAD)
    if is_reviewed:
        night.start_branch()
    late = night.repo.git("show", "--no-patch", "--format=%cI", change)
    date = datetime.fromisoformat(late) + PERIOD + timedelta(seconds=1)
    night.revert(change, date=date)
    if is_reviewed:
        night.merge("bob", date=date)
    assert get_outcome(night) == ("Accepted" if is_reviewed else REFUSED, 0)


def test_a_revert_after_the_backup_stays_accepted_when_that_is_restored(night):
    change = night.land(BAD)
    revert = night.revert(change)
    night.wait(days=4)
    assert night.verify(restored_tip=change).verdict == REFUSED
    assert night.verify(restored_tip=revert).accepted == revert


def test_an_approval_lands_what_is_no_emergency(night):
    change = night.land(BAD)
    night.wait(hours=80)
    night.start_branch()
    night.revert(change)
    night.merge("bob")
    assert get_outcome(night) == ("Accepted", 0)


def test_an_accepted_revert_stays_accepted_when_the_times_are_lost(night):
    change = night.land(BAD)
    revert = night.revert(change)
    night.verify()
    night.wait(days=30)
    night.scenario.first_seen = FirstSeen().observed(change, at=NOW)
    night.scenario.cache = VerdictCache()
    verdict = night.verify(accepted_verifier_version="1")
    assert (verdict.verdict, verdict.accepted, verdict.effects_allowed) == ("Accepted", revert, True)


@pytest.mark.ci
def test_a_late_revert_can_be_recovered_and_stays_rejected_for_a_new_installation(night, team):
    change = night.land(BAD)
    night.wait(days=5)
    late = night.revert(change, date=night.scenario.now)
    assert get_outcome(night) == (REFUSED, 0)

    message = f"Recover\n\n{format_trailer(base=change, parent=late)}"
    recovery = night.repo.commit(BAD, signer=team["eve"], message=message)
    assert night.verify().accepted == recovery
    assert night.verify(accepted_verifier_version="1").effects_allowed

    night.scenario = TrustScenario(night.repo, night.scenario.root)
    assert night.verify().accepted == recovery


def test_many_pushes_do_not_keep_a_change_young():
    seen = FirstSeen()
    for number in range(MAX_TIPS):
        seen = seen.observed(f"old{number}", at=NOW - timedelta(days=7 * (MAX_TIPS - number)))
    for day in range(10):
        seen = seen.observed(f"new{day}", at=NOW + timedelta(days=day))
    oldest_new = next(entry for entry in seen.tips if entry.tip.startswith("new"))
    assert seen.tips[-1].at - oldest_new.at > PERIOD


def test_the_revert_of_an_emergency_needs_a_review_even_if_an_older_commit_did_the_same(tmp_path):
    night = Night.begin(tmp_path, files=BAD)
    older = night.land(GOOD)
    night.revert(night.land(BAD))
    assert get_outcome(night) == ("Accepted", 1)
    night.revert(older, message=f"This reverts commit {older}.\n\n{MESSAGE}")
    assert get_outcome(night) == (REFUSED, 0)


@pytest.mark.parametrize(
    "files",
    [
        pytest.param({DATA: build_files(10, 30)[DATA]}, id="other data"),
        pytest.param({CONFIG: build_files(10, 30)[CONFIG]}, id="other generated fields"),
        pytest.param({DATA: BAD[DATA]}, id="only a part", marks=pytest.mark.ci),
        pytest.param({"clusters/map.yaml": config_map("map")}, id="another file"),
        pytest.param({CONFIG: f"{GOOD[CONFIG]}---\n{config_map('map')}"}, id="another document"),
        pytest.param({CONFIG: f"{GOOD[CONFIG]}---\n{BAD[CONFIG]}"}, id="a second copy"),
    ],
)
def test_it_must_be_exactly_the_revert(night, files):
    night.revert(night.land(BAD), files)
    assert get_outcome(night) == (REFUSED, 0)


def test_it_reverts_one_change_only(night):
    night.land(BAD)
    night.land(build_files(20, 30))
    night.push(GOOD)
    assert get_outcome(night) == (REFUSED, 0)


def test_a_value_that_a_later_commit_has_changed_again_needs_a_review(night):
    night.land(BAD)
    night.land(build_files(30, 10))
    night.push(GOOD)
    assert get_outcome(night) == (REFUSED, 0)


@pytest.mark.parametrize(
    ("before", "after"),
    [
        pytest.param({"driftPolicy": "report"}, {}, id="driftPolicy"),
        pytest.param({}, {"checks": {"mode": "undo"}}, id="checks", marks=pytest.mark.ci),
        pytest.param({}, {"annotations": {ANNOTATION_ALLOW_OUTAGE: "access-1:vlan-10"}}, id="consent"),
    ],
)
def test_settings_and_consents_stay_as_they_are(tmp_path, before, after):
    night = Night.begin(tmp_path, files=build_files(10, 10, **before))
    change = night.land(build_files(20, 10, **after))
    night.revert(change)
    assert get_outcome(night) == (REFUSED, 0)

    night.repo.git("reset", "--quiet", "--hard", change)
    night.push(build_files(10, 10, **after))
    assert get_outcome(night) == ("Accepted", 1)


@pytest.mark.ci
def test_a_conflict_between_two_consents_does_not_matter(night):
    night.land(build_files(20, 10, annotations={ANNOTATION_ALLOW_OUTAGE: "first"}))
    night.land(build_files(20, 30, annotations={ANNOTATION_ALLOW_OUTAGE: "second"}))
    night.push(build_files(10, 30, annotations={ANNOTATION_ALLOW_OUTAGE: "second"}))
    assert get_outcome(night) == ("Accepted", 1)


@pytest.mark.parametrize(
    ("path", "text"),
    [
        (".github/workflows/test.yaml", "name: test\n"),
        pytest.param("network/data/fabric.nac.yaml", "catalyst_center: {}\n", marks=pytest.mark.ci),
    ],
)
def test_other_files_of_the_change_stay_but_its_templates_go_back(tmp_path, path, text):
    template = {"network/data/t.nac.yaml": "iosxe: {templates: [{name: t, file: templates/t.tftpl}]}\n"}
    night = Night.begin(tmp_path, files={**GOOD, **template, "network/templates/t.tftpl": "old"})
    change = night.land({**BAD, "network/templates/t.tftpl": "new", path: text})
    night.revert(change)
    assert get_outcome(night) == (REFUSED, 0)

    night.repo.git("reset", "--quiet", "--hard", change)
    night.revert(change, {path: text})
    assert get_outcome(night) == ("Accepted", 1)


@pytest.mark.parametrize(
    "removed",
    [
        pytest.param({"inline": USER}, id="login"),
        pytest.param({"inline": {"system": {"ssh": {"public_keys": [{"username": "former"}]}}}}, id="SSH key"),
        pytest.param({"inline": {"vtp": {"password": "plain"}}}, id="plain secret"),
        pytest.param({"secretRefs": [SECRET]}, id="secret", marks=pytest.mark.ci),
        pytest.param({"cli": [{"name": "a", "content": "reload"}]}, id="CLI block"),
    ],
)
def test_it_restores_no_login_secret_or_cli_block(tmp_path, removed):
    night = Night.begin(tmp_path, files=build_files(10, 10, **removed))
    night.revert(night.land(GOOD))
    assert get_outcome(night) == (REFUSED, 0)


def test_it_does_not_bring_back_a_revoked_community(night):
    night.revert(night.land(build_files(10, 10, inline={"snmp_server": {"revoked_communities": [{"name": "public"}]}})))
    assert get_outcome(night) == (REFUSED, 0)


@pytest.mark.ci
def test_it_may_take_a_new_login_away(night):
    night.revert(night.land(build_files(10, 10, inline=USER, secretRefs=[SECRET])))
    assert get_outcome(night) == ("Accepted", 1)


def test_each_secret_of_the_drivers_counts_as_one():
    tables = Path(gitops_ctl.devices.drivers.__file__).parent.glob("*/config/tables/*.yaml")
    keys = {(file.stem, key) for file in tables for key in re.findall(r"(\w+): \{[^{\n]*\$secret", file.read_text())}
    keys.discard(("snmp_server", "name"))  # the key of a community, which counts as a login
    assert keys
    for table, key in keys:
        assert find_restored_access({}, {"spec": {"source": {"inline": {table: {"items": [{key: "x"}]}}}}}), key


def test_it_does_not_bring_back_a_deleted_configuration(tmp_path):
    night = Night.begin(tmp_path, files=build_files(10, 10, driftPolicy="report"))
    night.revert(night.land({}, delete=[CONFIG]))
    assert get_outcome(night) == (REFUSED, 0)


def test_a_revert_of_data_alone_needs_a_review(night):
    night.revert(night.land({DATA: BAD[DATA]}))
    assert get_outcome(night) == (REFUSED, 0)


def test_a_rule_for_two_people_is_not_met_by_an_earlier_consent(tmp_path):
    pair = {"paths": [DATA], "verbs": ["edit"], "roles": ["engineer"], "threshold": 2}
    night = Night.begin(tmp_path, build_policy(pair))
    blob = night.repo.git("rev-parse", f"HEAD:{DATA}")
    change = night.land(BAD)
    consent = (
        "apiVersion: gitops-ctl.dev/v1alpha1\nkind: Consent\nverb: edit\n"
        f"path: {DATA}\nblob: {blob}\nnotAfter: '2030-01-01T00:00:00Z'\n"
    )
    night.land({".gitops-ctl/consents/back.yaml": consent})
    night.revert(change)
    assert get_outcome(night) == (REFUSED, 0)


@pytest.mark.parametrize("way", ["second commit", "merge by a person", pytest.param("squash", marks=pytest.mark.ci)])
def test_only_the_forge_may_merge_it_and_only_alone(night, team, way):
    change = night.land(BAD)
    night.start_branch()
    head = night.revert(change)
    if way == "second commit":
        head = night.push({})
    night.repo.switch("main")
    if way == "squash":
        merge = night.repo.commit(GOOD, signer=team["forge"], message=MESSAGE)
    else:
        merge = night.repo.merge("work", signer=team["forge" if way == "second commit" else "eve"])
    night.report(merge, head)
    assert get_outcome(night) == ("PathNotAuthorised" if way == "squash" else REFUSED, 0)


def test_the_policy_of_the_revert_itself_gives_no_verb(tmp_path):
    night = Night.begin(tmp_path, build_policy(on_call=None))
    night.revert(night.land(BAD), {POLICY_PATH: build_policy(on_call={**ON_CALL, "roles": ["admin"]})}, signer="adm")
    assert get_outcome(night) == (REFUSED, 0)


@pytest.mark.parametrize(("reviewer", "verdict"), [("eve", "ReviewRequired"), ("bob", "Accepted")])
def test_only_a_second_person_ratifies_it(night, team, reviewer, verdict):
    revert = night.revert(night.land(BAD))
    night.start_branch()
    night.repo.commit({get_ratification_path(revert): "ratified\n"}, signer=team["robot"])
    night.merge(reviewer)
    assert night.verify().verdict == verdict


@pytest.mark.parametrize("fields", [{"threshold": 2, "roles": ["engineer"]}, {"verbs": ["edit"], "passesDeny": True}])
def test_a_rule_that_could_have_no_effect_is_invalid(fields):
    with pytest.raises(Refused) as raised:
        load_policy(build_policy(on_call={**ON_CALL, **fields}).encode())
    assert raised.value.code is ErrorCode.POLICY_INVALID


def test_verify_shows_the_emergency_and_its_reason(night, capsys):
    change = night.land(BAD)
    night.start_branch()
    night.revert(change)
    night.merge()
    command = ["verify", f"{change}..main", "--commit-time", "-C", str(night.repo.path)]
    run(command)
    assert f'{change[:12]} without an approval: "the printers are down"' in capsys.readouterr().out
    run([*command, "-o", "json"])
    merge = json.loads(capsys.readouterr().out)["commits"][-1]
    assert merge["emergency"] == {"person": "eve", "reason": "the printers are down", "reverts": change}
