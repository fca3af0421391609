"""Which NetworkController gets a worker, with which roles and Secrets, and which configs get the finalizer."""

from dataclasses import replace

import hypothesis.strategies as st
import pytest
from hypothesis import given

from gitops_ctl.api.cisco.network_controller import IntentSecretSource
from gitops_ctl.api.cisco.network_controller_config import CLEANUP_FINALIZER, IntentSecretRef
from gitops_ctl.network_controllers.cached import trim_config
from gitops_ctl.network_controllers.model import ConfigState
from gitops_ctl.network_controllers.names import build_worker_name
from gitops_ctl.network_controllers.plan.lifecycle import (
    decide_worker,
    find_equivalent_endpoints,
    needs_cleanup_finalizer,
    rank_claimants,
)
from gitops_ctl.network_controllers.plan.projection import MAX_PROJECTIONS, build_intent_secret_path, plan_projections
from gitops_ctl.network_controllers.roles import ADOPTION_ROLE, PRUNING_ROLE, REPORT_ROLE
from tests.support.api.documents import a_condition
from tests.support.api.network_controllers import ALIAS, SECRET_REF, a_controller_config
from tests.support.network_controllers.manager import DESCRIPTORS, a_stored_controller

EARLIER = "2026-01-01T00:00:00Z"
APPLYING = ConfigState(name="sites", controller="campus", applies=True)
DELETING = replace(APPLYING, wants_cleanup=True)
HELD = replace(DELETING, finalizers=(CLEANUP_FINALIZER,))
ADOPTION = {"enabled": True, "defaults": {"username": "operator", "credentialSecretRef": {"name": "devices"}}}


def decide(*configs, owner=None, **spec):
    controller = a_stored_controller(**spec)
    return decide_worker(controller, owner=owner or controller, configs=configs, descriptors=DESCRIPTORS)


@pytest.mark.parametrize(
    ("name", "worker"),
    [
        ("a.b", "a.b"),
        ("a" * 45, "a" * 45),
        ("a" * 46, "a" * 34 + "-6643110c56"),
        ("a" * 60, "a" * 34 + "-11ee391211"),
        ("a" * 33 + ".b" + "c" * 20, "a" * 33 + "-9228285adc"),
    ],
)
def test_a_long_worker_name_is_cut_and_hashed(name, worker):
    assert build_worker_name(name) == f"{worker}-controller-worker"


@pytest.mark.parametrize(
    ("pointer", "secret", "digest"),
    [
        ("/ssids/0/psk", "nac-secrets", "096713d1e0a7cdd20ed5142a10d0fb30fc800be3d837da3a559a0abbad704a30"),
        ("/ssids/0/psk", "nac-secrets-2", "04e66ab4266f99962d1f33a3a16a43ff4fdc339c0607b9ca126efeb8380bfb16"),
        ("/ssids/1/a~1b", "nac-secrets", "6715d36cd1f2a878fc3fa25ced3413557ee1d9e322ab3918ffa0cf3a91151ac7"),
    ],
)
def test_the_file_of_a_secret_depends_on_the_pointer_and_on_what_the_alias_means(pointer, secret, digest):
    ref, source = IntentSecretRef(**SECRET_REF | {"path": pointer}), IntentSecretSource(**ALIAS | {"name": secret})
    assert build_intent_secret_path("campus", ref, source) == f"campus/wireless/{digest}"


def test_an_unknown_alias_and_references_beyond_the_limit_are_skipped_in_a_fixed_order():
    refs = [IntentSecretRef(**SECRET_REF | {"path": f"/{number:03}"}) for number in range(128)]
    unknown = IntentSecretRef(**SECRET_REF | {"source": "other"})
    sources = [IntentSecretSource(**ALIAS)]
    plan = plan_projections(sources, {"c": refs[::-1], "b": refs, "a": [unknown, refs[0]]})
    assert (len(plan.projections), plan.skipped) == (MAX_PROJECTIONS, {"a": 1, "c": 1})
    assert plan == plan_projections(sources, {"a": [refs[0], unknown], "b": refs[::-1], "c": refs})


