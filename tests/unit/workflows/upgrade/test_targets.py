"""Which switches an image goes to, and which go first."""

from datetime import UTC, datetime
from pathlib import Path

import pytest
import yaml

from gitops_ctl.api.names import ANNOTATION_MODEL
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.model.device import decode_device
from gitops_ctl.devices.model.names import IMAGE_FAMILY, MANAGED
from gitops_ctl.devices.model.reload_window import ReloadWindow
from gitops_ctl.devices.upgrades.explain.preview import apply_defaults
from gitops_ctl.workflows.upgrade.document import UpgradeSettings, build_plan, format_rollout
from gitops_ctl.workflows.upgrade.image import SoftwareImage
from gitops_ctl.workflows.upgrade.targets import FleetFacts, choose_targets
from tests.support.devices.upgrades.cabling import build_rules
from tests.support.devices.upgrades.planning import policy_record

IMAGE = SoftwareImage(Path("image.bin"), 1, "1" * 64, "17.15.04", "cat9k", is_complete=True)


def build_device(name, model="C9300-48P", *, driver="XE", switches=1, phones=0, labels=None):
    neighbors = [{"id": f"switch-{n}"} for n in range(switches or 0)] + [{"id": "phone", "role": "Phone"}] * phones
    return decode_device(
        {
            "metadata": {
                "name": name,
                "namespace": "prod",
                "annotations": {ANNOTATION_MODEL: model},
                "labels": labels or {},
            },
            "spec": {"driver": driver},
            "status": {"healthObservation": {"network": {"complete": switches is not None, "neighbors": neighbors}}},
        }
    )


def choose(devices, *, named=(), canaries=(), running=None, cables=(), **facts):
    known = FleetFacts(build_rules(*cables), running or {}, **facts)
    return choose_targets(devices, IMAGE, named=named, canaries=canaries, facts=known)


FITTING = [
    build_device("a-unread", switches=None),
    build_device("b-dist", switches=4),
    build_device("c-access", phones=20),
    build_device("core", "C9606R"),
    build_device("labelled", "", labels={IMAGE_FAMILY: "cat9k"}),
]
OTHERS = [
    build_device("lite", "C9200L-24P-4G", labels={IMAGE_FAMILY: "cat9k"}),
    build_device("smart", "C9350-48P"),
    build_device("edge", "C8300-1N1S-6T"),
    build_device("pe", "NCS-540", driver="XR"),
    build_device("wireless", "C9800-40-K9"),
]


def test_a_mixed_network_gets_one_canary_for_each_series_that_the_image_fits():
    choice = choose(FITTING + OTHERS)
    assert list(choice.devices) == FITTING
    assert choice.left_out.keys() == {device.name for device in OTHERS}
    assert choice.canaries == {"c9300": ["c-access"], "other": ["labelled"]}
    assert choice.untried == ("core",)


def test_a_lone_switch_that_others_depend_on_goes_last_whatever_its_model():
    devices = [build_device("hub", "C9407R", switches=2), build_device("a", "C9300L-24P"), build_device("b")]
    choice = choose(devices, cables=["hub a b"])
    assert (choice.canaries, choice.untried) == ({"c9300": ["b"], "c9300l": ["a"]}, ("hub",))
    assert choose(devices, cables=["hub a b"], canaries=["hub"]).untried == ()
    assert choose(devices[:1], cables=["hub a b"]).canaries == {"c9407r": ["hub"]}


def test_a_switch_that_is_down_is_left_out_unless_it_is_named():
    choice = choose(FITTING, down={"c-access"})
    assert (choice.down, choice.canaries["c9300"]) == (("c-access",), ["b-dist"])
    assert list(choose(FITTING, down={"c-access"}, named=["c-access"]).devices) == FITTING


@pytest.mark.parametrize("device", OTHERS, ids=lambda device: device.name)
def test_an_image_that_fits_no_device_or_not_a_named_one_is_refused(device):
    for devices, named in (([device], ()), ([*FITTING, device], [device.name])):
        with pytest.raises(Refused) as caught:
            choose(devices, named=named)
        assert caught.value.code is ErrorCode.IMAGE_FILE_INVALID


def test_a_switch_that_runs_the_version_is_never_the_canary():
    running = {"c-access": "17.15.4", "b-dist": "17.15.04a.0.1"}
    assert choose(FITTING, running=running).canaries["c9300"] == ["b-dist"]
    with pytest.raises(Refused, match="c-access"):
        choose(FITTING, running=running, canaries=["c-access"])


def test_switches_beyond_the_limit_of_an_administrator_take_a_second_run():
    devices = [build_device(f"s{number:03}", labels={MANAGED: "true"}) for number in range(130)]
    assert build_plan(IMAGE, choose(devices), UpgradeSettings())["targets"]["maxTargets"] == 130
    first = choose(devices, canaries=["s129"], policy=policy_record())
    second = choose(devices, running={device.name: "17.15.04.0.1" for device in first.devices})
    assert (len(first.devices), first.canaries) == (100, {"c9300": ["s129"]})
    assert {device.name for device in second.devices} == first.left_out.keys()


def test_the_written_rollout_is_valid_and_has_its_safeguards_on():
    window = (datetime(2030, 1, 1, 22, tzinfo=UTC), datetime(2030, 1, 2, 4, tzinfo=UTC))
    text = format_rollout(
        NamespacedName("network", "up"),
        build_plan(IMAGE, choose(FITTING), UpgradeSettings(window=ReloadWindow(*window))),
    )
    plan = apply_defaults(yaml.safe_load(text), now=window[0])["spec"]["plan"]
    assert plan["health"]["comparison"] == {"enabled": True}
    assert plan["budgets"]["keepRedundantApart"] is True
    assert plan["activationWindow"] == {"notBefore": "2030-01-01T22:00:00Z", "notAfter": "2030-01-02T04:00:00Z"}
