"""No commit by someone with `edit` on one site, and no change through the API, alters or blocks another site."""

import random
from base64 import b64decode

import pytest

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.authorization import ConfigAuthorizer
from gitops_ctl.devices.config.cached import trim_config
from gitops_ctl.devices.config.model import DeviceState
from gitops_ctl.devices.config.plan.fleet import plan_grants
from gitops_ctl.devices.config.plan.state import FleetState
from gitops_ctl.trust.authority.needs import digest_device_access
from tests.support.devices.config.configs import a_plan, an_outcome
from tests.support.trust.scenario import NOW
from tests.support.trust.sites import (
    NAMESPACE,
    Sites,
    a_binding,
    a_device,
    a_secret,
    a_source,
    a_switch_config,
    a_sync,
)

CONFIG_SECRET = "config.cisco.vk/secret"
SECRET_REFS = [{"pointer": "/system/enable_secret", "name": "enable", "key": "value"}]
KEYS = {"vlan": {"vlans": [{"id": 66}]}, "cdp": {"holdtime": 66}, "snmp_server": {"location": "site-a"}}
FILES = ("app/a/0.yaml", "app/a/1.yaml", "app/a/deep/2.yaml")
UNCHANGED = (("CiscoDevice", "sw2"), ("Secret", "sw2-login"), ("RoleBinding", "sync"))
MADE_BY_HAND = (a_secret("sw2-login", password="by-hand"), a_sync("main", "app"))


def build_site_b(rng, version):
    inline = {name: value for name, value in KEYS.items() if rng.random() < 0.5}
    inline["system"] = {"hostname": f"sw2-{version}", "enable_secret": "(from secret)"}
    return {
        "app/b/sw2.yaml": a_switch_config("sw2", "sw2", source={"inline": inline}, secretRefs=SECRET_REFS),
        "app/b/enable.yaml": a_secret("enable", CONFIG_SECRET, value=f"of-b-{version}"),
    }


def draw_config(rng, policy):
    inline = dict(rng.sample(sorted(KEYS.items()), rng.randint(1, 3)))
    return a_switch_config(rng.choice(("sw2", "extra", "a-first")), "sw2", policy, source={"inline": inline})


def draw_document(rng):
    document = rng.choice(
        (
            draw_config(rng, "report"),
            draw_config(rng, rng.choice(("report", "pause", "revert"))),
            a_secret(rng.choice(("enable", "sw2-login")), rng.choice(("Opaque", CONFIG_SECRET)), value="of-a"),
            a_sync(rng.choice(("main", "own")), rng.choice(("planned", "", "app/a")), suspend=rng.random() < 0.3),
            a_sync("own", rng.choice(("app", "app/a")), targetNamespace="elsewhere"),
            a_source("own", credentialsSecretRef={"name": "enable"}),
            a_binding("sync", "nothing"),
            a_device("sw2", address="192.0.2.66"),
        )
    )
    if rng.random() < 0.3:
        del document["metadata"]["namespace"]
    if rng.random() < 0.3:
        document["metadata"]["annotations"] = {"gitops-ctl.dev/apply": "Override"}
    if rng.random() < 0.15:
        document[rng.choice(("spec", "unknown"))] = "invalid"
    return document


def commit_as_ann(sites, rng):
    path, parent = rng.choice(FILES), sites.repo.head("main")
    choices = [[draw_document(rng) for _ in range(rng.randint(1, 3))]] * 6 + ["{unreadable"]
    sites.sign("ann", {path: rng.choice(choices + [None] * (sites.repo.path / path).exists())})
    if not sites.apply():  # a rejected commit has no effect, and a recovery takes its place
        sites.repo.git("reset", "--quiet", "--hard", parent)


def change_through_the_api(sites, rng):
    config = draw_config(rng, rng.choice(("report", "revert")))
    if config["metadata"]["name"] != "sw2":
        sites.put(config, is_marked=rng.random() < 0.5, created="2020-01-01T00:00:00Z")


