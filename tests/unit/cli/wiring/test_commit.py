"""What the options of `commit` and `review` sign and push."""

import pytest

from gitops_ctl.api.predicates import get_reconcile_request
from gitops_ctl.devices.config.removals import identify_removal
from gitops_ctl.devices.yang.plan.ownership import Ownership, encode_ownership
from gitops_ctl.kube.resources import GIT_SOURCE, IOSXE_CONFIG
from tests.support.trust.scenario import usual_team

pytestmark = pytest.mark.quick


def list_enforced(site):
    return [name for name in ("sw1", "sw2", "sw3") if site.read_spec(f"configs/{name}")["driftPolicy"] == "revert"]


def read_request(site):
    (source,) = site.cluster.list_objects(GIT_SOURCE)
    return get_reconcile_request(source)


def test_a_plain_commit_needs_yes_and_neither_enforces_nor_pushes(site):
    pushed = site.read_pushed_commit()
    site.checkout.edit("data/site.nac.yaml", "users", "staff")
    assert "--yes" in site.refuse("commit").err

    site.run("commit", "--yes")
    assert site.read_spec("configs/sw1")["source"]["inline"]["vlan"]["vlans"] == [{"id": 10, "name": "staff"}]
    assert list_enforced(site) == []
    assert (site.read_pushed_commit(), read_request(site)) == (pushed, "")


def test_enforce_and_allow_unconfirmed_apply_to_the_named_switches_and_push_sends_the_commit(site):
    site.run("commit", "--enforce", "sw1", "sw2", "--allow-unconfirmed", "sw2", "--push", "--yes")
    assert list_enforced(site) == ["sw1", "sw2"]
    assert "allowUnconfirmedWrites" not in site.read_spec("inventory/sw1")
    assert site.read_spec("inventory/sw2")["allowUnconfirmedWrites"] is True
    assert site.read_pushed_commit() == site.git("rev-parse", "HEAD")
    assert read_request(site).startswith("follow-")


def test_a_proposal_is_made_withdrawn_and_landed_only_with_yes(site):
    site.run("review", "on", "--yes")
    reviewed = site.read_pushed_commit()
    asked = read_request(site)

    assert "--yes" in site.refuse("commit", "--enforce").err
    site.run("commit", "--enforce", "--yes")
    assert (site.read_pushed_commit(), read_request(site)) == (reviewed, asked)

    as_bob = ("--key", usual_team()["bob"].path)
    assert "--yes" in site.refuse("review", "withdraw").err
    assert "--yes" in site.refuse("review", "approve", *as_bob).err
    site.run("review", "approve", *as_bob, "--yes")
    assert list_enforced(site) == ["sw1", "sw2", "sw3"]
    assert site.read_pushed_commit() == site.git("rev-parse", "HEAD")
    assert read_request(site) != asked


def test_a_removal_that_is_done_leaves_git_with_the_next_change_of_its_switch(site):
    site.checkout.edit("data/site.nac.yaml", "{id: 10, name: users}", "{id: 11, name: users}")
    site.run("commit", "--enforce", "--deleted-values", "remove", "--push", "--yes")
    (removal,) = site.read_spec("configs/sw1")["removals"]

    # Both switches have had it. The record of sw2 cannot be read.
    records = {"sw1": encode_ownership(Ownership(removals=(identify_removal(removal),))), "sw2": "damaged"}
    configs = site.list_live(IOSXE_CONFIG)
    site.cluster.reconcile = lambda: None
    for config in configs:
        status = {**config["status"], "ownership": records.get(config["metadata"]["name"], "")}
        site.cluster.put(IOSXE_CONFIG, {**config, "status": status})

    site.checkout.edit("data/site.nac.yaml", "name: servers", "name: storage")
    site.run("commit", "--yes")
    assert site.git("diff", "--name-only", "HEAD~", "--", "clusters") == "clusters/configs/sw3.yaml"

    site.checkout.edit("data/site.nac.yaml", "name: users", "name: staff")
    site.run("commit", "--yes")
    assert [site.read_spec(f"configs/{name}").get("removals") for name in ("sw1", "sw2")] == [None, [removal]]
    assert site.git("status", "--short") == ""
