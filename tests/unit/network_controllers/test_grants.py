"""A config in apply mode writes only what signed Git declares: the manager's grants, as the worker reads them."""

import json
from datetime import timedelta

import pytest

from gitops_ctl import __version__
from gitops_ctl.api.base import digest_spec
from gitops_ctl.api.cisco.network_controller_config import NetworkControllerConfigSpec
from gitops_ctl.api.names import POLICY_PATH
from gitops_ctl.core.canonical import digest
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.network_controllers.authorization import ConfigGranter
from gitops_ctl.network_controllers.cached import trim_config
from gitops_ctl.network_controllers.installed_adapters import ADAPTERS
from gitops_ctl.network_controllers.worker import cached
from gitops_ctl.network_controllers.worker.grants import find_missing_grant, list_declared_configs
from tests.support.api.network_controllers import a_controller, a_controller_config
from tests.support.api.write_holds import HOLDS, RELEASED
from tests.support.trust.scenario import NOW, person, ssh_line, usual_team
from tests.support.trust.sites import NAMESPACE, ROLES, RULES, SOURCE, Sites, an_object

MODEL = {"format": "netascode-catalyst-center", "resolved": True}
THIS_RELEASE = {"workerRelease": __version__}
WRITES, PENDING, DENIED = "", "GrantPending", "NotDeclared"


def build_controller(**spec):
    return a_controller(namespace=NAMESPACE, type="catalyst-center", **spec)


def build_config(name="sites", **spec):
    model = MODEL | {"modelVersion": ADAPTERS.find("catalyst-center").descriptor.model_versions[0]}
    source = {"configMapRef": {"name": "intent", "key": "text"}}
    spec = {"source": source, "mode": "apply", "managedSections": ["sites"], "modelSource": model, **spec}
    return a_controller_config(name, namespace=NAMESPACE, **spec)


def build_intent(area):
    text = json.dumps({"catalyst_center": {"sites": {"areas": [{"name": area, "parent_name": "Global"}]}}})
    return an_object("v1", "ConfigMap", "intent", data={"text": text})


@pytest.fixture
def sites(tmp_path):
    made = Sites(tmp_path / "repo")
    assert (
        made.commit("adm", {"app/a/controller.yaml": build_controller(), "app/a/intent.yaml": build_intent("North")})
        == {}
    )
    assert made.commit("bob", {"app/b/config.yaml": build_config()}) == {}
    return made


def ask_worker(sites, name="sites"):
    config, text = sites.get("NetworkControllerConfig", name), sites.get("ConfigMap", "intent")["data"]["text"]
    missing = find_missing_grant(
        sites.get("NetworkController", "campus"),
        config,
        spec_digest=digest_spec(NetworkControllerConfigSpec, config),
        source_digest=None if "deletionTimestamp" in config["metadata"] else digest(text),
    )
    return missing.reason if missing else WRITES


async def decide(sites, name="sites", worker=THIS_RELEASE):
    controller = sites.get("NetworkController", "campus")
    controller["status"] = controller.get("status", {}) | worker
    configs = [trim_config(obj) for obj in sites.list_objects("NetworkControllerConfig")]
    grants = await ConfigGranter(sites, sites.build_reader()).decide(controller, configs)
    controller["status"] = {"grants": grants.to_dict()} if grants else {}
    return ask_worker(sites, name)


@pytest.mark.parametrize(
    "edited",
    [build_config(prunePolicy="Delete"), build_intent("South"), build_controller(preferredAPIVersion="v2")],
    ids=lambda obj: obj["kind"],
)
async def test_guarantee_02_an_edit_in_the_cluster_stops_writes_even_before_the_manager_sees_it(sites, edited):
    assert (ask_worker(sites), await decide(sites)) == (PENDING, WRITES)
    sites.put(edited, is_marked=True)
    assert (ask_worker(sites), await decide(sites)) == (PENDING, PENDING)
    sites.apply()
    assert await decide(sites) == WRITES


@pytest.mark.parametrize("is_marked", [False, True])
async def test_a_config_that_git_does_not_declare_neither_writes_nor_takes_a_section(sites, is_marked):
    sites.put(build_config("trial"), is_marked=is_marked, created="2020-01-01T00:00:00Z")
    assert (await decide(sites, "trial"), ask_worker(sites)) == (DENIED, WRITES)
    own, trial = (cached.trim_config(sites.get("NetworkControllerConfig", name)) for name in ("sites", "trial"))
    declared = list_declared_configs(sites.get("NetworkController", "campus"))
    assert cached.find_other_owners(own, [own, trial], declared) == {}
    assert cached.find_other_owners(trial, [own, trial], declared) == {"sites": "sites"}


