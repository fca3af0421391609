"""A patch gives the configuration that `talosctl machineconfig patch` gives, or is refused."""

from collections import Counter
from functools import partial

import pytest
import yaml

from gitops_ctl.clusters.operations.maintenance.config_tree import PatchRefused
from gitops_ctl.clusters.operations.maintenance.patches import parse_patch
from gitops_ctl.clusters.operations.worker.edits import merge_config
from tests.support.clusters.talos.patches import FIRST, MERGES, RESPELLED, PatchGenerator
from tools.check_talos_patches import Result, check_patch
from tools.peers.talosctl import find_talosctl, generate_config, patch_config

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def talosctl():
    return find_talosctl()


@pytest.fixture(scope="module")
def generated_config(talosctl):
    return generate_config(talosctl)


@pytest.fixture
def patch_with_talosctl(talosctl):
    return partial(patch_config, talosctl)


def compare(patch_with_talosctl, config, patch):
    """Return who refuses the patch, or `same`. Our result passes through talosctl too, to get the same spelling."""
    theirs = patch_with_talosctl(config, patch)
    try:
        ours = merge_config(config, parse_patch(patch))
    except PatchRefused:
        return "we refuse"
    assert merge_config(ours, parse_patch(patch)) == ours, patch
    if theirs is None:
        return "talosctl refuses"  # it deletes what is absent
    encoded = patch_with_talosctl(ours, "machine: {}")
    assert list(yaml.safe_load_all(encoded)) == list(yaml.safe_load_all(theirs)), patch
    return "same"


def test_the_examples_are_merged_as_talosctl_merges_them(patch_with_talosctl, generated_config):
    config = patch_with_talosctl(generated_config, FIRST)
    assert {compare(patch_with_talosctl, config, patch) for patch, _, _ in MERGES} == {"same"}


@pytest.mark.sampled(5)
@pytest.mark.parametrize("seed", [0, 1, *(pytest.param(seed, marks=pytest.mark.soak) for seed in range(2, 30))])
def test_generated_patches_are_merged_as_talosctl_merges_them(patch_with_talosctl, generated_config, seed):
    generator = PatchGenerator(seed)
    base = generator.draw_base()
    assert compare(patch_with_talosctl, generated_config, base) == "same"
    configs = [generated_config, *[patch_with_talosctl(generated_config, base)] * 24]
    results = Counter(compare(patch_with_talosctl, config, generator.draw_patch()) for config in configs)
    assert results["same"] >= 8, results


@pytest.mark.parametrize(("patch", "stored"), RESPELLED)
def test_talosctl_stores_a_patch_as_the_quick_tests_assume(patch_with_talosctl, patch, stored):
    bare = b"version: v1alpha1\nmachine: {}\n"
    theirs = patch_with_talosctl(bare, patch)
    assert theirs is not None
    assert theirs == patch_with_talosctl(bare, stored)
    assert merge_config(theirs, parse_patch(patch)) == theirs


def test_a_patch_that_talosctl_has_applied_changes_nothing(talosctl, generated_config):
    patches = [FIRST, *(PatchGenerator(seed).draw_base() for seed in range(3))]
    assert {check_patch(talosctl, generated_config, patch) for patch in patches} == {(Result.UNCHANGED, "")}
