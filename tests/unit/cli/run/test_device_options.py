"""Managed topology is off by default, and its flags become the options of its controller."""

from typing import Any

import click
import pytest
from click.testing import CliRunner

from gitops_ctl.cli.rollout.options import rollout_options
from gitops_ctl.cli.run.device_options import device_options
from gitops_ctl.devices.nodes.options import ManagedTopologyOptions, WorkerAccess
from gitops_ctl.devices.upgrades.intervals import RolloutIntervals


def given(*arguments: str) -> tuple[Any, str]:
    """Return the options that a command receives, and its output."""
    matches: list[Any] = []

    @click.command()
    @click.option("--namespace", default="gitops-ctl-system")
    @device_options
    @rollout_options
    def command(*, namespace: str, devices: ManagedTopologyOptions | None, rollouts: RolloutIntervals) -> None:
        assert devices is None or devices.preflight_s == rollouts.preflight_s
        matches.append((namespace, devices))

    result = CliRunner().invoke(command, list(arguments))
    assert (result.exit_code == 0) is bool(matches)
    return (matches[0][1] if matches else None), result.output


def test_without_the_switch_there_is_no_managed_topology() -> None:
    assert given()[0] is None
    assert given("--worker-image", "gitops-ctl:1")[0] is None


def test_the_defaults_are_those_of_the_controller() -> None:
    assert given("--managed-topology")[0] == ManagedTopologyOptions()


def test_every_flag_becomes_an_option() -> None:
    result, _ = given(
        "--managed-topology",
        "--namespace=fleet",
        "--fleet-policy=campus-policy",
        "--app-hosting-access=readOnly",
        "--network-access=disabled",
        "--network-workers=campus=3",
        "--worker-image=gitops-ctl:1",
        "--image-source-allow=127.0.0.0/8",
        "--image-source-allow=::1",
        "--image-source-ca=image-ca",
        "--topology-resync=0.5",
        "--unsaved-configuration=warn",
        "--worker-poll=2",
        "--preflight-interval=600",
    )
    assert result == ManagedTopologyOptions(
        namespace="fleet",
        policy="campus-policy",
        app_hosting=WorkerAccess.READ_ONLY,
        network=WorkerAccess.DISABLED,
        network_workers={"campus": 3},
        worker_image="gitops-ctl:1",
        image_source_allow=("127.0.0.0/8", "::1/128"),
        image_source_ca="image-ca",
        resync_s=0.5,
        unsaved_blocks=False,
        worker_poll_s=2.0,
        preflight_s=600.0,
    )


@pytest.mark.parametrize(
    "arguments",
    [
        ("--image-source-allow=192.0.2.1/24",),
        ("--image-source-allow=example.net",),
        ("--app-hosting-access=all",),
        ("--topology-resync=0",),
        tuple(f"--image-source-allow=192.0.2.{number}" for number in range(17)),
    ],
    ids=["host-bits", "name", "word", "zero", "too-many"],
)
def test_a_bad_value_is_rejected(arguments: tuple[str, ...]) -> None:
    result, output = given("--managed-topology", *arguments)
    assert result is None
    assert "Error" in output


@pytest.mark.parametrize("values", [["3"], ["campus=0"], ["campus=17"], ["campus=2", "campus=3"]])
def test_an_unusable_number_of_workers_is_refused(values: list[str]) -> None:
    options, output = given("--managed-topology", *(f"--network-workers={value}" for value in values))
    assert (options, "--network-workers" in output) == (None, True)
