"""What is remembered of a section gives the trees, plans and history entries that a first reading gives."""

import random
from copy import deepcopy
from unittest.mock import patch

import pytest
from lxml import etree

from gitops_ctl.devices.config.driver import build_profile, load_driver
from gitops_ctl.devices.config.history.revealed import has_unmasked_difference
from gitops_ctl.devices.config.worker.read_nodes import digest_read
from gitops_ctl.devices.drivers.section_parser import SectionParser, parse_sections
from gitops_ctl.devices.yang.encoding import sections
from gitops_ctl.devices.yang.encoding.tree import build_xml
from gitops_ctl.devices.yang.partial.losses import guard_plan
from gitops_ctl.devices.yang.plan.diff import compute_plan, plan_remainder, settle_ownership
from gitops_ctl.devices.yang.plan.ownership import DeviceForm, Original, Ownership, encode_ownership
from gitops_ctl.devices.yang.plan.settled import build_section_keys
from gitops_ctl.devices.yang.plan.tree_digest import digest_nodes
from gitops_ctl.devices.yang.plan.tree_planner import TreePlanner
from gitops_ctl.devices.yang.secret_mask import SecretMask
from gitops_ctl.devices.yang.sections import SectionCache, SectionDigests
from gitops_ctl.devices.yang.tables.engine import InvalidConfiguration, render_configuration
from gitops_ctl.documents.nac.model import SECRET_PLACEHOLDER
from tests.support.devices.config.device import native, vlan, vlans
from tests.support.devices.config.random_specs import KEYS, add_rows, build_spec, edit, move_to_secret
from tests.support.devices.config.worker import build_vlans, run_with_worker

SWITCH = build_profile("XE", "17.18")
DRIVER = load_driver("XE")
IN_VLANS = (("vlan",), ("vlan-list", "20"))
IN_BANNER = (("banner",), ("motd",))


@pytest.fixture(autouse=True)
def keep_small_sections(monkeypatch):
    monkeypatch.setattr(sections, "MIN_SECTION_BYTES", 0)


def describe_tree(node):
    children = [describe_tree(child) for child in node.children.values()]
    return node.node_id, node.keys, node.value, node.secret, node.older, node.unmapped, len(node.stored), children


def describe_write(driver, profile, desired, parse, reads, owned):
    """Return the ownership after a write that leads from the first read to the second, and all other results."""
    before, after = map(parse, reads)
    plan = guard_plan(compute_plan(desired, before, owned), profile.dialect.modes)
    settled = settle_ownership(plan, after)
    masked = driver.format_masked(reads[0], desired.mask, profile)
    return settled, (
        (plan.changes, plan.owned_entries, plan.removed_entries, plan.retained, plan.unverified, plan.losses),
        [encode_ownership(record) for record in (owned, plan.ownership, plan.pending_ownership)],
        [etree.tostring(driver.build_edit(item)) for item in (plan.edit, plan_remainder(plan, after))],
        (describe_tree(before), describe_tree(after), desired.mask.values),
        (masked, driver.list_lines(driver.decode(masked), profile)),
    )


def write_both_ways(driver, profile, configuration, secrets, reads, owned):
    """Require the same results with and without the caches, and return the new ownership."""
    with patch.object(SectionCache, "find", lambda *_: None), patch.object(SectionCache, "keep"):
        plain = render_configuration(configuration, profile, secrets=secrets, mask=SecretMask(b"key"))
        expected = describe_write(
            driver, profile, plain, lambda read: driver.parse(read, plain.mask, profile), reads, owned
        )
        nodes = [digest_nodes(driver.parse(read, SecretMask(b""), profile), key=b"key") for read in reads]

    assert digest_read(driver, profile, reads[1], (reads[0], nodes[0]), key=b"key")[1] == nodes[1]

    digests = SectionDigests()
    desired = render_configuration(configuration, profile, secrets=secrets, mask=SecretMask(b"key"), digests=digests)
    parser = SectionParser(driver, desired.mask, digests)
    for _ in range(2):
        assert (
            describe_write(driver, profile, desired, lambda read: parser.parse(read, profile), reads, owned) == expected
        )
    return expected[0]


