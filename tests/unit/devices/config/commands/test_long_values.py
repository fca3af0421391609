"""A value of several lines, such as a route policy or a set, is compared line by line."""

from gitops_ctl.devices.config.explain.device_diff import compare_specs
from gitops_ctl.devices.config.explain.device_spec import read_device_spec
from gitops_ctl.devices.config.explain.text import fold_diffs, format_diff
from gitops_ctl.devices.yang.data.diff import format_data_changes, format_text
from gitops_ctl.devices.yang.data.tree import DataChange, DataStep

PREFIXES = [f"10.{number}.0.0/16" for number in range(100)]


def build_router(name="edge-1", **sets):
    entries = [
        {"name": key, "type": "prefix", "rpl": f"prefix-set {key}\n  " + ",\n  ".join(prefixes) + "\nend-set\n"}
        for key, prefixes in sets.items()
    ]
    spec = {"source": {"inline": {"routing_sets": entries}}}
    return read_device_spec({"kind": "IOSXRConfig", "metadata": {"name": name}, "spec": spec})


def test_one_new_prefix_is_one_line_among_its_neighbors():
    after = [*PREFIXES[:50], "192.0.2.0/24", *PREFIXES[50:]]
    assert format_diff(compare_specs(build_router(OWN=PREFIXES), build_router(OWN=after))) == [
        "~ routing_sets[name=OWN].rpl:",
        "      ...",
        "        10.48.0.0/16,",
        "        10.49.0.0/16,",
        "    +   192.0.2.0/24,",
        "        10.50.0.0/16,",
        "        10.51.0.0/16,",
        "      ...",
    ]


def test_a_set_that_is_removed_is_shown_with_its_lines():
    lines = format_diff(compare_specs(build_router(OWN=PREFIXES, OLD=["10.0.0.0/8"]), build_router(OWN=PREFIXES)))
    assert lines[-4:] == [
        "- routing_sets[name=OLD].rpl:",
        "    - prefix-set OLD",
        "    -   10.0.0.0/8",
        "    - end-set",
    ]


def test_devices_share_the_lines_of_a_value_only_if_all_of_them_are_equal():
    added = {"a": "192.0.2.0/24", "b": "192.0.2.0/24", "c": "198.51.100.0/24"}
    diffs = [
        compare_specs(build_router(name, OWN=PREFIXES), build_router(name, OWN=[prefix, *PREFIXES]))
        for name, prefix in added.items()
    ]
    assert fold_diffs(diffs) == [(["a", "b"], format_diff(diffs[0])), (["c"], format_diff(diffs[2]))]


def show_update(old, new):
    return format_data_changes([DataChange("update", (DataStep("text"),), format_text(old), format_text(new))])


def test_a_line_with_a_control_character_is_quoted():
    assert show_update("a\nb", "a\nb\rc")[1:] == ["      a", "    - b", '    + "b\\rc"']


def test_a_text_of_which_the_status_has_only_the_start_is_not_compared():
    assert len(show_update("a\nb…", "a\nb\nc")) == 1
