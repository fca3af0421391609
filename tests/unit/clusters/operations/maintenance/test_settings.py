"""What a second version of a patch does to one machine, and what the preview and the record say of it."""

import json
import re

import pytest
import yaml

from gitops_ctl.clusters.operations.maintenance.added import encode_added, parse_added
from tests.support.clusters.operations.patched_machine import PatchedMachine

ACCESS = "machine: {features: {kubernetesTalosAPIAccess: {enabled: true, allowedKubernetesNamespaces: [%s]}}}"
DNS = "machine: {network: {nameservers: [%s]}}"
ROUTES = "machine: {network: {interfaces: [{interface: eth0, routes: [%s]}]}}"
EXTENSION = "{apiVersion: v1alpha1, kind: ExtensionServiceConfig, name: vpn, environment: [%s]}"
LOGS = "machine: {logging: {destinations: [%s]}}"


def test_a_namespace_that_leaves_a_list_loses_its_access():
    machine = PatchedMachine()
    machine.roll_out(ACCESS % "backup, ci")
    (line,) = machine.roll_out(ACCESS % "backup")
    assert line.endswith(".allowedKubernetesNamespaces[ci] is removed from w-1.")
    assert machine.read("features")["kubernetesTalosAPIAccess"]["allowedKubernetesNamespaces"] == ["backup"]


@pytest.mark.parametrize(
    ("patch", "kept", "dropped"),
    [
        (ROUTES, "{network: 0.0.0.0/0, gateway: 192.0.2.1}", "{network: 0.0.0.0/0, gateway: 192.0.2.2}"),
        (EXTENSION, "PEER=192.0.2.1", "PEER=192.0.2.2"),
        (LOGS, "{endpoint: 'tcp://192.0.2.1:514'}", "{endpoint: 'tcp://192.0.2.2:514'}"),
    ],
)
def test_the_preview_shows_the_removal_of_an_item_that_resembles_another(patch, kept, dropped):
    machine = PatchedMachine()
    machine.roll_out(patch % f"{kept}, {dropped}")
    (line,) = machine.roll_out(patch % kept)
    assert line.endswith("is removed from w-1.")
    assert (b"192.0.2.1" in machine.config, b"192.0.2.2" in machine.config) == (True, False)


@pytest.mark.parametrize("is_recorded", [True, False])
@pytest.mark.parametrize(
    "patch",
    [
        EXTENSION % "AUTH_KEY=hunter2",
        EXTENSION % "hunter2==",
        LOGS % "{endpoint: 'tcp://user:hunter2@192.0.2.9:514', format: json_lines}",
        "machine: {kubelet: {extraArgs: {token: hunter2}}}",
    ],
)
def test_neither_the_record_nor_the_preview_has_a_value_that_may_be_secret(patch, is_recorded):
    machine = PatchedMachine()
    machine.roll_out(patch, is_recorded=is_recorded)
    record = machine.added
    lines = machine.roll_out()
    assert lines
    assert "hunter2" not in json.dumps([record, lines])


@pytest.mark.parametrize(
    "patch", [ROUTES % "{network: 0.0.0.0/0, gateway: 192.0.2.2}", LOGS % "{endpoint: 'tcp://192.0.2.2:514'}"]
)
def test_the_deletion_that_the_preview_gives_works_and_ends_the_notice(patch):
    machine = PatchedMachine()
    machine.roll_out(patch, is_recorded=False)
    deletion, selection = re.findall("`(.*?)`", "".join(machine.roll_out()))
    assert yaml.safe_load(selection) == {"machines": ["w-1"]}
    machine.roll_out(patch)
    assert machine.roll_out(deletion) == []
    assert b"192.0.2.2" not in machine.config


def test_a_list_keeps_its_order_until_its_own_patch_changes():
    machine = PatchedMachine()
    machine.roll_out(DNS % "192.0.2.53, 192.0.2.54")
    machine.roll_out(DNS % "198.51.100.1", is_recorded=False)
    before = machine.config
    machine.roll_out(DNS % "192.0.2.53, 192.0.2.54")
    assert machine.config == before

    machine.roll_out(DNS % "192.0.2.54, 192.0.2.53")
    assert machine.read("network")["nameservers"] == ["198.51.100.1", "192.0.2.54", "192.0.2.53"]


def test_the_record_has_a_shared_setting_once_although_each_machine_has_its_own_too():
    added = {f"w-{number}": {"shared": "machine.sysctls.a", f"own-{number}": "hostname"} for number in range(200)}
    encoded = encode_added(added, {})
    assert sum(len(group["settings"]) for group in encoded) == 201
    assert parse_added({"status": {"added": encoded}}) == added


ROUTE = ROUTES % "{network: 0.0.0.0/0, gateway: 192.0.2.1, metric: %s}"


