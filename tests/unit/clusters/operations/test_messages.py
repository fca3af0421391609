"""The messages of an operation: live value, values to set, their location and the pull request URL."""

from dataclasses import replace

import pytest
from msgspec import structs

from gitops_ctl.clusters.operations.messages import ValuesStatus, describe_awaiting, describe_success
from gitops_ctl.clusters.operations.model import Mode
from gitops_ctl.clusters.operations.observed import ClusterObservation, ObservedCilium, ObservedMachine
from tests.support.clusters.operations.plan_harness import BEGIN, make_harness

PLACE = ValuesStatus("https://git.example.net/network, sites/north/cni.yaml /kubeProxyReplacement")
MACHINES = {"cp-1": ObservedMachine("cp-1", reachable=True, prism_port=7445)}


def seen(**changes: object) -> ClusterObservation:
    return ClusterObservation(
        at=BEGIN, cilium=structs.replace(ObservedCilium(present=True, value="false"), **changes), machines=MACHINES
    )  # type: ignore[arg-type]


def test_to_replaced_names_host_port_and_the_restart() -> None:
    assert describe_awaiting(seen(), target=Mode.REPLACED, location=PLACE) == (
        "live kube-proxy-replacement is false; set kubeProxyReplacement: true, with k8sServiceHost: localhost and "
        "k8sServicePort: 7445, and rollOutCiliumPods: true so that the agents restart; "
        "in https://git.example.net/network, sites/north/cni.yaml /kubeProxyReplacement"
    )


def test_a_rejected_proposal_takes_the_place_of_its_link() -> None:
    location = replace(PLACE, url="https://git.example.net/pulls/1", rejection="no rule grants edit")
    text = describe_awaiting(seen(), target=Mode.REPLACED, location=location)
    assert (location.rejection in text, location.url in text) == (True, False)


def test_a_host_that_works_stays_and_a_checksum_needs_no_further_value() -> None:
    text = describe_awaiting(seen(service_host="192.0.2.10", checksum="one"), target=Mode.REPLACED, location=PLACE)
    assert "set kubeProxyReplacement: true; in" in text


def test_to_enabled_leaves_host_and_port_as_they_are() -> None:
    text = describe_awaiting(seen(value="true", checksum="one"), target=Mode.ENABLED, location=PLACE)
    assert "set kubeProxyReplacement: false; in" in text
    assert "k8sServiceHost" not in text


@pytest.mark.parametrize(("value", "text"), [(None, "is unset"), ("", 'is ""'), ("strict", "is strict")])
def test_the_live_value_is_shown_as_it_is(value: str | None, text: str) -> None:
    assert text in describe_awaiting(seen(value=value), target=Mode.ENABLED, location=PLACE)


def test_another_port_of_kube_prism_is_the_one_that_is_asked_for() -> None:
    other = structs.replace(seen(), machines={"cp-1": ObservedMachine("cp-1", reachable=True, prism_port=7446)})
    assert "k8sServicePort: 7446" in describe_awaiting(other, target=Mode.REPLACED, location=PLACE)


def test_a_place_that_was_not_found_says_why_and_a_proposal_is_linked() -> None:
    place = ValuesStatus(
        "the Application's or release's Helm values in Git", "OciSource: nothing to open a pull request against"
    )
    text = describe_awaiting(seen(), target=Mode.REPLACED, location=place)
    assert "OciSource: nothing to open a pull request against" in text
    assert "proposed by https://git.example.net/pulls/7" in describe_awaiting(
        seen(), target=Mode.REPLACED, location=replace(place, url="https://git.example.net/pulls/7")
    )


def test_a_value_that_is_neither_mode_is_called_that_while_it_is_waited_for() -> None:
    assert "the live value is neither mode" in describe_awaiting(
        seen(value="partial"), target=Mode.REPLACED, location=PLACE
    )


def test_the_pause_names_step_reason_and_the_value_to_set() -> None:
    harness = make_harness("replaced")
    harness.live.machines["cp-1"].staged = True
    harness.run()
    message = harness.paused[1]
    assert message.startswith("step replaced/1-preflight failed: StagedConfigPending: cp-1")
    assert message.endswith("to retry this step, set spec.cni.operation.resume: 1 in Git")


def test_the_end_of_a_removal_names_udp_clients_that_may_stick_to_dead_backends() -> None:
    """cilium/cilium#12859: sockets that are already connected keep their backend."""
    text = describe_success(Mode.REPLACED, note="the Service kubernetes answered")
    assert "UDP clients that were connected may have to be restarted" in text
    assert "; the Service kubernetes answered" in text
    assert "UDP" not in describe_success(Mode.ENABLED)


@pytest.mark.parametrize(("phase", "text"), [("Open", "proposed by"), ("Merged", "is merged"), ("Closed", "no longer")])
def test_only_an_open_pull_request_is_called_proposed(phase, text):
    location = ValuesStatus("cni.yaml", url="https://git.example.net/pull/1", proposal_phase=phase)
    message = describe_awaiting(seen(), target=Mode.REPLACED, location=location)
    assert (text in message, "proposed" in message) == (True, phase == "Open")
