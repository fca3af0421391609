"""A patch is merged by the rules of the machine's release of Talos, and its record survives an upgrade of Talos."""

import pytest
import yaml

from gitops_ctl.clusters.operations.maintenance.config_tree import PatchRefused
from gitops_ctl.clusters.operations.maintenance.overwritten import is_recordable
from gitops_ctl.clusters.operations.maintenance.patches import parse_patch
from tests.support.clusters.operations.patched_machine import PatchedMachine

DOMAINS = "{apiVersion: v1alpha1, kind: ResolverConfig, searchDomains: {domains: [%s]}}"
ARGUMENTS = "{apiVersion: v1alpha1, kind: ContainerConfig, name: a, args: [%s]}"
ENTRYPOINT = "{apiVersion: v1alpha1, kind: ContainerConfig, name: a, entrypoint: [%s]}"
PROFILE = "{apiVersion: v1alpha1, kind: SeccompProfileConfig, name: a, profile: {architectures: [%s]}}"
MOUNTS = "{apiVersion: v1alpha1, kind: ContainerConfig, name: a, environment: [%s]}"
DISKS = "{apiVersion: v1alpha1, kind: VirtualMachineConfig, name: a, disks: [%s]}"


def build_machine(talos, document):
    machine = PatchedMachine(talos)
    machine.config += f"---\n{document}\n".encode()
    return machine


def read_last_document(machine):
    return list(yaml.safe_load_all(machine.config))[-1]


@pytest.mark.parametrize(
    ("document", "talos", "result"),
    [
        (DOMAINS, "v1.13.14", "own, new"),
        (DOMAINS, "v1.14.0", "own, new"),
        (DOMAINS, "v1.14.1", "new"),
        (ARGUMENTS, "v1.14.9", "own, new"),
        (ARGUMENTS, "v1.15.0", "new"),
        (ENTRYPOINT, "v1.15.0-rc.0", "new"),
        (PROFILE, "v1.15.0", "new"),
        (MOUNTS, "v1.15.0", "own, new"),
    ],
)
def test_a_list_is_replaced_or_appended_to_as_the_release_does(document, talos, result):
    machine = build_machine(talos, document % "own")

    machine.roll_out(document % "new")

    assert read_last_document(machine) == yaml.safe_load(document % result)
    patched = machine.config
    assert (machine.roll_out(document % "new"), machine.config) == ([], patched)


def test_the_disks_of_a_virtual_machine_are_merged_by_name():
    machine = build_machine("v1.15.0", DISKS % "{name: root, pool: a, size: 1GiB}")

    machine.roll_out(DISKS % "{name: root, size: 2GiB}")

    assert read_last_document(machine)["disks"] == [{"name": "root", "pool": "a", "size": "2GiB"}]


@pytest.mark.parametrize("first", ["v1.14.0", "v1.15.0"])
@pytest.mark.parametrize("then", ["v1.14.0", "v1.15.0"])
@pytest.mark.parametrize("edits", [(), ("new",), ("other",)], ids=["at once", "after a rerun", "after an edit"])
def test_a_revert_restores_the_own_list_whatever_release_wrote_the_record(first, then, edits):
    machine = build_machine(first, DOMAINS % "own")
    machine.roll_out(DOMAINS % "new")
    machine.talos = then
    for item in edits:
        machine.roll_out(DOMAINS % item)

    (line,) = machine.roll_out()

    assert line.count("ResolverConfig.searchDomains.domains") == 1
    assert read_last_document(machine) == yaml.safe_load(DOMAINS % "own")
    assert (machine.added, machine.overwritten) == ({}, {})


def test_a_document_that_a_patch_added_before_an_upgrade_of_talos_is_removed():
    machine = PatchedMachine("v1.14.9")
    original = machine.config
    machine.roll_out(ARGUMENTS % "a, b", DOMAINS % "new")
    machine.talos = "v1.15.0"

    machine.roll_out()

    assert machine.config == original


def test_a_machine_without_a_readable_version_is_not_patched():
    with pytest.raises(PatchRefused):
        PatchedMachine("").roll_out(DOMAINS % "new")


def test_only_a_list_is_refused_in_a_kind_that_is_not_known():
    document = "{apiVersion: v1alpha1, kind: FutureConfig, %s}"

    assert parse_patch(document % "a: {b: c}")
    assert parse_patch(document % "a: [{name: b, $patch: delete}]")
    for fields in ("a: {b: [c]}", "a: {b: []}"):
        with pytest.raises(PatchRefused, match=r"FutureConfig\.a\.b "):
            parse_patch(document % fields)


@pytest.mark.parametrize(
    "path",
    [
        "EtcdCAConfig.issuingCA.key",
        "InlineDataVolumeConfig.files.a.contents",
        "KubeAuthenticationWebhookConfig.kubeconfig",
        "KubeAuthorizerConfig.kubeconfig",
        "VirtualMachineConfig.guest.cloudInit.userData",
    ],
)
def test_files_and_logins_of_talos_1_15_are_not_recorded(path):
    assert not is_recordable(path, "text")
