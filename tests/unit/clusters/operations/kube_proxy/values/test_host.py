"""A working API server address is kept, wherever it comes from."""

import pytest

from gitops_ctl.clusters.operations.kube_proxy.values.locate import DesiredValues
from tests.support.clusters.operations.values import files, planned, refused

OVER_A_SECRET = files(
    """
    === release.yaml
    kind: HelmRelease
    metadata: {name: cilium}
    spec:
      chart: {spec: {chart: cilium, version: 1.18.3}}
      valuesFrom: [{kind: Secret, name: hidden}]
      values:
        kubeProxyReplacement: false
    """
)


def keys(desired: DesiredValues) -> list[str]:
    return [edit.pointer.rpartition("/")[2] for _, edit in planned(OVER_A_SECRET, desired).edits]


@pytest.mark.parametrize("host", ["192.0.2.10", "localhost"])
def test_a_live_host_that_git_does_not_show_is_kept_with_its_port(host: str) -> None:
    desired = DesiredValues("replaced", live_host=host)
    assert keys(desired) == ["kubeProxyReplacement", "rollOutCiliumPods", "socketLB"]
    assert any(
        f"the live k8sServiceHost {host} is kept" in warning for warning in planned(OVER_A_SECRET, desired).warnings
    )


def test_a_copy_that_gets_no_host_is_named() -> None:
    repository = {**OVER_A_SECRET, "boot.yaml": b"kubeProxyReplacement: false\n"}
    plan = planned(repository, DesiredValues("replaced", live_host="192.0.2.10"), also_sets=("boot.yaml",))
    assert any("boot.yaml does not show it" in warning for warning in plan.warnings)


@pytest.mark.parametrize(("live", "is_said"), [(None, True), ("", False)], ids=["offline", "the agents have none"])
def test_a_host_over_a_place_that_cannot_be_read_is_said_without_an_observation(
    live: str | None, is_said: bool
) -> None:
    desired = DesiredValues("replaced", live_host=live)
    assert "k8sServiceHost" in keys(desired)
    note = "Secret hidden cannot be read from Git; if it sets k8sServiceHost, omit"
    assert any(note in warning for warning in planned(OVER_A_SECRET, desired).warnings) is is_said


@pytest.mark.parametrize(
    ("host", "live"), [(b"    k8sServiceHost: 192.0.2.10\n", None), (b"", "192.0.2.10")], ids=["in Git", "live"]
)
def test_a_person_is_not_told_to_set_a_host_that_is_kept(host: bytes, live: str | None) -> None:
    text = OVER_A_SECRET["release.yaml"].replace(b"  values:\n", b"  values:\n" + host)
    desired = DesiredValues("replaced", live_host=live)
    reported = [
        planned({"release.yaml": text}, desired).manual_steps,
        refused({"release.yaml": text.replace(b"1.18.3", b"1.13.0")}, desired).manual_steps,
        refused({"release.yaml": text.replace(b"false", b"&off false")}, desired).manual_steps,
    ]
    assert all("kubeProxyReplacement" in item and "k8sService" not in item for item in reported)


@pytest.mark.parametrize(("reference", "is_kept"), [("{name: api, key: host}", True), ("{name: api, key: ~}", False)])
def test_no_host_is_added_beside_a_complete_reference_to_a_config_map(reference: str, is_kept: bool) -> None:
    plan = planned({"values.yaml": f"kubeProxyReplacement: false\nk8sServiceHostRef: {reference}\n".encode()})
    added = {edit.pointer for _, edit in plan.edits} & {"/k8sServiceHost", "/k8sServicePort"}
    assert len(added) == (0 if is_kept else 2)
    assert any("no k8sServicePort" in warning for warning in plan.warnings) is is_kept
