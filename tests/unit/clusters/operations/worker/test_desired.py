"""Choosing the configuration form that an operation writes."""

from dataclasses import replace

import pytest

from gitops_ctl.clusters.operations.worker.desired import DesiredMode, build_machine_observation, resolve_contract
from gitops_ctl.clusters.operations.worker.observe.machine import MachineConfigs, MachineSnapshot, MachineSpec
from gitops_ctl.clusters.talos.errors import ConfigRefused
from gitops_ctl.clusters.talos.machine_config import config_hash, parse_kube_proxy_settings
from gitops_ctl.clusters.talos.model import Contract, MachineIdentity
from tests.support.clusters.talos.configs import machine_config

ANY = DesiredMode("replaced", None, "registry.k8s.io/kube-proxy:v1.36.3")


def look(name: str, *, version: str, form: str = "none") -> MachineSnapshot:
    text = machine_config(form=form)
    digest = config_hash(text)
    return MachineSnapshot(
        MachineSpec(name, "192.0.2.1", name, "controlplane"),
        0.0,
        reachable=True,
        identity=MachineIdentity(version, name, "controlplane"),
        configuration=MachineConfigs(text, text, False, digest, digest, parse_kube_proxy_settings(text)),
    )


@pytest.mark.parametrize(
    ("versions", "contract"),
    [
        (("v1.14.0", "v1.9.5"), "v1.13"),
        (("v1.9.5", "v1.14.0"), "v1.13"),
        (("v1.14.0", "v1.15.2"), "v1.14"),
        (("v1.100.0", "v1.14.0"), "v1.14"),
    ],
)
def test_where_no_machine_uses_a_form_the_oldest_version_decides(versions: tuple[str, ...], contract: Contract) -> None:
    looks = [look(f"cp-{number}", version=version) for number, version in enumerate(versions)]
    assert resolve_contract(ANY, looks) == contract


def test_a_version_that_cannot_be_read_decides_nothing() -> None:
    with pytest.raises(ConfigRefused, match="Talos version is unknown"):
        resolve_contract(ANY, [look("cp-1", version="v1.14.0"), look("cp-2", version="unknown")])


def test_a_form_that_is_in_use_or_named_needs_no_version() -> None:
    assert resolve_contract(ANY, [look("cp-1", version="", form="legacy")]) == "v1.13"
    assert resolve_contract(DesiredMode("replaced", "v1.14", ""), []) == "v1.14"


@pytest.mark.parametrize("renders", [True, False, None])
def test_the_status_of_a_machine_says_what_talos_renders(renders: bool | None) -> None:
    seen = build_machine_observation(
        replace(look("cp-1", version="v1.14.0"), proxy_enabled=renders), at="2026-03-01T08:00:00Z"
    )
    assert seen is not None
    assert seen.to_dict().get("rendersKubeProxy") is renders
