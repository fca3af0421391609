"""Which devices `commit` counts as written, and what it says of the others."""

import json
import shutil
from dataclasses import replace
from pathlib import Path

import pytest

from gitops_ctl.api.base import digest_spec
from gitops_ctl.api.cisco.config_kinds import CONFIG_SPECS
from gitops_ctl.api.names import (
    ANNOTATION_ALLOW_HALTED_CHANGE,
    ANNOTATION_ALLOW_MASS_REMOVAL,
    ANNOTATION_ALLOW_OUTSIDE_WINDOW,
    ANNOTATION_OWNER_ID,
    ANNOTATION_PAUSES,
)
from gitops_ctl.api.write_holds import Pause, encode_pauses
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.explain.commit_specs import ChangedSpecs, load_changed_specs
from gitops_ctl.devices.config.explain.waves import PacedFleet
from gitops_ctl.devices.config.model import DeviceState
from gitops_ctl.devices.config.outages.files import NetworkFiles
from gitops_ctl.devices.config.plan.cabling import INDEPENDENT_SITE
from gitops_ctl.devices.model.neighbors import Announcement
from gitops_ctl.trust.checkout import open_checkout
from gitops_ctl.workflows.changes.cluster_view import ClusterView
from gitops_ctl.workflows.changes.forecast import (
    add_released_writes,
    build_diffs,
    forecast_waves,
    list_enforced,
    list_opt_ins,
)
from gitops_ctl.workflows.changes.wave_text import describe_waves
from tests.support.devices.config.nac_checkout import build_config

A, B, C, SYNC = (NamespacedName("net", name) for name in ("a", "b", "c", "main"))
DIGEST = "sha256:" + "a" * 64
LEAP_DAY = {"spec": {"windows": [{"kind": "Allow", "schedule": "0 3 29 2 *", "duration": "1m"}]}}
PAUSE_OF_A = {"metadata": {"annotations": {ANNOTATION_PAUSES: encode_pauses([Pause(by="ann", names=frozenset("a"))])}}}


def a_config(name, mode="mst", annotations=None, **spec):
    config = build_config(
        {"spanning_tree": {"mode": mode}}, name=name, device=name, **{"driftPolicy": "revert", **spec}
    )
    config["metadata"]["annotations"] = annotations or {}
    return config


def a_device(name, labels=None, **spec):
    metadata = {"name": name, "namespace": "net", "labels": labels or {}}
    return {"apiVersion": "cisco.vk/v1alpha1", "kind": "CiscoDevice", "metadata": metadata, "spec": spec}


def a_waiting_write(**plan):
    entry = {"operation": "create", "pointer": "/system/hostname", "path": "/hostname", "desired": "one"}
    plan |= {"generation": 1, "digest": DIGEST, "counts": {"create": 1}}
    return {"plan": plan, "drift": {"total": 1, "entries": [entry]}}


def build_view(status_of_a=None, **fields):
    configs = {key: a_config(key.name, "pvst") for key in (A, B, C)}
    for config in configs.values():
        config["metadata"] |= {"generation": 1, "annotations": {ANNOTATION_OWNER_ID: "gitops/net/main/main:x"}}
    configs[A]["status"] = status_of_a or {}
    states = dict.fromkeys(configs, DeviceState(neighbors=frozenset({Announcement("core")})))
    devices = {key: a_device(key.name) for key in configs}
    view = ClusterView(configs=configs, devices=devices)
    return replace(view, **{"fleet": PacedFleet(SYNC, 4, 3, 0, states), **fields})


@pytest.fixture
def forecast(checkout):
    def commit(documents):
        checkout.write({f"site/{item['kind']}-{item['metadata']['name']}.json": json.dumps(item) for item in documents})
        checkout.commit()

    def run(view, *documents):
        commit([*(a_config(name, "pvst") for name in "abc"), *map(a_device, "abc")])
        commit(documents or map(a_config, "abc"))
        with open_checkout(checkout.root) as opened:
            store = opened.store
            changed = load_changed_specs(store, opened.commit("HEAD~1"), opened.commit("HEAD"))
            diffs = build_diffs(store, changed, view, "", ())
            diffs = add_released_writes(diffs, changed, list_opt_ins(changed, ""), view)
            return forecast_waves(
                NetworkFiles(store, opened.documents), changed, list_enforced(changed, ""), diffs, view
            )

    return run


def test_an_opt_in_shows_the_steps_of_the_write_that_it_releases():
    blocker = {"reason": "UnconfirmedWritesNotAllowed"}
    view = build_view(a_waiting_write(notes=["EDGE is renumbered"], savesStartup=True, blockers=[blocker]))

    (diff,) = add_released_writes([], ChangedSpecs((), (), (), frozenset()), [A], view)

    assert diff.notes[2:] == ("EDGE is renumbered",)


