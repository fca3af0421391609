"""Which stage a device is in, which windows count for it, and what is wrong with a Sync's stages."""

import json
from datetime import UTC, datetime

import pytest

from gitops_ctl.api.gitops.kinds import parse_sync
from gitops_ctl.core.errors import Refused
from gitops_ctl.devices.config.validation.stages import EMPTY_STAGE_RULE
from gitops_ctl.documents.loader import load
from gitops_ctl.documents.rules.stages import read_stages, select_stage
from gitops_ctl.documents.rules.windows import check_windows, find_common_opening

NOW = datetime(2026, 2, 2, 12, tzinfo=UTC)
NIGHT = {"kind": "Allow", "schedule": "0 22 * * *", "duration": "4h"}
MORNING = {"kind": "Allow", "schedule": "0 5 * * *", "duration": "2h"}
FREEZE = {"kind": "Deny", "schedule": "0 0 20 12 *", "duration": "336h"}
WEEKEND = {"kind": "Deny", "schedule": "0 0 * * SAT", "duration": "48h"}


def a_stage(name, windows=(), **labels):
    return {"name": name, "selector": {"matchLabels": labels}, "windows": list(windows)}


def a_sync(*stages, **spec):
    spec |= {"sourceRef": {"name": "main"}, "serviceAccountName": "sync", "stages": list(stages)}
    metadata = {"name": "site", "namespace": "net"}
    return {"apiVersion": "gitops-ctl.dev/v1alpha1", "kind": "Sync", "metadata": metadata, "spec": spec}


def to_document(tree):
    return load(json.dumps(tree).encode(), file="a.json").documents[0]


def test_a_device_is_in_the_first_stage_that_selects_it_and_the_others_come_last():
    stages = read_stages(a_sync(a_stage("pilot", site="lab"), a_stage("europe", region="eu")))
    labels = ({"site": "lab", "region": "eu"}, {"region": "eu"}, {})
    assert [select_stage(stages, own).name for own in labels] == ["pilot", "europe", "others"]
    assert select_stage(read_stages(a_sync()), {}) is None


def test_allow_windows_replace_those_of_the_sync_and_a_deny_of_either_counts():
    sync = a_sync(a_stage("own", [MORNING]), a_stage("deny", [WEEKEND]), a_stage("none"), windows=[NIGHT, FREEZE])
    assert [stage.windows for stage in read_stages(sync)] == [
        (MORNING, FREEZE),
        (NIGHT, FREEZE, WEEKEND),
        (NIGHT, FREEZE),
        (NIGHT, FREEZE),
    ]


def test_windows_that_overlap_only_on_some_days_have_a_common_opening():
    sunday = {"kind": "Allow", "schedule": "0 1 * * SUN", "duration": "6h"}
    assert find_common_opening([[NIGHT], [sunday], []], NOW) == datetime(2026, 2, 8, 1, tzinfo=UTC)
    assert find_common_opening([[NIGHT], [MORNING]], NOW) is None


@pytest.mark.parametrize("names", [("pilot", "pilot"), ("others",)])
def test_each_stage_needs_a_name_of_its_own(names):
    with pytest.raises(Refused, match="stage"):
        parse_sync(a_sync(*map(a_stage, names)))


def test_the_windows_of_a_stage_are_checked():
    sync = a_sync(a_stage("pilot"), a_stage("europe", [{**NIGHT, "timeZone": "Europe/Berln"}]))
    assert [item.pointer for item in check_windows(to_document(sync))] == ["/spec/stages/1/windows/0/timeZone"]


def test_a_stage_without_a_device_gets_a_warning():
    sync = a_sync(a_stage("misspelt", site="lba"), a_stage("europe", region="eu"), a_stage("hidden", site="lab"))
    metadata = {"name": "a", "labels": {"site": "lab", "region": "eu"}}
    device = {"apiVersion": "cisco.vk/v1alpha1", "kind": "CiscoDevice", "metadata": metadata}
    problems = EMPTY_STAGE_RULE.validate([to_document(sync), to_document(device)], "")
    assert [(item.pointer, item.is_error) for item in problems] == [
        ("/spec/stages/0/selector", False),
        ("/spec/stages/2/selector", False),
    ]