@pytest.mark.ci
@given(st.permutations(["a", "b", "c", "older", "slash", "elsewhere"]))
def test_all_claimants_agree_on_the_oldest_then_the_first_name(order):
    objects = {name: a_stored_controller(name) for name in "abc"} | {
        "older": a_stored_controller("older", created=EARLIER, paused=True),
        "slash": a_stored_controller("slash", created=EARLIER, endpoint="https://CONTROLLER.example.net:443/"),
        "elsewhere": a_stored_controller("elsewhere", created=EARLIER, namespace="team-b"),
    }
    listed = [objects[name] for name in order]
    for name in ("a", "b", "c", "older"):
        assert [obj["metadata"]["name"] for obj in rank_claimants(objects[name], listed)] == ["older", "a", "b", "c"]
        assert find_equivalent_endpoints(objects[name], listed) == [("team-a", "slash"), ("team-b", "elsewhere")]


@pytest.mark.parametrize(
    ("given_", "reason"),
    [
        ({"endpoint": "https://a:99999", "type": "unknown", "owner": a_stored_controller("first")}, "InvalidSpec"),
        ({"endpoint": "https://[::1"}, "InvalidSpec"),
        ({"type": "unknown", "owner": a_stored_controller("first")}, "DuplicateEndpoint"),
        ({"type": "unknown"}, "AdapterNotRegistered"),
    ],
)
def test_a_controller_is_refused_for_the_first_reason(given_, reason):
    assert decide(**given_).reason == reason


def test_the_mutation_role_needs_a_qualified_adapter_and_a_config_in_apply_mode():
    assert decide(APPLYING).worker.may_mutate
    assert not decide(replace(APPLYING, applies=False)).worker.may_mutate
    assert not decide(APPLYING, type="reader").worker.may_mutate


def test_the_adoption_role_needs_an_adapter_that_names_it_and_the_opt_in():
    assert decide(type="reader", deviceAdoption=ADOPTION).worker.role == ADOPTION_ROLE
    pruning = {**ADOPTION, "prunePolicy": "Delete"}
    assert decide(type="reader", deviceAdoption=pruning).worker.role == PRUNING_ROLE
    removal = {**ADOPTION, "removal": {"policy": "Prune"}}
    assert decide(type="reader", deviceAdoption=removal).worker.role == PRUNING_ROLE
    assert decide(type="reader", deviceAdoption={**pruning, "enabled": False}).worker.role == REPORT_ROLE
    assert decide(deviceAdoption=pruning).worker.role == REPORT_ROLE
    assert decide(type="reader").worker.role == decide(deviceAdoption=ADOPTION).worker.role == REPORT_ROLE


@pytest.mark.parametrize(
    ("config", "spec", "is_needed"),
    [
        (DELETING, {}, True),
        (APPLYING, {}, False),
        (DELETING, {"type": "reader"}, False),
        (replace(DELETING, is_deleting=True), {}, False),
        (replace(HELD, is_deleting=True), {}, True),
        (replace(HELD, is_deleting=True), {"paused": True}, True),
        (replace(HELD, is_deleting=True), {"type": "unknown"}, True),
        (replace(HELD, is_cleaned_up=True), {}, True),
        (replace(HELD, is_deleting=True, is_cleaned_up=True), {}, False),
        (replace(HELD, is_deleting=True, wants_cleanup=False), {}, False),
    ],
)
def test_the_cleanup_finalizer_stays_until_the_worker_is_done_or_the_policy_is_withdrawn(config, spec, is_needed):
    assert needs_cleanup_finalizer(config, decide(config, **spec)) is is_needed
    assert not needs_cleanup_finalizer(config, None)


@pytest.mark.parametrize(("mode", "reported", "result"), [("apply", 3, (True, True)), ("report", 2, (False, False))])
def test_only_apply_mode_cleans_up_and_only_a_current_report_counts(mode, reported, result):
    obj = a_controller_config(mode=mode, deletionPolicy="Delete")
    obj["metadata"]["generation"] = 3
    state = trim_config(
        {**obj, "status": {"conditions": [a_condition(type="RemoteCleanup", observedGeneration=reported)]}}
    )
    assert (state.wants_cleanup, state.is_cleaned_up) == result