def change_by_hand(running, rng):
    running = deepcopy(running)
    parent = rng.choice([element for element in running.iter() if len(element)])
    if len(parent) > 1 and len(parent[-1]):
        parent.remove(parent[-1])
    else:
        etree.SubElement(parent, "{urn:example}unknown-key").text = "word"
    return running


@pytest.mark.slow
@pytest.mark.parametrize("name", KEYS)
@pytest.mark.parametrize("has_all_keys", [False, pytest.param(True, marks=pytest.mark.soak)])
def test_random_edits_in_git_and_by_hand_give_the_same_results(name, has_all_keys):
    driver = load_driver(name)
    rng = random.Random(name)
    keys = build_profile(name).dialect.tables.keys if has_all_keys else KEYS[name]
    compared = 0
    for _ in range(30 if has_all_keys else 6):
        spec = add_rows(build_spec("", {}, driver=name), keys, 12, rng)
        running = driver.select_all()
        owned = Ownership()
        for _ in range(4):
            shown = move_to_secret(spec, rng)
            spec = edit(spec, keys, rng)
            secrets = {pointer: rng.choice(["1", "2"]) for pointer in shown.secrets}
            try:
                desired = build_xml(
                    render_configuration(shown.configuration, spec.profile, secrets=secrets), redact=False
                )
            except InvalidConfiguration:
                continue

            drifted = change_by_hand(desired, rng)
            for reads in ((running, desired), (desired, drifted), (drifted, desired)):
                owned = write_both_ways(driver, spec.profile, shown.configuration, secrets, reads, owned)
            running = desired
            compared += 1
    assert compared > 10


def test_each_input_of_a_section_is_in_its_key():
    def build_key(profile=SWITCH, secret="one", key=b"key", number=10, shown="one", owned=None):
        digests = SectionDigests()
        data = {"vlan": {"vlans": [{"id": number, "name": SECRET_PLACEHOLDER}]}}
        secrets = {"/vlan/vlans/0/name": secret}
        desired = render_configuration(data, profile, secrets=secrets, mask=SecretMask(key), digests=digests)
        observed = SectionParser(DRIVER, desired.mask, digests).parse(vlans(vlan(10, shown)), profile)
        return digests.build_key(desired.children["vlan",], observed.children["vlan",], owned)

    keys = [
        build_key(),
        build_key(profile=build_profile("XE", "17.9")),
        build_key(profile=build_profile("XE", "17.18", "C9000")),
        build_key(secret="two"),
        build_key(key=b"other"),
        build_key(number=20),
        build_key(shown="two"),
        build_key(owned=Ownership()),
    ]
    assert len(set(keys) - {None}) == len(keys)
    assert build_key() == keys[0]


def build_vlan_key(secret="", **record):
    """Return the key under which the VLANs of a device with this ownership record are settled, or None."""
    digests = SectionDigests()
    desired = render_configuration(build_vlans(10), SWITCH, mask=SecretMask(b"key"), digests=digests)
    observed = SectionParser(DRIVER, desired.mask, digests).parse(vlans(vlan(10)), SWITCH)
    desired.mask.remember(secret)
    return build_section_keys(desired, observed, Ownership(**record)).get(("vlan",))


def test_a_section_is_planned_again_when_one_of_its_originals_changes():
    keys = [
        build_vlan_key(),
        build_vlan_key(originals=(Original(IN_VLANS, "vlan", "one"),)),
        build_vlan_key(originals=(Original(IN_VLANS, "vlan", "two"),)),
    ]
    assert len(set(keys) - {None}) == len(keys)
    assert build_vlan_key(originals=(Original(IN_BANNER, "banner", "one"),)) == keys[0]


@pytest.mark.parametrize(
    "record",
    [
        {"originals": (Original(IN_VLANS, "banner", "one", causes=(IN_BANNER,)),)},
        {"forms": (DeviceForm((IN_VLANS,), (IN_BANNER,), "vlan"),)},
        {"forms": (DeviceForm((IN_BANNER,), (IN_VLANS,), "banner"),)},
    ],
)
def test_a_section_whose_plan_depends_on_another_is_never_settled(record):
    assert build_vlan_key(**record) is None


