"""A document counts only if its authors have the authority of the writes that it decides about (ADR 47)."""

import json

import pytest

from gitops_ctl.api.names import POLICY_PATH
from gitops_ctl.cli.main import run
from gitops_ctl.core.repository.git_cli import run_git
from tests.support.api.network_controllers import a_controller, a_controller_config
from tests.support.trust.scenario import usual_team
from tests.support.trust.sites import (
    NAMESPACE,
    ROLES,
    RULES,
    SOURCE,
    Sites,
    a_binding,
    a_device,
    a_secret,
    a_source,
    a_switch_config,
    a_sync,
    an_object,
)

MISSING = "AuthorityMissing"
OWN = "app/a/own.yaml"
SECRET_REFS = [{"pointer": "/system/enable_secret", "name": "enable", "key": "value"}]
INLINE = {"inline": {"system": {"enable_secret": "(from secret)"}}}
SITE_B = {
    "app/b/device.yaml": a_device("sw2", jumpHost={"address": "192.0.2.9", "credentialSecretRef": {"name": "jump"}}),
    "app/b/sw2.yaml": a_switch_config("sw2", "sw2", source=INLINE, secretRefs=SECRET_REFS),
}


def a_config_map(name, **data):
    return an_object("v1", "ConfigMap", name, data=data)


def list_held(sites):
    return {key.id.name for key in sites.revisions.get(SOURCE).provenance.authority.held}


@pytest.fixture
def sites(tmp_path):
    made = Sites(tmp_path / "repo")
    assert made.commit("bob", SITE_B) == {}
    return made


@pytest.mark.ci
@pytest.mark.parametrize(
    "document",
    [
        a_sync("planned", "planned"),
        a_sync("main", "app/a"),
        a_source("own"),
        a_secret("enable", value="x"),
        a_secret("sw2-login", password="x"),
        a_secret("jump", password="x"),
        a_secret("not-yet-used", "config.cisco.vk/secret", value="x"),
        a_binding("sync", "nothing"),
    ],
    ids=lambda document: document["metadata"]["name"],
)
def test_a_document_that_reaches_a_device_is_held_until_someone_with_the_authority_endorses_it(sites, document):
    name = document["metadata"]["name"]
    assert sites.commit("ann", {OWN: document}) == {name: MISSING}
    assert sites.get(document["kind"], name) is None
    assert sites.commit("ann", message=f"mine\n\nEndorse-Input: {OWN}") == {name: MISSING}
    assert sites.commit("adm", message=f"reviewed\n\nEndorse-Input: {OWN}") == {}


def test_what_reaches_no_device_needs_only_edit(sites):
    elsewhere = [a_secret("enable", value="x"), a_binding("sync", "view")]
    for document in elsewhere:
        document["metadata"]["namespace"] = "shop"
    assert sites.commit("ann", {OWN: [a_secret("wifi", key="x"), a_config_map("enable"), *elsewhere]}) == {}


def test_a_sync_needs_the_verbs_of_its_directory_and_none_where_nobody_may_enforce(sites, tmp_path):
    assert sites.commit("bob", {"app/b/syncs.yaml": [a_sync("own", "app/b"), a_sync("wide", "app")]}) == {
        "wide": MISSING
    }
    plain = Sites(tmp_path / "plain", [{"paths": [POLICY_PATH], "verbs": ["trust"], "roles": ["admin"]}, RULES[0]])
    assert plain.commit("ann", {OWN: [a_sync("shop", "shop"), a_source("own")]}) == {"own": MISSING}


def test_a_sync_beside_the_devices_needs_some_verb_for_devices_and_its_tuning_none(tmp_path):
    sites = Sites(tmp_path / "repo", [*RULES[:2], {"paths": ["**"], "verbs": ["edit", "trust"], "roles": ["admin"]}])
    assert sites.commit("bob", {"app/b/shop.yaml": a_sync("shop", "shop")}) == {}
    assert sites.commit("adm", {OWN: a_sync("own", "app/b")}) == {}
    assert sites.commit("ann", {OWN: [a_sync("own", "app/b", interval="1m"), a_sync("main", "app/a")]}) == {
        "main": MISSING
    }


