"""After each green commit, a machine has its first configuration with Git's patches, apart from what the preview kept.

The real reconciler and worker run seeded histories of edits, reverts and joining machines. talosctl merges the reference.
"""

import json
import random
import re
import subprocess
from collections import Counter
from functools import cache

import pytest
import yaml

from gitops_ctl.clusters.operations.worker import cluster
from tests.support.clusters.operations.simulation.maintenance import ALL, scenario_of
from tests.support.clusters.operations.simulation.patch_history import PatchHistory
from tests.support.clusters.operations.simulation.real_worker import scripted_target
from tests.support.clusters.operations.simulation.scenarios import end_of
from tests.support.clusters.operations.target_cluster_fakes import IMAGE
from tests.support.clusters.talos.configs import machine_config
from tests.support.clusters.talos.read_once import read_once
from tools.peers.talosctl import find_talosctl

__all__ = ["read_once"]
pytestmark = [pytest.mark.slow, pytest.mark.timeout(600)]

COMMITS = 12
FIRST_SETTINGS = b"""\
    network: {nameservers: [192.0.2.1]}
    sysctls: {vm.swappiness: "60", fs.file-max: "1000"}
    install:
"""
DOCUMENT = "apiVersion: v1alpha1, kind"
TOPICS = {
    "dns": [f"machine: {{network: {{nameservers: [{item}]}}}}" for item in ("192.0.2.53", "192.0.2.54, 192.0.2.55")],
    "access": [
        "machine: {features: {kubernetesTalosAPIAccess: {enabled: true, allowedRoles: ['os:admin'], "
        f"allowedKubernetesNamespaces: [{names}]}}}}}}"
        for names in ("backup, ci", "backup", "ci, tools")
    ],
    "kernel": [
        "machine: {sysctls: {vm.swappiness: '10', net.core.somaxconn: '4096'}}",
        "machine: {sysctls: {net.core.somaxconn: '8192'}}",
        "machine: {sysctls: {fs.file-max: {$patch: delete}, vm.nr_hugepages: '64'}}",
    ],
    "labels": ["machine: {nodeLabels: {rack: a, row: '1'}}", "machine: {nodeLabels: {rack: b}}"],
    "links": [
        "machine: {network: {interfaces: [{interface: eth0, mtu: 9000, vlans: [{vlanId: 7, mtu: 1400}]}]}}",
        "machine: {network: {interfaces: [{interface: eth0, vlans: [{vlanId: 8}]}, {interface: eth1, dhcp: true}]}}",
    ],
    "logs": [
        f"{{{DOCUMENT}: KmsgLogConfig, name: {name}, url: 'tcp://192.0.2.9:{port}'}}"
        for name, port in (("old", 514), ("old", 601), ("new", 514))
    ],
}
"""The versions of each patch. `kernel` overwrites and deletes settings of the first configuration."""
SELECTIONS = [{}, {}, {"roles": ["worker"]}, {"roles": ["controlplane"]}, {"machines": ["cp-2"]}]


@pytest.fixture(autouse=True)
def _scripted_target(monkeypatch):
    monkeypatch.setattr(cluster, "TargetCluster", scripted_target)


@pytest.fixture(scope="module")
def merge(tmp_path_factory):
    """Returns the settings of a configuration to which talosctl has applied patches."""
    talosctl = find_talosctl()
    directory = tmp_path_factory.mktemp("talosctl")

    @cache
    def run(config, *patches):
        (directory / "config.yaml").write_bytes(config)
        command = [talosctl, "machineconfig", "patch", "config.yaml"]
        for number, patch in enumerate((*patches, "machine: {}")):
            (directory / f"{number}.yaml").write_text(patch)
            command.append(f"--patch=@{number}.yaml")
        done = subprocess.run(command, cwd=directory, capture_output=True, check=False, timeout=60)
        assert done.returncode == 0, done.stderr
        documents = yaml.safe_load_all(done.stdout)
        return {path: value for tree in documents for path, value in flatten(tree, tree.get("kind", ""))}

    return run