async def grant_and_write(sites):
    """Run the manager and a worker that always succeeds. Return each config that may write, with its grant."""
    granted = {}
    for _ in range(2):
        configs = {NamespacedName.from_object(obj): obj for obj in sites.list_objects("IOSXEConfig")}
        for obj in configs.values():
            obj["status"]["plan"] = a_plan(obj["metadata"]["generation"])
        cached = {key: trim_config(obj) for key, obj in configs.items()}
        fleet = FleetState(
            configs=[config.state for config in cached.values()],
            declarations=await ConfigAuthorizer(
                sites.build_reader(), lambda _revision, gaps: [{} for _ in gaps], lambda *_: {}
            ).read_declarations(cached),
            devices={
                NamespacedName(NAMESPACE, "sw2"): DeviceState(
                    access=digest_device_access(sites.get("CiscoDevice", "sw2"))
                )
            },
            policy=None,
            now=NOW,
        )
        for key, grant in plan_grants(fleet).items():
            configs[key]["status"]["grant"] = grant.to_dict()
        for key, obj in configs.items():
            if (grant := obj["status"]["grant"])["state"] == "Granted":
                obj["status"]["outcome"] = an_outcome("Applied", grant["generation"])
                granted[key.name] = (obj["spec"]["source"], grant["signer"], grant.get("siblingKeys"), grant["secrets"])
    return granted


def observe(sites):
    """Everything besides its config and its enable secret that decides what reaches sw2."""
    inputs = [sites.get(*name) for name in UNCHANGED]
    return inputs, sites.list_objects("Sync"), sites.list_objects("GitSource")


@pytest.mark.ci
@pytest.mark.sampled(10)
@pytest.mark.parametrize("seed", [*range(4), *(pytest.param(seed, marks=pytest.mark.soak) for seed in range(4, 40))])
async def test_guarantee_10_an_editor_of_one_site_neither_alters_nor_blocks_another(tmp_path, seed):
    rng, sites = random.Random(seed), Sites(tmp_path / "repo", targetNamespace=NAMESPACE)
    for obj in MADE_BY_HAND:
        sites.put(obj)
    sites.commit("adm", {"app/access.yaml": a_binding("sync", "sync"), "planned/sw2.yaml": draw_config(rng, "revert")})
    declared = build_site_b(rng, 0)
    inputs = {"app/b/device.yaml": a_device("sw2")}
    assert sites.commit("bob", declared | inputs) == {}
    before = observe(sites)
    for step in range(1, 31):
        if step % 5 == 0:
            sites.commit("bob", declared := build_site_b(rng, step))
        else:
            rng.choice((commit_as_ann, commit_as_ann, commit_as_ann, change_through_the_api))(sites, rng)
        if rng.random() < 0.1:
            sites.restart()
        assert observe(sites) == before, step
        assert sites.held.keys().isdisjoint({"sw2", "enable", "sync"}), (step, sites.held)
        assert b64decode(sites.get("Secret", "enable")["data"]["value"]).decode() == f"of-b-{step - step % 5}", step
        source = declared["app/b/sw2.yaml"]["spec"]["source"]
        assert await grant_and_write(sites) == {"sw2": (source, "bob", None, ["enable"])}, step


@pytest.mark.parametrize(
    "edit", [{"physicalIdentity": "SW1"}, {"netconfPort": 22}, {"credentialSecretRef": {"name": "x"}}]
)
async def test_guarantee_02_nothing_is_written_to_a_device_that_differs_from_git(tmp_path, edit):
    sites = Sites(tmp_path / "repo")
    sites.commit("bob", {"app/b/sw2.yaml": [a_device("sw2"), a_switch_config("sw2", "sw2")]})
    sites.put(a_device("sw2", **edit))
    assert (await grant_and_write(sites), sites.get("IOSXEConfig", "sw2")["status"]["grant"]["reason"]) == (
        {},
        "DeviceDiffers",
    )
    sites.put(a_device("sw2", maxPods=1))
    assert list(await grant_and_write(sites)) == ["sw2"]
