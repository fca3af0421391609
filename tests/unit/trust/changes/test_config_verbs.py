"""The verbs of an IOSXEConfig and of a device's opt-in, and the provenance of specs and consents."""

import json

import pytest

from gitops_ctl.core.ids import ObjectId
from gitops_ctl.documents.loader import DocumentKey
from gitops_ctl.trust.changes.verbs import find_verbs
from tests.support.trust.scenario import DEFAULT_RULES, POLICY_PATH, TrustScenario
from tests.unit.trust.attribution.test_void_consents import provenance

MASS_REMOVAL, MANAGEMENT = "config.cisco.vk/allow-mass-removal", "config.cisco.vk/allow-management-change"
HALTED = "config.cisco.vk/allow-halted-change"
CONSENT = "/metadata/annotations/config.cisco.vk~1allow-mass-removal"
DIGEST = "sha256:" + "a" * 64
BLOCK = {"name": "banner", "content": "banner motd ^hello^"}
SECRET = {"pointer": "/aaa/usernames/0/secret", "name": "users", "key": "operator"}
APPLET_REMOVAL = {"inline": {"eem": {"applets": [{"name": "a"}]}}}
VLAN_REMOVAL = {"inline": {"vlan": {"vlans": [{"id": 20}]}}}
ROLES = {"author": ["ann", "bob"], "approver": ["bob"], "admin": ["adm"]}
KIND = "IOSXEConfig.config.cisco.vk"
RULES = (*DEFAULT_RULES, {"kinds": [KIND], "verbs": ["enforce", "mass-removal"], "roles": ["approver"]})


def config(name="one", vlan=10, annotations=None, **spec):
    metadata = {"name": name, "namespace": "campus", **({"annotations": annotations} if annotations else {})}
    spec = {"deviceRef": {"name": name}, "source": {"inline": {"vlan": {"vlans": [{"id": vlan}]}}}, **spec}
    return {"apiVersion": "config.cisco.vk/v1alpha1", "kind": "IOSXEConfig", "metadata": metadata, "spec": spec}


def device(**spec):
    spec = {"address": "192.0.2.1", **spec}
    return {"apiVersion": "cisco.vk/v1alpha1", "kind": "CiscoDevice", "metadata": {"name": "one"}, "spec": spec}


