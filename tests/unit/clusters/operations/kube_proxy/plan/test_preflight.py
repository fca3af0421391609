"""The preflight reports everything that blocks a migration together."""

from collections.abc import Callable
from typing import Any

import pytest

from tests.support.clusters.operations.plan_harness import PlanHarness, make_harness

Change = Callable[[PlanHarness], Any]


def refused(change: Change, target: str = "replaced") -> tuple[str, str]:
    harness = make_harness(target)
    change(harness)
    harness.run()
    if harness.phase == "Preflight":  # a transient problem gets two minutes
        harness.later(minutes=2)
        harness.run()
    assert harness.step.endswith("/1-preflight")
    assert harness.live.effects == []
    assert harness.mode in (None, "replaced" if target == "enabled" else None)
    assert harness.lock is not None
    return harness.paused


def cp(harness: PlanHarness) -> Any:
    return harness.live.machines["cp-2"]


def overridden(harness: PlanHarness) -> None:
    harness.live.overrides = [{"object": "kube-system/edge", "value": "true", "nodes": ["node-2"]}]


def denied(component: str, versions: str) -> Change:
    def change(harness: PlanHarness) -> None:
        entry = {"component": component, "versions": versions, "reason": "takes nodes off the net"}
        harness.cluster["spec"]["cni"]["deniedVersions"] = [entry]

    return change


def kept_port(harness: PlanHarness) -> None:
    harness.live.service_host, harness.live.service_port = "localhost", "6443"


def without_base(machine: Any) -> None:
    machine.reachable = False
    machine.problem = {
        "reason": "CredentialNotMounted",
        "message": "the key machineconfig.yaml of the Secret node-1-base is not mounted",
    }


CASES: dict[str, tuple[Change, str, str]] = {
    "preset": (lambda b: b.cluster["spec"]["cni"].update(preset="custom"), "PresetNotReadable", "custom"),
    "unreachable": (lambda b: setattr(cp(b), "reachable", False), "MachineUnreachable", "cp-2"),
    "on hold": (lambda b: b.hold("cp-3"), "ControlPlaneOnHold", "cp-3"),
    "staged": (lambda b: setattr(b.live.machines["node-1"], "staged", True), "StagedConfigPending", "node-1"),
    "unrelated": (
        lambda b: cp(b).pending.append({"path": "cluster.apiServer.image", "class": "reboot"}),
        "UnrelatedPendingChange",
        "unrelated pending configuration change at cluster.apiServer.image: converge it first",
    ),
    "KubePrism": (lambda b: setattr(b.live.machines["node-2"], "prism", False), "KubePrismNotHealthy", "node-2"),
    "override": (overridden, "NodeOverridePresent", "node-2"),
    "two forms": (lambda b: setattr(cp(b), "contract", "v1.14"), "ContractMismatch", "v1.13, v1.14"),
    "other port": (
        lambda b: setattr(b.live.machines["node-2"], "prism_port", 7446),
        "KubePrismNotHealthy",
        "port 7446",
    ),
    "kept port": (kept_port, "KubePrismNotHealthy", "cp-1: KubePrism listens on port 7445, not on 6443"),
    "base of a worker": (
        lambda b: without_base(b.live.machines["node-1"]),
        "CredentialNotMounted",
        "node-1: the key machineconfig.yaml of the Secret node-1-base is not mounted",
    ),
    "old Talos": (
        lambda b: [
            setattr(m, "contract", "v1.14") or setattr(m, "version", "v1.13.2") for m in b.live.machines.values()
        ],
        "ContractMismatch",
        "v1.13.2",
    ),  # type: ignore[func-returns-value]
    "Cilium": (denied("cilium", ">=1.18.0 <1.18.5"), "VersionDenied", "takes nodes off the net"),
    "Talos": (denied("talos", "1.14.x"), "VersionDenied", "talos v1.14.0 on cp-1"),
    "Kubernetes": (denied("kubernetes", "^1.36"), "VersionDenied", "kubernetes v1.36.3"),
    "mixed": (lambda b: setattr(b.live, "value", "partial"), "CiliumModeMixed", "partial"),
    "wrong type": (lambda b: setattr(cp(b), "type", "worker"), "WrongMachine", "cp-2"),
    "credential": (
        lambda b: b.live.problems.append(
            {"reason": "CredentialNotMounted", "message": "Secret talos, key talosconfig"}
        ),
        "CredentialNotMounted",
        "Secret talos, key talosconfig",
    ),
    "machine problem": (
        lambda b: setattr(cp(b), "problem", {"reason": "ProxyImageUnknown", "message": "no version"}),
        "ProxyImageUnknown",
        "no version",
    ),
}


