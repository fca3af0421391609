"""The setting `devicesAtOnce`, and what `commit` and `follow` forecast from it."""

import asyncio
import json
import re
from dataclasses import replace
from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest

from gitops_ctl.api.names import ANNOTATION_OWNER_ID, SYSTEM_NAMESPACE
from gitops_ctl.cli.main import run
from gitops_ctl.core.duration import format_estimate
from gitops_ctl.core.errors import Forbidden, Unavailable
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.explain.waves import PacedFleet, PendingChange, compute_policy_limit, fetch_paced_fleet
from gitops_ctl.devices.config.model import DeviceState
from gitops_ctl.devices.model.names import DEFAULT_POLICY_NAME, ZONE
from gitops_ctl.devices.model.neighbors import Announcement
from gitops_ctl.devices.model.policy.local_default import build_local_policy, is_default_policy
from gitops_ctl.jobs.state import CommitStage
from gitops_ctl.server.managed_topology import load_topology_objects
from gitops_ctl.workflows.follow.follower import ProgressEstimator
from gitops_ctl.workflows.follow.steps import FollowStep
from tests.support.devices.config.fleet import a_policy

KEYS = [NamespacedName("net", f"access-{number:02}") for number in range(16)]
FLEET = PacedFleet(
    NamespacedName("net", "main"),
    "25%",
    16,
    0,
    dict.fromkeys(KEYS, DeviceState(neighbors=frozenset({Announcement("core")}))),
)


@pytest.mark.ci
@pytest.mark.parametrize(
    ("value", "code"),
    [("8", 0), ("25%", 0), ("100%", 0), ("0", 1), ("0%", 1), ("101%", 1), ("'8'", 1), ("true", 1), ("0.25", 1)],
)
def test_check_takes_a_number_or_a_share(tmp_path, capsys, value, code):
    spec = f"{{sourceRef: {{name: main}}, serviceAccountName: sync, devicesAtOnce: {value}}}"
    header = "apiVersion: gitops-ctl.dev/v1alpha1\nkind: Sync\nmetadata: {name: main, namespace: net}\n"
    (tmp_path / "sync.yaml").write_text(f"{header}spec: {spec}\n")
    assert run(["check", str(tmp_path)]) == code
    shown = "".join(capsys.readouterr())
    assert shown.count("devicesAtOnce") >= code


def test_only_the_unchanged_policy_of_the_chart_is_the_default():
    (policy,) = (item for item in load_topology_objects("net") if item["metadata"]["name"] == DEFAULT_POLICY_NAME)
    annotations, text = policy["metadata"]["annotations"], json.loads(policy["data"]["policy.json"])
    others = (
        {**policy, "metadata": {"annotations": {**annotations, ANNOTATION_OWNER_ID: "x/net/x/main:y"}}},
        {**policy, "metadata": {}},
        {**policy, "data": {"policy.json": json.dumps({**text, "globalMaxUnavailable": 2})}},
        {**policy, "data": {}},
    )
    assert (is_default_policy(policy), is_default_policy(build_local_policy(policy))) == (True, True)
    assert not any(map(is_default_policy, others))


@pytest.mark.parametrize(
    ("fields", "sizes"),
    [
        ({}, [1, 2, 4, 4, 4, 1]),
        ({"policy_limit": 3}, [1, 2, 3, 3, 3, 3, 1]),
        ({"setting": "", "policy_limit": 8}, [1, 8, 7]),
        ({"setting": ""}, [1] * 16),
        ({"devices": {}}, [1] * 16),
    ],
)
def test_the_forecast_obeys_the_setting_the_policy_and_the_cabling(fields, sizes):
    waves = replace(FLEET, **fields).forecast([PendingChange(key, is_harmless=False) for key in KEYS])
    assert [len(wave) for wave in waves] == sizes


@pytest.mark.parametrize(("zones", "limit"), [("a", 2), ("aab", 4), ("abcd", 5), ("", 2)])
def test_the_limit_of_a_policy_includes_those_of_its_zones(zones, limit):
    devices = [DeviceState(), *(DeviceState(labels={ZONE: zone}) for zone in zones)]
    assert compute_policy_limit(a_policy(fleet=5, zone=2), devices) == limit


@pytest.mark.parametrize(
    ("path", "error", "has_fleet"),
    [("ciscodevices", Forbidden, False), ("syncs", Unavailable, False), ("configmaps", Forbidden, True)],
)
def test_what_the_forecast_cannot_read_is_named(path, error, has_fleet):
    async def read(asked, **options):
        if path in asked:
            raise error("the cause")
        return SimpleNamespace(items=[]) if options else None

    config = {"metadata": {"namespace": "net", "annotations": {ANNOTATION_OWNER_ID: "x/net/x/main:y"}}}
    warnings = []
    client = SimpleNamespace(find=read, collect=read, fetch_system_namespace=AsyncMock(return_value=SYSTEM_NAMESPACE))
    fleet = asyncio.run(fetch_paced_fleet(client, [config], warn=warnings.append))
    assert (fleet is not None, "".join(warnings).count("the cause")) == (has_fleet, 1)


def build_steps(applied, writing):
    stages = (
        [CommitStage.APPLIED] * applied
        + [CommitStage.WRITING] * writing
        + [CommitStage.WAITING] * (16 - applied - writing)
    )
    return [FollowStep("IOSXEConfig", *key, stage) for key, stage in zip(KEYS, stages, strict=True)]


def test_the_time_left_is_a_typical_write_times_the_remaining_waves():
    estimator = ProgressEstimator(0)
    seen = [(0, build_steps(0, 0)), (1, build_steps(0, 1)), (60, build_steps(1, 2)), (61, build_steps(1, 2))]
    assert [estimator.observe(steps, now_s) for now_s, steps in seen] == [False, False, True, False]
    assert format_estimate(5 * 60) in estimator.describe(build_steps(1, 2), {}, FLEET)
    failed = [*build_steps(1, 2)[:-1], FollowStep("IOSXEConfig", *KEYS[-1], CommitStage.FAILED)]
    assert "left" not in estimator.describe(failed, {}, FLEET)


@pytest.mark.parametrize(
    ("then_s", "writing"), [(61, 2), (70, 0)], ids=["the next wave begins", "the next wave is held"]
)
def test_the_line_after_a_wave_waits_a_moment_for_the_next_wave(then_s, writing):
    estimator = ProgressEstimator(0)
    seen = [(1, build_steps(0, 1)), (60, build_steps(1, 0)), (then_s, build_steps(1, writing))]

    assert [estimator.observe(steps, now_s) for now_s, steps in seen] == [False, False, True]


@pytest.mark.parametrize("stage", [CommitStage.BLOCKED, CommitStage.FAILED, CommitStage.HALTED])
def test_a_device_that_has_stopped_does_not_count_as_done(stage):
    steps = [*build_steps(3, 2)[:-1], FollowStep("IOSXEConfig", *KEYS[-1], stage)]

    assert re.findall(r"\d+", ProgressEstimator(0).describe(steps, {}, FLEET)) == ["3", "16", "2", "1"]