CERTIFIED = device() | {"metadata": {"name": "one", "annotations": {"gitops-ctl.dev/allow-certificate": DIGEST}}}
WITH_FACTS = device() | {"metadata": {"name": "one", "annotations": {"config.cisco.vk/facts": "{}"}}}
REVERT = config(driftPolicy="revert")
CASES = {
    "a new object reports": (None, config(), {"edit"}),
    "a new object reverts": (None, REVERT, {"edit", "enforce"}),
    "report to revert": (config(), REVERT, {"enforce"}),
    "pause to revert": (config(driftPolicy="pause"), REVERT, {"enforce"}),
    "revert to report": (REVERT, config(driftPolicy="report"), {"edit"}),
    "a change under revert": (REVERT, config(vlan=20, driftPolicy="revert"), {"edit"}),
    "revert on another device": (REVERT, config(driftPolicy="revert", deviceRef={"name": "two"}), {"edit", "enforce"}),
    "CLI and Secrets for another device": (
        config(cli=[BLOCK], secretRefs=[SECRET]),
        config(cli=[BLOCK], secretRefs=[SECRET], deviceRef={"name": "two"}),
        {"edit", "cli", "secret"},
    ),
    "a deletion": (REVERT, None, {"delete"}),
    "a new CLI block": (config(), config(cli=[BLOCK]), {"cli"}),
    "a changed CLI block": (config(cli=[BLOCK]), config(cli=[{**BLOCK, "content": "reload"}]), {"cli"}),
    "a malformed CLI block": (config(), config(cli="reload"), {"cli"}),
    "an EEM applet": (None, config(source={"inline": {"eem": {"applets": [{"name": "a"}]}}}), {"edit", "cli"}),
    "the removal of an EEM applet": (config(), config(removals=[APPLET_REMOVAL]), {"cli"}),
    "another removal beside it": (
        config(removals=[APPLET_REMOVAL]),
        config(removals=[APPLET_REMOVAL, VLAN_REMOVAL]),
        {"edit"},
    ),
    "a removed CLI block": (config(cli=[BLOCK]), config(), {"edit"}),
    "a new Secret": (config(), config(secretRefs=[SECRET]), {"secret"}),
    "another key": (config(secretRefs=[SECRET]), config(secretRefs=[{**SECRET, "key": "admin"}]), {"secret"}),
    "a Secret in another leaf": (
        config(secretRefs=[SECRET]),
        config(secretRefs=[{**SECRET, "pointer": "/banner/login"}]),
        {"secret"},
    ),
    "a Secret whose list entry moved": (
        config(secretRefs=[SECRET]),
        config(secretRefs=[{**SECRET, "pointer": "/aaa/usernames/12/secret"}]),
        {"edit"},
    ),
    "a removed Secret": (config(secretRefs=[SECRET]), config(), {"edit"}),
    "consent to a mass removal": (config(), config(annotations={MASS_REMOVAL: DIGEST}), {"mass-removal"}),
    "consent to a management change": (config(), config(annotations={MANAGEMENT: DIGEST}), {"management-change"}),
    "consent to a halted change": (config(), config(annotations={HALTED: DIGEST}), {"consent"}),
    "a removed consent": (config(annotations={MANAGEMENT: DIGEST}), config(), {"edit"}),
    "a device opts in": (device(), device(allowUnconfirmedWrites=True), {"unconfirmed"}),
    "a device allows SHA-1": (device(), device(allowSshSha1=True), {"endpoint"}),
    "a device stops allowing SHA-1": (device(allowSshSha1=True), device(), {"edit"}),
    "new facts": (device(), WITH_FACTS, {"topology"}),
    "removed facts": (WITH_FACTS, device(), {"topology"}),
    "consent to a certificate": (device(), CERTIFIED, {"topology"}),
    "a removed consent to a certificate": (CERTIFIED, device(), {"edit"}),
    "a device gets a jump host": (device(), device(jumpHost={"address": "192.0.2.2"}), {"edit"}),
    "a device hosts applications": (device(), device(appHosting={"namespaces": ["edge"]}), {"apps"}),
    "a device stops hosting": (device(appHosting={"namespaces": []}), device(), {"edit"}),
    "a new device opts in": (None, device(allowUnconfirmedWrites=True), {"edit", "topology", "unconfirmed"}),
    "a device opts out": (device(allowUnconfirmedWrites=True), device(allowUnconfirmedWrites=False), {"edit"}),
}


@pytest.mark.parametrize("name", CASES)
def test_the_verbs_of_a_change(name):
    old, new, verbs = CASES[name]
    assert set(find_verbs(old, new)) == verbs


@pytest.mark.parametrize("kind", ["IOSXRConfig", "DeviceConfig"])
def test_the_other_kinds_need_the_same_verbs_under_rules_of_their_own(tmp_path, team, kind):
    scenario = TrustScenario.begin(tmp_path / "repo", team.policy(ROLES, rules=RULES))
    scenario.repo.commit(files({**config(), "kind": kind}), signer=team["bob"])
    assert scenario.verify().verdict == "Accepted"
    scenario.repo.commit(files({**REVERT, "kind": kind}), signer=team["bob"])
    assert scenario.verify().refused.verb == "enforce"


def files(*trees):
    return {f"clusters/{tree['metadata']['name']}.yaml": json.dumps(tree) for tree in trees}


def place(name):
    return DocumentKey(f"clusters/{name}.yaml", ObjectId("config.cisco.vk", "IOSXEConfig", "campus", name))