def flatten(tree, path):
    """Yield each value by its path. A list is one value, so the order of its items counts."""
    if not isinstance(tree, dict) or not tree:
        yield path, json.dumps(tree, sort_keys=True)
        return
    for key, value in tree.items():
        yield from flatten(value, f"{path}{tree.get('name', '')}.{key}".lstrip("."))


def build_first_config(role):
    config = machine_config(role, form="legacy", enabled=False, image=IMAGE, others=False)
    return config.replace(b"    install:\n", FIRST_SETTINGS)


def draw_commit(draw, past, machines):
    """Return the kind of the next commit, its patches by name, and its machines."""
    patches = dict(past[-1])
    kind = draw.choice(["edit"] * 5 + ["drop", "revert", "revert", "machine", "machine", "hold"])
    if kind == "machine":
        others = {name: held for name, held in machines.items() if name != "node-1"}
        return ("leave", patches, others) if "node-1" in machines else ("join", patches, {**others, "node-1": False})
    if kind == "hold" and "node-1" in machines:
        return kind, patches, {**machines, "node-1": not machines["node-1"]}
    if kind == "revert" and len(past) > 1:
        return kind, draw.choice(past[:-1]), machines
    if kind == "drop" and patches:
        del patches[draw.choice(sorted(patches))]
        return kind, patches, machines

    for name in draw.sample(sorted(TOPICS), 2):
        patches[name] = {"name": name, "patch": draw.choice(TOPICS[name]), **draw.choice(SELECTIONS)}
    return "edit", patches, machines


def run_history(seed, merge):
    """Play one history, compare every machine after each commit, and return what has occurred."""
    seen = Counter()

    async def play(harness):
        draw = random.Random(seed)
        history = PatchHistory(harness)
        fleet = harness.live.machines
        for machine in fleet.values():
            machine.active = machine.persistent = build_first_config(machine.role)
        staying = {name: set() for name in ALL}
        past = [{}]

        for _ in range(COMMITS):
            kind, patches, machines = draw_commit(draw, past, history.machines)
            if kind == "join":  # a newly installed machine
                fleet["node-1"].active = fleet["node-1"].persistent = build_first_config("worker")
                staying["node-1"].clear()
            untouched = {name: fleet[name].active for name in ALL if machines.get(name, True)}
            past.append(patches)
            lines = history.commit(list(patches.values()), machines)
            for setting, names in re.findall(
                r"^(\S+) stays (?:as the patch left it )?on (.*?)[:.] ", "\n".join(lines), re.MULTILINE
            ):
                for name in re.findall(r"\w+-\d", names):
                    staying[name].add(setting)
            seen.update([kind, *("removed" for line in lines if "is removed from" in line)])
            seen.update("restored" for line in lines if line.startswith("~ "))
            is_ready = await history.until_green(or_reason="SettingNotRestored")

            assert is_ready or any(staying.values())
            assert {name: fleet[name].active for name in untouched} == untouched
            for machine in (fleet[name] for name in ALL if name not in untouched):
                selected = (
                    patch["patch"]
                    for patch in patches.values()
                    if machine.role in patch.get("roles", [machine.role]) and machine.name in patch.get("machines", ALL)
                )
                wanted = merge(build_first_config(machine.role), *selected)
                differing = {path for path, _ in wanted.items() ^ merge(machine.active).items()}
                assert differing <= staying[machine.name], (machine.name, kind, past[-2:], lines)
                assert not (differing and is_ready), (machine.name, differing)
                assert machine.persistent == machine.active
                seen["stays" if differing else "equal"] += 1

    end_of(scenario_of(play))
    return seen


def test_seeded_histories_end_as_talosctl_merges_the_present_patches(merge):
    seen = sum((run_history(seed, merge) for seed in range(4)), Counter())
    assert seen.keys() >= {"edit", "drop", "revert", "join", "hold", "removed", "restored", "equal"}, seen


@pytest.mark.soak
@pytest.mark.sampled(4)
@pytest.mark.parametrize("seed", range(4, 40))
def test_more_seeded_histories(merge, seed):
    assert run_history(seed, merge)["equal"]
