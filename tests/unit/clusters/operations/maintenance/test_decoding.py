"""A patch that a machine already has changes nothing, however Talos has spelled it.

`tests/peers/clusters/talos/test_talos_patches.py` confirms the spellings with talosctl.
"""

import pytest
import yaml

from gitops_ctl.clusters.operations.maintenance.config_tree import PatchRefused, parse_trees
from gitops_ctl.clusters.operations.maintenance.patches import parse_patch
from gitops_ctl.clusters.operations.maintenance.settings import list_settings
from gitops_ctl.clusters.operations.worker.edits import find_duplicate_files, merge_config
from gitops_ctl.clusters.talos.config_diff import list_changed_paths
from tests.support.clusters.talos.patches import CONTAINERD, INTERFACE, LINK, RESPELLED

FILES = "machine: {files: [%s]}"
FILE = f"{{path: {CONTAINERD}, op: create, content: %s}}"
MOUNTS = "machine: {kubelet: {extraMounts: [{destination: /var/a, options: [bind, %s]}]}}"
ROUTE = "{network: 0.0.0.0/0, gateway: 192.0.2.1, metric: %s}"


def store(patch):
    """Return a configuration that has the patch exactly as it is written."""
    if "kind: " in patch.partition("name")[0] and patch.startswith("{"):
        return f"version: v1alpha1\n---\n{patch}\n".encode()
    return f"version: v1alpha1\n{patch}\n".encode()


def roll_out(config, *patches, without=()):
    return merge_config(config, parse_patch("\n---\n".join(patches)) if patches else [], without=without)


def read(config):
    return list(yaml.safe_load_all(config))


@pytest.mark.parametrize(("patch", "stored"), RESPELLED)
def test_a_patch_in_the_spelling_of_talos_changes_nothing_also_beside_a_real_change(patch, stored):
    config = store(stored)
    assert roll_out(config, patch) == config
    assert list_changed_paths(config, roll_out(config, patch, "debug: true")) == ["debug"]


@pytest.mark.parametrize(("patch", "stored"), RESPELLED)
def test_what_we_added_is_still_ours_after_talosctl_has_respelled_it(patch, stored):
    bare = b"version: v1alpha1\n"
    before, after = ({item.id for item in list_settings(parse_trees(text))} for text in (bare, roll_out(bare, patch)))
    added = after - before
    assert roll_out(store(stored), patch, without=added) == store(stored)
    assert read(roll_out(store(stored), without=added)) == read(bare)


@pytest.mark.parametrize(
    ("stored", "patch"),
    [
        (INTERFACE % "mtu: 1500", INTERFACE % "dhcp: false"),
        (LINK % "addresses: [{address: 192.0.2.5/24}]", LINK % "addresses: [{address: 192.0.2.5/24, routePriority: 0}]"),
        ("machine: {pods: [{spec: {}}]}", "machine: {pods: [{spec: {priority: 0}}]}"),
        ("machine: {kubelet: {extraConfig: {a: 1}}}", "machine: {kubelet: {extraConfig: {a: '1'}}}"),
        ("machine: {sysctls: {a: '010'}}", "machine: {sysctls: {a: 8}}"),
        ("machine: {nodeLabels: {a: b}}", "machine: {nodeLabels: {c: ''}}"),
        ("machine: {systemDiskEncryption: {state: {keys: [{slot: 0}]}}}", "machine: {systemDiskEncryption: {state: {keys: [{nodeID: {}}]}}}"),
    ],
)  # fmt: skip
def test_a_zero_or_a_spelling_counts_where_the_type_of_talos_keeps_it(stored, patch):
    assert list_changed_paths(store(stored), roll_out(store(stored), patch))


@pytest.mark.parametrize(
    ("template", "old", "new"),
    [
        (FILES % FILE, "a", "b"),
        (MOUNTS, "rw", "ro"),
        (INTERFACE % f"routes: [{ROUTE}]", 100, 200),
        (LINK % "routes: [{gateway: 192.0.2.1, metric: %s}]", 100, 200),
    ],
)
def test_another_version_of_a_file_mount_or_route_replaces_that_of_the_machine(template, old, new):
    assert read(roll_out(store(template % old), template % new)) == read(store(template % new))


@pytest.mark.parametrize(
    ("template", "old", "new"),
    [
        (FILES, "{path: /var/a, op: create, content: a}", "{path: /var/a, op: append, content: a}"),
        (FILES, "{path: /var/a, op: append, content: a}", "{path: /var/a, op: append, content: b}"),
        (INTERFACE % "routes: [%s]", ROUTE % 100, "{network: 0.0.0.0/0, gateway: 192.0.2.2}"),
    ],
)
def test_an_item_with_another_purpose_is_added_beside_that_of_the_machine(template, old, new):
    assert read(roll_out(store(template % old), template % new)) == read(store(template % f"{old}, {new}"))


def test_patches_can_keep_two_routes_that_differ_in_their_metric():
    first, second, both = (
        INTERFACE % f"routes: [{items}]" for items in (ROUTE % 1, ROUTE % 2, f"{ROUTE % 1}, {ROUTE % 2}")
    )
    assert read(roll_out(store(first), first, second)) == read(store(both))
    assert roll_out(store(both), second, first) == store(both)


@pytest.mark.parametrize(
    "patches",
    [
        [FILES % FILE % "b", FILES % FILE % "c"],
        [FILES % FILE % "a", FILES % FILE % "c"],
        [FILES % f"{{path: {CONTAINERD}, op: append, content: b}}"],
    ],
)
def test_a_change_that_creates_a_file_twice_is_refused(patches):
    with pytest.raises(PatchRefused, match=CONTAINERD):
        roll_out(store(FILES % FILE % "a"), *patches)


def test_a_duplicate_of_the_machine_is_found_stops_no_other_change_and_can_be_mended():
    config = store(FILES % f"{FILE % 'a'}, {FILE % 'a, permissions: 0o0'}")
    assert find_duplicate_files(roll_out(config, "debug: true")) == (CONTAINERD,)
    mended = roll_out(config, FILES % f"{{path: {CONTAINERD}, $patch: delete}}, {FILE % 'a'}")
    assert read(mended) == read(store(FILES % FILE % "a"))


def test_the_copy_that_release_0_5_0_has_added_goes_and_the_file_of_the_machine_stays():
    recorded = {"52e7b425d48acb70"}  # as 0.5.0 has recorded the second item
    theirs = FILE % "a, permissions: 0o0"
    config = store(FILES % f"{theirs}, {FILE % 'a'}")
    assert read(roll_out(config, FILES % FILE % "a", without=recorded)) == read(store(FILES % theirs))
    assert read(roll_out(config, without=recorded)) == read(store(FILES % theirs))


def test_an_empty_list_that_talos_acts_on_is_sent_with_its_document():
    patch = "{apiVersion: v1alpha1, kind: ResolverConfig, searchDomains: {domains: []}}"
    assert read(roll_out(b"version: v1alpha1\n", patch))[1]["searchDomains"] == {"domains": []}
