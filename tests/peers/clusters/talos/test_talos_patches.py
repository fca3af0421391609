"""A patch gives the configuration that `talosctl machineconfig patch` gives, or is refused."""

import subprocess
from collections import Counter

import pytest
import yaml

from gitops_ctl.clusters.operations.maintenance.config_tree import PatchRefused
from gitops_ctl.clusters.operations.maintenance.patches import parse_patch
from gitops_ctl.clusters.operations.worker.edits import merge_config
from tests.support.clusters.talos.patches import FIRST, MERGES, PatchGenerator
from tools.peers.talosctl import find_talosctl

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def talosctl():
    return find_talosctl()


@pytest.fixture(scope="module")
def generated_config(talosctl):
    arguments = ["north", "https://192.0.2.10:6443", "--output-types=controlplane", "--output=-"]
    command = [talosctl, "gen", "config", *arguments, "--with-docs=false", "--with-examples=false"]
    return subprocess.run(command, capture_output=True, check=True, timeout=60).stdout


@pytest.fixture
def patch_with_talosctl(talosctl, tmp_path):
    def run(config, patch):
        """Return the patched configuration, or None if talosctl refuses the patch."""
        (tmp_path / "config.yaml").write_bytes(config)
        (tmp_path / "patch.yaml").write_text(patch)
        command = [talosctl, "machineconfig", "patch", "config.yaml", "--patch=@patch.yaml"]
        done = subprocess.run(command, cwd=tmp_path, capture_output=True, check=False, timeout=60)
        return done.stdout if done.returncode == 0 else None

    return run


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


@pytest.mark.parametrize("seed", [0, 1, *(pytest.param(seed, marks=pytest.mark.soak) for seed in range(2, 30))])
def test_generated_patches_are_merged_as_talosctl_merges_them(patch_with_talosctl, generated_config, seed):
    generator = PatchGenerator(seed)
    base = generator.draw_base()
    assert compare(patch_with_talosctl, generated_config, base) == "same"
    configs = [generated_config, *[patch_with_talosctl(generated_config, base)] * 24]
    results = Counter(compare(patch_with_talosctl, config, generator.draw_patch()) for config in configs)
    assert results["same"] >= 8, results
