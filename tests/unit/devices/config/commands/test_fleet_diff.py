"""`compare_fleets` takes short cuts, and returns what the comparison of whole configurations returns."""

import pickle
import random

import pytest

from gitops_ctl.core.ids import split_numbers
from gitops_ctl.devices.config.driver import build_profile
from gitops_ctl.devices.config.explain import device_diff
from gitops_ctl.devices.config.explain.device_diff import compare_fleets, compare_specs
from gitops_ctl.devices.config.explain.text import format_diff
from gitops_ctl.devices.yang.tables.branches import select_overlapping
from gitops_ctl.devices.yang.tables.engine import render_configuration
from tests.support.devices.config.random_specs import KEYS, PORTS, add_rows, build_spec, edit, is_valid, move_to_secret


def describe(diffs, forms=("data", "yang", "cli")):
    return [
        (diff.name, diff.changes, diff.data.changes, *(format_diff(diff, form) for form in forms)) for diff in diffs
    ]


def check_fleet(before, after):
    """Return the diffs, after comparing them with those of the whole configurations."""
    whole = sorted(
        (diff for diff in map(compare_specs, before, after, strict=False) if not diff.is_empty),
        key=lambda d: split_numbers(d.name),
    )
    assert describe(compare_fleets(before, after)) == describe(whole)
    valid = {spec.file for spec in after if is_valid(spec)}
    brief = compare_fleets(before, after, valid_files=valid, with_trees=False)
    assert describe(brief, ("data", "yang")) == describe(whole, ("data", "yang"))
    assert describe(pickle.loads(pickle.dumps(brief[:1]))) == describe(whole[:1])
    return whole


def test_a_change_that_devices_share_is_rendered_once_and_without_the_other_keys(monkeypatch):
    rendered = []

    def render(configuration, *arguments, **options):
        rendered.append(list(configuration))
        return render_configuration(configuration, *arguments, **options)

    monkeypatch.setattr(device_diff, "render_configuration", render)
    before, after = (
        [
            build_spec(name, {"system": {"hostname": name}, "interfaces": PORTS, "vlan": {"vlans": [{"id": vlan}]}})
            for name in "abc"
        ]
        for vlan in (10, 20)
    )
    diffs = compare_fleets(before, after)
    assert [len(diff.notes) for diff in diffs] == [1] * 3  # a port may be in the deleted VLAN
    assert [format_diff(diff)[1:] for diff in diffs] == [["- vlan.vlans[id=10]", "+ vlan.vlans[id=20]"]] * 3
    assert rendered == [["vlan"], ["vlan"]]


@pytest.mark.parametrize("invalid", [{"system": {"hostnam": "a"}}, {"sistem": {}}], ids=["key", "top-level key"])
def test_an_error_in_a_key_that_did_not_change_is_still_the_result(invalid):
    before, after = ([build_spec("a", {**invalid, "vlan": {"vlans": [{"id": vlan}]}})] for vlan in (10, 20))
    (diff,) = check_fleet(before, after)
    assert (bool(diff.error), diff.changes) == (True, ())


def test_keys_overlap_if_their_tables_reach_the_same_branch():
    keys = ("system", "access_lists", "interfaces", "stackwise_virtual", "vlan")
    found = [select_overlapping(keys, {key}, build_profile("XE")) for key in ("access_lists", "interfaces", "vlan")]
    assert found == [{"access_lists", "system"}, {"interfaces", "stackwise_virtual"}, {"vlan"}]


@pytest.mark.slow
@pytest.mark.parametrize("driver", KEYS)
@pytest.mark.parametrize("has_all_keys", [False, pytest.param(True, marks=pytest.mark.soak)])
def test_random_edits_give_the_diffs_of_the_whole_configurations(driver, has_all_keys):
    keys = build_profile(driver).dialect.tables.keys if has_all_keys else KEYS[driver]
    rng, before, after = random.Random(driver), [], []
    for number in range(400 if has_all_keys else 120):
        old = move_to_secret(add_rows(build_spec(f"d{number}", {}, driver=driver), keys, 12, rng), rng)
        pair = [old, edit(old, keys, rng)]
        rng.shuffle(pair)
        # A twin has the same change, and other keys beside it.
        extra = add_rows(build_spec("", {}, driver=driver), keys, 2, rng).configuration
        for side, spec in zip((before, after), pair, strict=True):
            side += [spec, build_spec(f"t{number}", extra | spec.configuration, driver=driver, secrets=spec.secrets)]
    diffs = check_fleet(before, after)
    assert sum(bool(diff.changes) for diff in diffs) > len(before) / 3
    assert any(diff.error for diff in diffs)