@pytest.mark.ci
async def test_a_held_source_leaves_the_text_before_it_in_force(sites):
    await decide(sites)
    assert sites.commit("ann", {"app/a/intent.yaml": build_intent("South")}) == {"intent": "AuthorityMissing"}
    assert await decide(sites) == WRITES
    sites.put(build_intent("South"), is_marked=True)
    assert await decide(sites) == PENDING


async def test_unpausing_without_authority_does_not_count_in_git_or_in_the_cluster(sites):
    sites.commit("adm", {"app/a/controller.yaml": build_controller(paused=True)})
    assert sites.commit("ann", {"app/a/controller.yaml": build_controller()}) == {"campus": "AuthorityMissing"}
    sites.put(build_controller(), is_marked=True)
    assert await decide(sites) == PENDING


async def test_a_spec_whose_signature_no_longer_counts_writes_nothing_until_it_is_changed(sites):
    team = usual_team()

    def commit_policy(**limits):
        people = [
            person("bob", {"ssh": ssh_line(team["bob"]), **limits}),
            *(person(name, team[name]) for name in ("ann", "adm")),
        ]
        assert sites.commit("adm", {POLICY_PATH: team.policy(ROLES, rules=RULES, people=people)}) == {}

    commit_policy(validUntil=to_rfc3339(NOW + timedelta(days=1)))
    sites.commit("bob", {"app/b/config.yaml": build_config(prunePolicy="Delete")})
    assert await decide(sites) == WRITES
    sites.scenario.now += timedelta(days=2)  # nothing records that the commit was seen before the key expired
    sites.restart()
    commit_policy()
    assert await decide(sites) == PENDING
    sites.commit("bob", {"app/b/config.yaml": build_config()})
    assert await decide(sites) == WRITES


async def test_only_a_removal_from_git_cleans_up(sites):
    sites.commit("bob", {"app/b/config.yaml": build_config(deletionPolicy="Delete")})
    await decide(sites)
    config = sites.get("NetworkControllerConfig", "sites")
    config["metadata"]["deletionTimestamp"] = "2026-06-02T00:00:00Z"
    assert await decide(sites) == DENIED
    live = dict(sites.live)
    sites.commit("bob", {"app/b/config.yaml": None})
    sites.live = live
    assert await decide(sites) == WRITES
    sites.revisions.halt(SOURCE)
    assert await decide(sites) == PENDING


async def test_what_an_administrator_made_by_hand_needs_no_grant(tmp_path):
    sites = Sites(tmp_path / "repo")
    for obj in (build_controller(), build_config(), build_intent("North")):
        sites.put(obj)
    assert await decide(sites) == WRITES


@pytest.mark.parametrize("reason", HOLDS)
async def test_a_pause_or_a_suspended_sync_withholds_the_grant(sites, reason):
    assert await decide(sites) == WRITES
    for patch, expected in ((HOLDS[reason], PENDING), (RELEASED, WRITES)):
        for part, members in patch.items():
            sites.sync[part] |= members
        assert await decide(sites) == expected


@pytest.mark.parametrize("reported", [{}, {"workerRelease": "99.0.0"}])
async def test_a_worker_of_another_release_keeps_its_grant_and_gets_no_new_one(sites, reported):
    async def decide_for(worker):
        return await decide(sites, worker={"lastAttemptTime": to_rfc3339(NOW), **worker})

    assert await decide(sites) == WRITES
    assert await decide_for(reported) == WRITES

    stored = sites.get("NetworkController", "campus")["status"]
    assert sites.commit("adm", {"app/a/intent.yaml": build_intent("South")}) == {}
    sites.get("NetworkController", "campus")["status"] = stored
    assert await decide_for(reported) == PENDING
    assert __version__ in sites.get("NetworkController", "campus")["status"]["grants"]["configs"][0]["message"]
    assert await decide_for({"workerRelease": __version__}) == WRITES


async def test_the_first_grant_waits_until_the_worker_has_said_its_release(sites):
    assert await decide(sites, worker={}) == PENDING
    assert await decide(sites, worker={"lastAttemptTime": to_rfc3339(NOW)}) == PENDING
    assert await decide(sites) == WRITES