def test_a_section_is_not_settled_while_a_secret_elsewhere_decides_how_its_paths_are_stored():
    plain = (Original(IN_VLANS, "vlan"),)
    assert build_vlan_key(secret="other", originals=plain) is not None
    assert build_vlan_key(secret="20", originals=plain) is None

    hidden = (Original((("vlan",), ("vlan-list", "\t", "fingerprint")), "vlan"),)
    assert build_vlan_key(originals=hidden) is None


@pytest.mark.ci
def test_a_worker_plans_only_the_changed_section_and_still_repairs_a_settled_one(tmp_path):
    async def scenario(rig):
        await rig.declare({"banner": {"motd": "one"}, **build_vlans(10)})
        await rig.wait_for_reason("InSync")
        with patch.object(TreePlanner, "plan_interior", autospec=True, side_effect=TreePlanner.plan_interior) as plan:
            await rig.declare({"banner": {"motd": "two"}, **build_vlans(10)})
            await rig.wait_for_reason("InSync")
        assert {call.args[1].key for call in plan.call_args_list} == {"banner"}

        rig.set_vlan(10, "by-hand")
        await rig.request()
        await rig.wait_for_reason("InSync")
        assert rig.read_vlans() == {10: "users-10"}

    run_with_worker(tmp_path, scenario)


def test_a_value_in_a_known_section_is_masked_once_it_becomes_a_secret():
    section = f"<vlan>{vlan(10, 'tulip-garden')}</vlan>"
    mask = SecretMask(b"key")
    assert b"tulip" in DRIVER.format_masked(native(section), mask, SWITCH)

    enable = "<enable><secret><secret>tulip-garden</secret></secret></enable>"
    assert b"tulip" not in DRIVER.format_masked(native(section + enable), mask, SWITCH)
    mask.add_referenced(["garden"])
    assert b"tulip" not in DRIVER.format_masked(native(section), mask, SWITCH)


@pytest.mark.parametrize(
    "content",
    [
        f"<vlan>{vlan(10)}</vlan><vlan>{vlan(20)}</vlan>",
        '<snmp><ifmib xmlns="http://cisco.com/ns/yang/Cisco-IOS-XE-snmp"/></snmp><snmp-server/>',
    ],
)
def test_a_section_that_is_read_from_several_elements_has_no_digest(content):
    assert DRIVER.digest_sections(native(content), SWITCH.schema) == {}


def test_unknown_nodes_keep_their_bytes_beside_a_known_section():
    parser = SectionParser(DRIVER, SecretMask(b""), SectionDigests())
    for number in (10, 20):
        unknown = '<unknown xmlns:other="urn:example"><a xmlns="urn:example"/></unknown>'
        content = etree.tostring(native(f"<ip>{unknown}</ip><vlan>{vlan(number)}{unknown}</vlan>")).decode()
        running = etree.fromstring(f'<data xmlns:outer="urn:example">{content}</data>')[0]
        assert describe_tree(parser.parse(running, SWITCH)) == describe_tree(
            DRIVER.parse(running, SecretMask(b""), SWITCH)
        )


def test_only_the_desired_sections_are_parsed():
    running = native(f"<vlan>{vlan(10)}</vlan><banner><motd><banner>hello</banner></motd></banner>")
    tree = parse_sections(DRIVER, running, SWITCH, {("banner",)})
    assert [name for name, section in tree.children.items() if section.children] == [("banner",)]


def test_a_full_cache_forgets_the_oldest_result():
    cache = SectionCache(25_000)
    for key in "abc":
        cache.keep(key, key, size=10_000)
    assert [cache.find(key) for key in "abc"] == [None, "b", "c"]


@pytest.mark.parametrize(
    ("later", "is_change"),
    [(b"<a>two</a>", True), (b"<a>one<b/></a>", True), (b"<a>masked-0123456789ab</a>", False), (b"{}", False)],
)
def test_the_last_entry_is_masked_again_only_if_that_could_explain_the_difference(later, is_change):
    assert has_unmasked_difference(b"<a>one</a>", later) is is_change