def show(result):
    return "\n".join(describe_waves(result))


@pytest.mark.parametrize(
    ("view", "reason"),
    [
        (build_view(syncs={SYNC: PAUSE_OF_A}), "WritesPaused"),
        (build_view({"transactionMode": "WritableRunning"}), "UnconfirmedWritesNotAllowed"),
        (
            build_view({"conditions": [{"type": "Ready", "status": "False", "reason": "DeviceUnreachable"}]}),
            "DeviceUnreachable",
        ),
        (
            build_view({"conditions": [{"type": "Ready", "status": "False", "reason": "DeviceCredentialRefused"}]}),
            "DeviceCredentialRefused",
        ),
        (build_view(a_waiting_write(consentsNeeded=["MassRemoval"])), "ConsentRequired"),
        (build_view(devices={B: a_device("b"), C: a_device("c")}), "DeviceNotFound"),
        (build_view({"grant": {"generation": 1, "state": "Waiting", "reason": "DeviceDiffers"}}), "DeviceDiffers"),
        (build_view({"grant": {"generation": 1, "state": "Waiting", "reason": "Conflict"}}), "Conflict"),
        (
            build_view({"grant": {"generation": 1, "state": "Waiting", "reason": "WorkerReleaseDiffers"}}),
            "WorkerReleaseDiffers",
        ),
        (build_view({"grant": {"generation": 1, "state": "Waiting", "restore": "Held"}}), "Restored"),
    ],
)
@pytest.mark.slow
def test_a_blocked_device_is_named_and_in_no_wave(forecast, checkout, view, reason):
    result = forecast(view)

    assert result.waits == {A: reason}
    assert result.waves == [[B], [C]]
    assert f"gitops-ctl explain {reason}" in show(result)
    assert checkout.run("explain", reason).code == 0


def test_a_commit_that_edits_the_device_is_not_taken_to_differ_from_it(forecast):
    view = build_view({"grant": {"generation": 1, "state": "Waiting", "reason": "DeviceDiffers"}})
    assert forecast(view, a_device("a", address="192.0.2.9"), a_config("a")).waits == {}


def test_a_pause_is_named_once_with_its_command(forecast):
    lines = show(forecast(build_view(syncs={SYNC: PAUSE_OF_A}))).splitlines()
    (line,) = [line for line in lines if "paused" in line.lower()]
    assert line.count("gitops-ctl resume a -n net") == 1


def test_a_member_that_is_not_enforced_holds_its_group(forecast):
    checks = {"group": {"members": ["a", "b"]}}
    result = forecast(build_view(), a_config("a", checks=checks, driftPolicy="report"), a_config("b", checks=checks))
    assert result.waits == {B: "GroupPending"}


def test_a_device_that_is_not_enforced_is_in_no_wave(forecast):
    result = forecast(build_view(), a_config("a", driftPolicy="report"), a_config("b"), a_config("c"))
    assert result.waves == [[B], [C]]


def test_a_blocked_member_holds_its_group(forecast):
    members = (a_config(name, checks={"group": {"members": ["a", "b"]}}) for name in "ab")
    result = forecast(build_view(syncs={SYNC: PAUSE_OF_A}), *members, a_config("c"))

    assert result.waits == {A: "WritesPaused", B: "GroupPending"}
    assert [change.device for change in result.changes] == [C]


@pytest.mark.parametrize(
    ("consents", "blocked"),
    [
        ([ANNOTATION_ALLOW_MASS_REMOVAL], {A: "CommitFailed"}),
        ([ANNOTATION_ALLOW_HALTED_CHANGE], {A: "ConsentRequired"}),
        ([ANNOTATION_ALLOW_MASS_REMOVAL, ANNOTATION_ALLOW_HALTED_CHANGE], {}),
    ],
)
@pytest.mark.slow
def test_a_halted_write_counts_once_it_has_all_its_consents(forecast, consents, blocked):
    halt = {
        "digest": DIGEST,
        "commit": "c" * 40,
        "config": "net/b",
        "result": "Failed",
        "reason": "EditRefused",
        "at": "2026-11-30T00:00:00Z",
    }
    grant = {"generation": 1, "state": "Halted", "reason": "CommitFailed", "commit": "c" * 40, "halt": halt}
    view = build_view({**a_waiting_write(consentsNeeded=["MassRemoval"]), "grant": grant})

    assert forecast(view, a_config("a", "pvst", dict.fromkeys(consents, DIGEST))).waits == blocked


