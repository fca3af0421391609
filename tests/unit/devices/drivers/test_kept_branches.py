"""A tree with branches from a `BranchCache` is the tree that rendering gives, and so is the plan that is made from it."""

import random
from dataclasses import fields, replace

import pytest
from lxml import etree

from gitops_ctl.devices.config.driver import build_profile, load_driver
from gitops_ctl.devices.yang.encoding.tree import build_xml
from gitops_ctl.devices.yang.plan.diff import compute_plan
from gitops_ctl.devices.yang.plan.ownership import Ownership, encode_ownership
from gitops_ctl.devices.yang.secret_mask import SecretMask
from gitops_ctl.devices.yang.tables.branches import BranchCache
from gitops_ctl.devices.yang.tables.engine import InvalidConfiguration, render_configuration
from gitops_ctl.devices.yang.tables.render import TableRenderer
from gitops_ctl.devices.yang.tree import ConfigNode
from gitops_ctl.documents.nac.model import SECRET_PLACEHOLDER
from tests.support.devices.config.random_specs import KEYS, PORTS, add_rows, build_spec, edit, move_to_secret
from tests.support.devices.config.worker import build_vlans, run_with_worker

pytestmark = pytest.mark.ci

SWITCH = build_profile("XE", "17.18")
VALUES = [field.name for field in fields(ConfigNode) if field.name not in ("children", "stored")]


class CountingCache(BranchCache):
    hits = 0

    def render(self, configuration, profile, secrets, render_keys):
        def count_skipped(rendered):
            self.hits += len(configuration) - len(rendered)
            return render_keys(rendered)

        return super().render(configuration, profile, secrets, count_skipped)


def list_nodes(node):
    """Return every field of every node, with the children in their order."""
    children = [(key, list_nodes(child)) for key, child in node.children.items()]
    return [getattr(node, name) for name in VALUES], children, [list_nodes(item) for item in node.stored]


def render_twice(configuration, profile, cache, secrets=None):
    """Return the trees without and with the cache, after comparing all that rendering returns. None if it refuses."""
    trees, results = [], []
    for branches in (None, cache):
        mask = SecretMask(b"key")
        try:
            tree = render_configuration(configuration, profile, secrets=secrets, mask=mask, branches=branches)
        except InvalidConfiguration as error:
            results.append((error.diagnostics, mask.values))
            continue
        secret_paths = [[node.node_id for node in cursor] for cursor in tree.secret_leaves]
        results.append((list_nodes(tree), secret_paths, mask.values))
        trees.append(tree)
    assert results[0] == results[1]
    return trees or None


@pytest.fixture
def rendered_keys(monkeypatch):
    keys, render = [], TableRenderer.render

    def note(self, variants, data, scopes, base):
        keys.extend([] if scopes else [data.pointer])
        render(self, variants, data, scopes, base)

    monkeypatch.setattr(TableRenderer, "render", note)
    return keys


def test_a_worker_renders_only_the_changed_key_and_still_finds_a_change_by_hand_in_another(tmp_path, rendered_keys):
    async def scenario(rig):
        await rig.declare({"banner": {"motd": str(tmp_path)}, **build_vlans(10)})
        await rig.wait_for_reason("InSync")
        rig.set_vlan(10, "by-hand")
        rendered_keys.clear()
        await rig.declare({"banner": {"motd": f"{tmp_path} again"}, **build_vlans(10)})
        await rig.wait_for_reason("InSync")
        assert (rendered_keys, rig.read_vlans()[10]) == (["/banner"], "users-10")

    run_with_worker(tmp_path, scenario)


def test_a_change_of_a_tree_does_not_reach_the_cache():
    cache = CountingCache(2**20)
    for _ in range(3):
        _, tree = render_twice({"interfaces": PORTS}, SWITCH, cache)
        tree.children["interface",].children.clear()
    assert cache.hits == 2


@pytest.mark.parametrize(("literal", "values"), [("first", ("", "")), (SECRET_PLACEHOLDER, ("first", "second"))])
def test_a_key_with_a_secret_is_always_rendered(literal, values):
    cache, configuration = CountingCache(2**20), {"aaa": {"usernames": [{"name": "operator", "secret": literal}]}}
    for value in values:
        assert render_twice(configuration, SWITCH, cache, {"/aaa/usernames/0/secret": value} if value else None)
    assert cache.hits == 0


def test_a_key_is_skipped_although_it_shares_a_branch_with_a_key_that_has_a_secret_elsewhere():
    cache = CountingCache(2**20)
    guests = {"name": "guests", "entries": [{"sequence": 10, "action": "permit", "host": "192.0.2.1"}]}
    configuration = {
        "access_lists": {"standard": [guests]},
        "banner": {"motd": "hello"},
        "system": {"ip_domain_name": "example.net", "enable_secret": "tulip-garden"},
    }
    for _ in range(2):
        assert render_twice(configuration, SWITCH, cache)
    assert cache.hits == 2


def test_each_release_and_each_spelling_has_its_own_branches():
    cache = CountingCache(2**20)
    for release, shutdown in (("17.18", True), ("17.9", True), ("17.9", 1)):
        render_twice({"vlan": {"vlans": [{"id": 10, "shutdown": shutdown}]}}, build_profile("XE", release), cache)
    assert cache.hits == 0


def describe_plan(plan, driver):
    records = encode_ownership(plan.ownership), encode_ownership(plan.pending_ownership)
    return plan.changes, plan.digest, records, etree.tostring(driver.build_edit(plan.edit))


@pytest.mark.slow
@pytest.mark.parametrize("name", KEYS)
@pytest.mark.parametrize("has_all_keys", [False, pytest.param(True, marks=pytest.mark.soak)])
def test_random_edits_give_the_same_trees_and_plans(name, has_all_keys):
    driver, cache, rng, planned = load_driver(name), CountingCache(2**22), random.Random(name), 0
    keys = build_profile(name).dialect.tables.keys if has_all_keys else KEYS[name]
    for _ in range(150 if has_all_keys else 40):
        spec, running, owned = add_rows(build_spec("", {}, driver=name), keys, 12, rng), None, Ownership()
        for _ in range(6):
            shown = move_to_secret(spec, rng)
            profile = replace(spec.profile, release=rng.choice([spec.profile.release] * 9 + [*spec.profile.releases]))
            secrets = {pointer: rng.choice(["1", "2"]) for pointer in shown.secrets}
            if trees := render_twice(shown.configuration, profile, cache, secrets):
                plans = [compute_plan(tree, driver.parse(running, tree.mask, profile), owned) for tree in trees]
                assert describe_plan(plans[0], driver) == describe_plan(plans[1], driver)
                running, owned = build_xml(trees[0], redact=False), plans[0].ownership
                planned += bool(plans[0].changes)
            spec = edit(spec, keys, rng)
    assert (planned > 60, cache.hits > 200) == (True, True)