@pytest.mark.parametrize(
    ("patch", "own", "first", "second"),
    [
        ("machine: {sysctls: {vm.swappiness: %s}}", '"60"', '"10"', '"20"'),
        ("machine: {sysctls: {kernel.keys.maxkeys: %s}}", "200", "300", "400"),
        ("machine: {network: {hostname: %s}}", "keycloak-1", "a", "b"),
        ("machine: {network: {interfaces: [{interface: eth0, mtu: %s}]}}", "1500", "9000", "9100"),
        ("machine: {nodeLabels: {zone: %s}}", '""', "a", "b"),
        ("machine: {install: {image: %s}}", f"factory.example.net/installer/{'3f' * 32}:v1.14.0", "a:v1", "b:v1"),
        ("machine: {kubelet: {extraArgs: {node-labels: %s}}}", "[a=b, c=d]", "e=f", "[g=h]"),
        ("{apiVersion: v1alpha1, kind: HostnameConfig, hostname: %s}", "own", "a", "b"),
        (ROUTE, "100", "200", "300"),
    ],
)
def test_a_revert_restores_the_machines_own_value_after_any_number_of_edits(patch, own, first, second):
    machine = PatchedMachine()
    machine.roll_out(patch % own, is_recorded=False)
    before = list(yaml.safe_load_all(machine.config))
    for value in (first, first, second):
        assert machine.roll_out(patch % value) == []
    assert list(yaml.safe_load_all(machine.config)) != before

    (line,) = machine.roll_out()
    assert "gets its earlier value back on w-1" in line
    assert (list(yaml.safe_load_all(machine.config)), machine.overwritten) == (before, {})


def test_a_value_that_someone_has_changed_since_the_patch_is_not_restored():
    machine = PatchedMachine()
    machine.roll_out("machine: {sysctls: {a: own}}", is_recorded=False)
    machine.roll_out("machine: {sysctls: {a: patched}}")
    machine.config = machine.config.replace(b"a: patched", b"a: theirs")
    machine.roll_out()
    assert machine.read("sysctls")["a"] == "theirs"


@pytest.mark.parametrize(
    ("patch", "own"),
    [
        ("machine: {files: [{path: /var/a, op: create, content: %s}]}", "hunter2"),
        ("machine: {env: {PORT: %s}}", "4711"),
        ("cluster: {apiServer: {env: {A: %s}}}", "hunter2"),
        ("machine: {token: %s}", "hunter2"),
        ("machine: {registries: {config: {example.net: {auth: {username: %s}}}}}", "hunter2"),
        ("machine: {network: {interfaces: [{interface: wg0, wireguard: {privateKey: %s}}]}}", "hunter2"),
        ("machine: {kubelet: {extraArgs: {oidc-client-secret: %s}}}", "hunter2"),
        ("machine: {kubelet: {extraArgs: {token: %s}}}", "4711"),
        ("machine: {kubelet: {extraArgs: {proxy: %s}}}", "https://hunter2@example.net"),
        ("machine: {nodeAnnotations: {note: %s}}", "Zm9vYmFyMTIzNDU2Nzg5MGFiY2RlZg"),
        ("{apiVersion: v1alpha1, kind: KubeInlineManifestConfig, name: a, manifest: %s}", "hunter2"),
        ("{apiVersion: v1alpha1, kind: EnvironmentConfig, variables: {A: %s}}", "hunter2"),
        ("{apiVersion: v1alpha1, kind: FutureConfig, value: %s}", "hunter2"),
    ],
)
def test_an_earlier_value_that_may_be_secret_is_not_recorded_and_its_place_is_named(patch, own):
    machine = PatchedMachine()
    machine.roll_out(patch % own, is_recorded=False)
    for value in ("first", "second"):
        machine.roll_out(patch % value)
        assert [entry.earlier for entry in machine.overwritten.values()] == [None]

    (line,) = machine.roll_out()
    assert "was not recorded" in line
    assert (own in line, b"second" in machine.config) == (False, True)


@pytest.mark.parametrize(
    ("own", "deletion"),
    [
        ("machine: {env: {A: hunter2}}", "machine: {env: {A: {$patch: delete}}}"),
        (
            "machine: {files: [{path: /var/a, op: create, content: hunter2}]}",
            "machine: {files: [{path: /var/a, $patch: delete}]}",
        ),
        (
            "{apiVersion: v1alpha1, kind: KubeInlineManifestConfig, name: a, manifest: hunter2}",
            "{apiVersion: v1alpha1, kind: KubeInlineManifestConfig, name: a, $patch: delete}",
        ),
    ],
)
def test_a_deleted_value_is_recorded_by_its_name_and_is_missed_only_after_the_revert(own, deletion):
    machine = PatchedMachine()
    machine.roll_out(own, is_recorded=False)
    machine.roll_out(deletion)
    (entry,) = machine.overwritten.values()
    assert (entry.is_deleted, "hunter2" in str(entry)) == (True, False)

    assert machine.roll_out(deletion) == []
    assert [line.split()[0] for line in machine.roll_out()] == [entry.name]
    assert machine.roll_out(own) == []