def test_a_write_that_an_opt_in_releases_is_counted(forecast):
    view = build_view(a_waiting_write(blockers=[{"reason": "UnconfirmedWritesNotAllowed", "message": "no rollback"}]))
    assert forecast(view, a_device("a", allowUnconfirmedWrites=True), a_config("b")).waves == [[A], [B]]


def test_a_closed_window_is_named_with_its_opening_for_a_single_device(forecast):
    assert "-02-29T03:00:00Z" in show(forecast(build_view(syncs={SYNC: LEAP_DAY}, fleet=None), a_config("a")))


def test_only_a_consent_for_this_spec_passes_a_closed_window(forecast):
    consent = {ANNOTATION_ALLOW_OUTSIDE_WINDOW: digest_spec(CONFIG_SPECS["IOSXEConfig"], a_config("a"))}
    result = forecast(build_view(syncs={SYNC: LEAP_DAY}), *(a_config(name, annotations=consent) for name in "ab"))

    assert list(result.closed) == [B]
    assert [change.device for change in result.changes] == [A]


def test_a_window_that_the_commit_removes_is_not_named(forecast):
    sync = {"apiVersion": "gitops-ctl.dev/v1alpha1", "kind": "Sync", "metadata": {"name": "main"}, "spec": {}}
    assert forecast(build_view(syncs={SYNC: LEAP_DAY}), sync, a_config("a")).closed == {}


def test_a_pair_is_explained_and_the_label_of_the_hint_ends_it(forecast):
    view = build_view()
    for key in (B, C):
        view.fleet.devices[key] = replace(view.fleet.devices[key], gateways=frozenset({"192.0.2.1"}))

    apart = forecast(view)
    assert apart.waves == [[A], [B], [C]]
    assert "192.0.2.1" in show(apart)
    assert INDEPENDENT_SITE in show(apart)

    together = forecast(view, a_device("b", {INDEPENDENT_SITE: "north"}), *map(a_config, "abc"))
    assert together.waves == [[A], [B, C]]
    assert INDEPENDENT_SITE not in show(together)


@pytest.mark.ci
def test_a_deleted_vlan_is_named_only_by_its_outage_and_its_ports_are_listed(checkout):
    shutil.rmtree(checkout.root / "nac", ignore_errors=True)
    shutil.copytree(Path(__file__).parents[5] / "examples-repo/network", checkout.root / "nac")
    checkout.resolve("--drift-policy", "revert", "--checks", "undo")
    checkout.commit()
    assert checkout.run("ticket", "access", "no vlan 20").code == 0

    done = checkout.run("plan")

    outage, _, rest = done.out.partition("Held:")
    assert ("VLAN 20" in outage, "VLAN 20" in rest + done.err) == (True, False)
    assert "GigabitEthernet1/0/8 (voice)" in rest


STAGED = (a_device("a", {"stage": "europe"}), a_device("b", {"stage": "pilot"}))


def build_staged_view(status_of_a=None, **windows):
    stages = [
        {"name": name, "selector": {"matchLabels": {"stage": name}}, "soak": "2h", "windows": windows.get(name, [])}
        for name in ("pilot", "europe")
    ]
    return build_view(status_of_a, syncs={SYNC: {"spec": {"stages": stages}}})


def test_later_stages_wait_by_the_labels_of_the_commit(forecast):
    result = forecast(build_staged_view(), *STAGED, a_device("c", {"stage": "pilot"}), *map(a_config, "abc"))

    assert result.waits == {A: "StagePending"}
    assert result.waves == [[B], [C]]
    assert result.stages == ["Stage pilot: b, c, and then a soak of 2h.", "Stage europe: a."]


def test_a_commit_that_still_waits_is_named_if_the_write_would_carry_it(forecast):
    stage = {"name": "europe", "waitsFor": "b", "commit": "1" * 40}
    view = build_staged_view({"grant": {"generation": 1, "state": "Waiting", "reason": "StageBlocked", "stage": stage}})
    result = forecast(view, *STAGED, a_config("a"))

    assert result.waits == {A: "StageBlocked"}
    assert "1" * 12 in show(result)


@pytest.mark.parametrize(("europe_opens", "errors"), [("0 23 * * *", 0), ("0 5 * * *", 1)])
def test_a_group_takes_the_latest_stage_and_fails_only_if_its_windows_never_overlap(forecast, europe_opens, errors):
    openings = {"pilot": "0 22 * * *", "europe": europe_opens}
    windows = {name: [{"kind": "Allow", "schedule": at, "duration": "2h"}] for name, at in openings.items()}
    members = (a_config(name, checks={"group": {"name": "link", "members": ["a", "b"]}}) for name in "ab")
    result = forecast(build_staged_view(**windows), *STAGED, *members)

    assert result.stages[0] == "Stage europe: a, b."
    assert result.blocked == {}
    assert len(result.problems) == errors