def test_each_value_is_evaluated_by_its_last_author(sites):
    def commit(by, **values):
        return sites.commit(by, {OWN: a_secret("sw2-login", **values)})

    assert commit("adm", username="a", password="a") == {}
    assert commit("ann", username="a", password="b") == {"sw2-login": MISSING}
    assert commit("ann", username="a", password="a") == {}
    assert commit("ann", username="a") == {"sw2-login": MISSING}
    assert commit("adm", username="c") == {"sw2-login": MISSING}
    assert commit("adm", username="c", password="c") == {}


def test_the_address_and_the_credentials_of_a_device_need_topology_and_a_move_does_not(sites):
    assert sites.commit("adm", {OWN: a_device("sw1")}) == {}
    assert sites.commit("ann", {OWN: None, "app/a/moved.yaml": a_device("sw1", maxPods=3)}) == {}
    for change in ({"address": "192.0.2.66"}, {"credentialSecretRef": {"name": "sw2-login"}}, {"netconfPort": 22}):
        assert sites.commit("ann", {"app/a/moved.yaml": a_device("sw1", **change)}) == {"sw1": MISSING}
    assert sites.commit("ann", {"app/a/moved.yaml": None, OWN: a_device("sw1", netconfPort=22)}) == {"sw1": MISSING}
    assert sites.get("CiscoDevice", "sw1")["spec"]["maxPods"] == 3


@pytest.mark.parametrize(("target", "held"), [(NAMESPACE, {"enable": MISSING, "sync": MISSING}), ("shop", {})])
def test_a_document_without_a_namespace_is_evaluated_in_that_of_its_sync(tmp_path, target, held):
    sites = Sites(tmp_path / "repo", targetNamespace=target)
    sites.commit("bob", SITE_B)
    documents = [a_secret("enable", value="x"), a_binding("sync", "view")]
    for document in documents:
        del document["metadata"]["namespace"]
    assert sites.commit("ann", {OWN: documents}) == held


def test_a_reference_that_an_editor_removes_and_restores_accepts_nothing(sites):
    sites.commit("adm", {OWN: a_device("sw1")})
    sites.commit("ann", {"app/a/login.yaml": a_secret("sw1-login", password="x")})
    sites.commit("ann", {OWN: a_device("sw1", credentialSecretRef={"name": "other"})})
    assert sites.commit("ann", {OWN: a_device("sw1")}) == {"sw1-login": MISSING}


def test_a_merge_does_not_lend_its_signers_authority(sites):
    sites.repo.branch("side")
    sites.sign("ann", {OWN: a_source("own")})
    sites.repo.switch("main")
    sites.repo.merge("side", signer=usual_team()["adm"])
    assert sites.apply()
    assert sites.held == {"own": MISSING}


def test_a_threshold_counts_endorsements(tmp_path):
    rules = [{"paths": [POLICY_PATH], "verbs": ["trust"], "roles": ["admin", "bob"], "threshold": 2}, *RULES]
    sites = Sites(tmp_path / "repo", rules)
    assert sites.commit("adm", {OWN: a_source("own")}) == {"own": MISSING}
    assert sites.commit("bob", message="second\n\nEndorse-Input: app") == {}


def test_granting_the_verb_releases_a_document(sites):
    assert sites.commit("ann", {OWN: a_secret("enable", value="x")}) == {"enable": MISSING}
    assert sites.commit("adm", {POLICY_PATH: usual_team().policy(ROLES | {"bob": ["bob", "ann"]}, rules=RULES)}) == {}