@pytest.mark.parametrize("name", CASES)
def test_preflight_pauses_with_its_reason_and_touches_nothing(name: str) -> None:
    change, reason, text = CASES[name]
    result, message = refused(change)
    assert result == reason
    assert text in message
    assert "spec.cni.operation.resume: 1" in message


@pytest.mark.parametrize("cls", ["reboot", "install", "api-server", "unsupported", "unknown"])
def test_every_class_that_cannot_ride_along_stops_with_its_path(cls: str) -> None:
    reason, message = refused(lambda b: cp(b).pending.append({"path": "machine.sysctls", "class": cls}))
    assert reason == "UnrelatedPendingChange"
    assert "machine.sysctls" in message


def test_a_safe_path_rides_along() -> None:
    harness = make_harness("replaced")
    cp(harness).pending.append({"path": "cluster.inlineManifests", "class": "safe"})
    cp(harness).pending.append({"path": "cluster.proxy.disabled", "class": "kube-proxy"})
    harness.run()
    assert harness.phase == "AwaitingCNIChange"


def test_all_refusals_are_shown_together() -> None:
    def change(harness: PlanHarness) -> None:
        cp(harness).staged = True
        harness.live.machines["node-1"].prism = False
        overridden(harness)

    _, message = refused(change)
    assert all(word in message for word in ("StagedConfigPending", "KubePrismNotHealthy", "NodeOverridePresent"))


def test_a_version_that_is_not_known_cannot_pass_the_deny_list() -> None:
    def change(harness: PlanHarness) -> None:
        denied("cilium", "1.19.x")(harness)
        harness.live.cilium_version = ""

    assert refused(change)[0] == "VersionDenied"


def test_kube_prism_is_not_asked_for_where_cilium_uses_another_address() -> None:
    harness = make_harness("replaced")
    harness.live.service_host = "192.0.2.10"
    harness.live.machines["node-1"].prism = False
    harness.run()
    assert harness.phase == "AwaitingCNIChange"


def test_kube_prism_is_not_asked_for_when_kube_proxy_comes_back() -> None:
    harness = make_harness("enabled")
    harness.live.machines["node-1"].prism = False
    harness.run()
    assert harness.phase == "AwaitingCNIChange"


def test_a_worker_that_does_not_answer_does_not_stop_the_preflight() -> None:
    harness = make_harness("replaced")
    harness.live.service_host = "192.0.2.10"
    harness.live.machines["node-1"].reachable = False
    harness.run()
    assert harness.phase == "AwaitingCNIChange"


def test_where_cilium_will_ask_kube_prism_every_machine_must_say_that_it_answers() -> None:
    reason, message = refused(lambda b: setattr(b.live.machines["node-1"], "reachable", False))
    assert reason == "MachineUnreachable"
    assert "node-1" in message


def test_the_port_that_cilium_uses_already_is_the_one_that_is_asked_for() -> None:
    harness = make_harness("replaced")
    harness.live.service_host, harness.live.service_port = "localhost", "7446"
    for machine in harness.live.machines.values():
        machine.prism_port = 7446
    harness.run()
    assert harness.phase == "AwaitingCNIChange"


def test_a_form_that_the_cluster_names_replaces_the_one_that_the_machines_have() -> None:
    harness = make_harness("replaced")
    harness.cluster["spec"]["contract"] = "v1.14"
    harness.live.machines["cp-1"].contract = "v1.14"
    harness.run()
    assert harness.phase == "AwaitingCNIChange"


def test_one_document_among_older_machines_without_either_form_stops_before_anything_is_touched() -> None:
    def mixed(harness: PlanHarness) -> None:
        for name, machine in harness.live.machines.items():
            first = name == "cp-1"
            machine.contract, machine.version = ("v1.14", "v1.14.0") if first else ("", "v1.13.2")

    reason, message = refused(mixed)
    assert reason == "ContractMismatch"
    assert "cp-2 runs Talos v1.13.2, which does not support KubeProxyConfig documents" in message
    assert "cp-1 runs" not in message