@pytest.mark.parametrize(
    ("changed", "verb"), [(REVERT, "enforce"), (config(annotations={MASS_REMOVAL: DIGEST}), "mass-removal")]
)
def test_a_policy_that_does_not_name_a_verb_gives_it_to_nobody(tmp_path, team, changed, verb):
    scenario = TrustScenario.begin(tmp_path / "repo", team.policy(ROLES))
    scenario.repo.commit(files(config()), signer=team["bob"])
    assert scenario.verify().verdict == "Accepted"
    scenario.repo.commit(files(changed), signer=team["bob"])
    assert scenario.verify().refused.verb == verb


@pytest.mark.ci
@pytest.mark.parametrize(
    ("tree", "target", "refused"),
    [
        (REVERT, "clusters/lab/renamed.yaml", None),
        (config(), "clusters/production/one.yaml", None),
        (REVERT, "clusters/production/one.yaml", "enforce"),
        (config(cli=[BLOCK]), "clusters/production/one.yaml", "cli"),
        (config(secretRefs=[SECRET]), "clusters/production/one.yaml", "secret"),
    ],
)
def test_a_move_to_the_directory_of_another_sync_needs_the_verbs_again(tmp_path, team, tree, target, refused):
    origin, text = "clusters/lab/one.yaml", json.dumps(tree)
    scenario = TrustScenario.begin(tmp_path / "repo", team.policy(ROLES, rules=RULES), files={origin: text})
    scenario.repo.commit({target: text}, delete=[origin], signer=team["ann"])
    result = scenario.verify().refused
    assert (result and result.verb) == refused


def test_a_spec_is_introduced_by_the_last_commit_that_changed_it(tmp_path, team):
    scenario = TrustScenario.begin(tmp_path / "repo", team.policy(ROLES, rules=RULES), files=files(config("old")))
    first = scenario.repo.commit(files(config("one"), config("two")), signer=team["ann"])
    second = scenario.repo.commit(files(config("two", vlan=20)), signer=team["bob"])
    consent = scenario.repo.commit(files(config("one", annotations={MASS_REMOVAL: DIGEST})), signer=team["bob"])
    scenario.repo.commit({"clusters/README.md": "unrelated"}, signer=team["ann"])
    result = provenance(scenario)
    asked = (("one", "/spec"), ("two", "/spec"), ("one", CONSENT))
    introduced = [result.get(place(name), pointer) for name, pointer in asked]
    assert [(item.commit, item.person) for item in introduced] == [(first, "ann"), (second, "bob"), (consent, "bob")]
    assert (result.get(place("old"), "/spec"), result.root) == (None, scenario.root.commit)


def test_a_consent_lapses_when_its_signer_loses_the_verb(tmp_path, team):
    scenario = TrustScenario.begin(tmp_path / "repo", team.policy(ROLES, rules=RULES), files=files(config()))
    scenario.repo.commit(files(config(annotations={MASS_REMOVAL: DIGEST})), signer=team["bob"])
    scenario.repo.commit({POLICY_PATH: team.policy(ROLES)}, signer=team["adm"])
    result = provenance(scenario)
    assert result.get(place("one"), CONSENT) is None
    assert "mass-removal" in result.get_void_reason(place("one"), CONSENT)


def test_a_rule_can_ask_for_a_consent_by_someone_else_than_the_author(tmp_path, team):
    rules = (*DEFAULT_RULES, {**RULES[-1], "verbs": ["mass-removal"], "distinctFromAuthor": True})
    scenario = TrustScenario.begin(tmp_path / "repo", team.policy(ROLES, rules=rules))
    scenario.repo.commit(files(config("one")), signer=team["bob"])
    scenario.repo.commit(files(config("two")), signer=team["ann"])
    agreed = (config(name, annotations={MASS_REMOVAL: DIGEST}) for name in ("one", "two"))
    scenario.repo.commit(files(*agreed), signer=team["bob"])
    result = provenance(scenario)
    assert [result.get(place(name), CONSENT) is not None for name in ("one", "two")] == [False, True]