@pytest.mark.ci
def test_enforcing_accepts_the_inputs_of_a_controller_config_and_then_guards_them(sites):
    def build_inputs(text, **spec):
        controller = a_controller(namespace=NAMESPACE, tls={"caConfigMapRef": {"name": "ca", "key": "text"}}, **spec)
        return {OWN: [controller, a_config_map("ca", text=text), a_config_map("intent", text=text)]}

    def build_config(mode):
        source = {"configMapRef": {"name": "intent", "key": "text"}}
        return {"app/b/config.yaml": a_controller_config("sites", namespace=NAMESPACE, source=source, mode=mode)}

    steps = [
        ("adm", build_inputs("1", paused=True), set()),
        ("bob", build_config("report"), set()),
        ("ann", build_inputs("2"), set()),
        ("bob", build_config("apply"), set()),
        ("ann", build_inputs("2", paused=True), set()),
        ("ann", build_inputs("3", paused=False), {"campus", "ca", "intent"}),
    ]
    for by, files, held in steps:
        sites.commit(by, files)
        assert list_held(sites) == held


def test_only_the_commits_above_what_an_earlier_release_accepted_are_audited(sites):
    sites.authority_since = sites.sign("ann", {OWN: [a_sync("planned", "planned"), a_secret("enable", value="x")]})
    assert sites.commit("bob", {"app/b/README.md": "later"}) == {}
    assert sites.commit("ann", {OWN: [a_sync("planned", "planned"), a_secret("enable", value="y")]}) == {
        "enable": MISSING
    }
    assert (
        sites.commit("adm", {OWN: [a_sync("planned", "planned", interval="1m"), a_secret("enable", value="z")]}) == {}
    )


def test_verify_and_check_name_what_the_manager_holds(sites, capsys, monkeypatch):
    def verify(*arguments):
        code = run(["verify", *arguments, "-o", "json"])
        return code, [item["file"] for item in json.loads(capsys.readouterr().out).get("held", ())]

    monkeypatch.chdir(sites.repo.path)
    accepted = sites.repo.head("main")
    assert sites.commit("ann", {OWN: a_sync("planned", "planned")}) == {"planned": MISSING}
    assert verify(f"{accepted}..HEAD") == (1, [OWN])
    assert verify("HEAD") == (0, [OWN])
    assert run(["check", "--against", accepted, "app/a"]) == 1
    assert "GC1047" in capsys.readouterr().out
    run_git("branch", "pushed", accepted, directory=sites.repo.path)
    run_git("branch", "--set-upstream-to", "pushed", directory=sites.repo.path)
    assert (run(["check", "app/a"]), "GC1047" in capsys.readouterr().out) == (0, True)
    sites.commit("adm", message="reviewed\n\nEndorse-Input: app/a")
    assert verify(f"{accepted}..HEAD") == (0, [])


def a_labelled_device(**labels):
    device = a_device("sw9")
    device["metadata"]["labels"] = labels
    return {"app/a/sw9.yaml": device}


def a_staged_sync(*selectors):
    stages = [{"name": f"stage-{index}", "selector": selector} for index, selector in enumerate(selectors)]
    return {"app/a/sync.yaml": a_sync("other", "other", stages=stages)}


def test_a_label_that_a_stage_selects_needs_topology_from_when_the_stage_is_added(sites):
    assert sites.commit("adm", a_labelled_device(site="hq")) == {}
    assert sites.commit("ann", a_labelled_device(site="branch")) == {}
    by_tier = {"matchExpressions": [{"key": "tier", "operator": "Exists"}]}
    assert sites.commit("adm", a_staged_sync({"matchLabels": {"site": "lab"}}, by_tier)) == {}

    assert sites.commit("ann", a_labelled_device(site="branch", room="7")) == {}
    for labels in ({"site": "lab"}, {}, {"site": "branch", "tier": "1"}):
        assert sites.commit("ann", a_labelled_device(**labels)) == {"sw9": MISSING}
    assert sites.commit("ann", a_labelled_device(site="branch")) == {}
    assert sites.commit("adm", a_labelled_device(site="lab")) == {}


@pytest.mark.ci
def test_removing_the_stages_without_authority_frees_no_label(sites):
    assert sites.commit("adm", a_labelled_device(site="hq") | a_staged_sync({"matchLabels": {"site": "lab"}})) == {}
    assert sites.commit("ann", a_labelled_device(site="lab") | a_staged_sync()) == {"other": MISSING, "sw9": MISSING}