def test_machines_of_one_release_without_either_form_beside_one_document_may_be_migrated() -> None:
    harness = make_harness("replaced")
    for name, machine in harness.live.machines.items():
        machine.contract = "v1.14" if name == "cp-1" else ""
    harness.run()
    assert harness.phase == "AwaitingCNIChange"


@pytest.mark.parametrize(("target", "value"), [("enabled", "false"), ("replaced", "true")])
def test_there_is_something_to_do_while_the_side_of_the_target_does_not_serve(target: str, value: str) -> None:
    harness = make_harness(target)
    live, enabled = harness.live, target == "enabled"
    live.change_cni(value)
    live.proxy, live.proxy_pods = enabled, 5 if enabled else 0
    live.proxy_ready, live.agents_ready = not enabled, enabled
    for machine in live.machines.values():
        machine.proxy = "enabled" if enabled else "disabled"
    harness.run()
    assert harness.phase == "VerifyingNewSide"
    live.proxy_ready = live.agents_ready = True
    harness.run()
    assert (harness.phase, live.effects) == ("Succeeded", [])


def test_nothing_to_do_ends_at_once_and_says_so() -> None:
    harness = make_harness("replaced")
    harness.live.value, harness.live.agents_run = "true", "replaced"
    harness.live.proxy, harness.live.proxy_pods = False, 0
    for machine in harness.live.machines.values():
        machine.proxy = "disabled"
    harness.run()
    assert harness.phase == "Succeeded"
    assert harness.condition("Succeeded")["reason"] == "NothingToDo"
    assert harness.live.effects == []
    assert harness.mode == "replaced"
    assert harness.lock is None


def test_the_live_value_decides_whether_there_is_something_to_do_and_neither_status_nor_spec() -> None:
    harness = make_harness("replaced")
    harness.live.proxy, harness.live.proxy_pods = False, 0
    for machine in harness.live.machines.values():
        machine.proxy = "disabled"
    harness.rest()
    harness.cluster["status"]["cni"]["kubeProxy"] = "replaced"
    harness.run()
    assert harness.phase == "AwaitingCNIChange"
    assert "live kube-proxy-replacement is false" in harness.condition("AwaitingCNIChange")["message"]


def test_machines_that_differ_are_something_to_do_although_the_mode_is_set() -> None:
    harness = make_harness("replaced")
    harness.live.value, harness.live.agents_run = "true", "replaced"
    harness.live.change_cni("true")
    for name in ("cp-1", "cp-2"):
        harness.live.machines[name].proxy = "disabled"
    harness.run()
    assert harness.phase == "Succeeded"
    assert len([effect for effect in harness.live.effects if "5-switch" in effect]) == 3


def test_a_refusal_that_was_cleared_is_passed_after_a_resume() -> None:
    harness = make_harness("replaced")
    cp(harness).staged = True
    harness.run()
    assert harness.paused[0] == "StagedConfigPending"
    cp(harness).staged = False
    harness.run()
    assert harness.phase == "Paused"
    harness.steer(resume=1)
    harness.run()
    assert harness.phase == "AwaitingCNIChange"
    assert harness.status["operation"]["resume"] == 1


def test_a_machine_that_answers_again_within_two_minutes_stops_nothing() -> None:
    harness = make_harness("replaced")
    cp(harness).reachable = False
    harness.run()
    assert harness.phase == "Preflight"
    assert "cp-2" in harness.condition("Succeeded")["message"]
    cp(harness).reachable = True
    harness.run()
    assert harness.phase == "AwaitingCNIChange"


def test_a_refusal_that_cannot_pass_pauses_immediately_whatever_else_is_away() -> None:
    harness = make_harness("replaced")
    cp(harness).reachable = False
    harness.live.machines["node-1"].staged = True
    harness.run()
    assert harness.phase == "Paused"


def test_a_denied_version_that_arrives_during_the_wait_keeps_kube_proxy() -> None:
    harness = make_harness("replaced")
    denied("cilium", "1.19.x")(harness)
    harness.run()
    assert harness.phase == "AwaitingCNIChange"

    harness.live.cilium_version = "1.19.1"
    harness.live.change_cni("true")
    harness.run()
    harness.later(minutes=2)
    harness.run()
    assert (harness.paused[0], harness.live.effects) == ("VersionDenied", [])


def test_a_denied_version_does_not_block_the_way_back() -> None:
    harness = make_harness("enabled")
    denied("cilium", "1.x")(harness)
    harness.run()
    assert (harness.step, harness.live.proxy) == ("enabled/5-await-cni", True)
