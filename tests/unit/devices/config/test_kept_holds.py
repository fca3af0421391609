"""An outage stays held while a sample that it was judged from is missing."""

from dataclasses import replace
from datetime import UTC, datetime, timedelta
from types import SimpleNamespace

import pytest

from gitops_ctl.api.cisco.iosxe_config_status import Grant, PendingOutage
from gitops_ctl.api.fields import DueConsent
from gitops_ctl.api.names import ANNOTATION_ALLOW_OUTAGE
from gitops_ctl.devices.config.model import DeclaredConfig, OutageHold
from gitops_ctl.devices.config.outages.kept import JudgedNetwork, KeptHolds
from gitops_ctl.devices.config.plan.device_records import build_record, resume_config
from gitops_ctl.devices.consequences.cabling import DeviceSample, PortNeighbor
from gitops_ctl.devices.model.neighbors import Announcement, NeighborRole
from tests.support.devices.config.fleet import FIRST, Fleet, key

COMMITS = ("c" * 40,)
OUTAGE = "access:vlan-10"
CONSENT = f"{OUTAGE}; spec sha256:1; after cccccccccccc"
HOLDS = {"dist": OutageHold("", COMMITS, CONSENT), "core": OutageHold("", COMMITS)}
UNANSWERED = {"dist": ()}
READ = DeviceSample(is_read=True)
UPLINK = READ._replace(neighbors=(PortNeighbor("Gi1/0/3", Announcement("access", NeighborRole.NETWORK, "", ())),))
SAMPLES = {"core": READ, "dist": UPLINK, "access": READ}
SILENT = SAMPLES | {"access": DeviceSample()}


def keep(kept, holds, harmful, samples, *, grant=None):
    declared = DeclaredConfig(spec_digest="sha256:2", commit="d" * 40)
    members = [(replace(config, grant=grant), declared) for config in Fleet(HOLDS).configs.values()]
    return kept.keep(JudgedNetwork(holds, harmful, samples), members, behind=members)


@pytest.mark.parametrize(
    ("harmful", "samples", "is_held"),
    [
        pytest.param(UNANSWERED, SILENT, True, id="a switch is not read"),
        pytest.param(UNANSWERED, SAMPLES | {"dist": READ}, True, id="a neighbor is gone"),
        pytest.param({"dist": ("other:vlan-10",)}, SILENT, True, id="a consent to another outage"),
        pytest.param(UNANSWERED, SAMPLES, False, id="the judge knows as much as before"),
        pytest.param(UNANSWERED, {"core": READ, "dist": UPLINK}, False, id="the switch is retired"),
        pytest.param({"dist": (OUTAGE,)}, SILENT, False, id="a consent"),
        pytest.param({}, SILENT, False, id="a revert"),
    ],
)
def test_a_hold_that_the_judge_drops_stays_only_while_evidence_is_missing(harmful, samples, is_held):
    kept = KeptHolds()
    assert keep(kept, HOLDS, UNANSWERED, SAMPLES).keys() == HOLDS.keys()
    assert keep(kept, {}, harmful, samples).keys() == (HOLDS.keys() if is_held else set())


def test_a_switch_that_was_silent_before_the_hold_keeps_nothing_held():
    kept = KeptHolds()
    keep(kept, HOLDS, UNANSWERED, SILENT)
    assert keep(kept, {}, UNANSWERED, SILENT) == {}


def test_a_hold_that_is_kept_behind_a_later_one_is_stored_too():
    kept = KeptHolds()
    keep(kept, HOLDS, UNANSWERED, SAMPLES)
    later = {"dist": OutageHold("", (FIRST,), "core:vlan-20; spec sha256:2; after 1")}
    pending = keep(kept, later, UNANSWERED, SILENT)["dist"].pending
    assert [(item.commits, item.lacks_sample) for item in pending] == [(COMMITS, True), ((FIRST,), None)]

    grant = Grant(generation=1, state="Waiting", pending_outages=pending)
    assert [item.commits for item in keep(KeptHolds(), later, UNANSWERED, SILENT, grant=grant)["dist"].pending] == [
        COMMITS,
        (FIRST,),
    ]


def test_a_new_manager_keeps_the_stored_hold_and_asks_for_a_consent_to_the_present_spec():
    due = DueConsent(annotation=ANNOTATION_ALLOW_OUTAGE, value=CONSENT)
    grant = Grant(generation=1, state="Waiting", outage_commits=COMMITS, due_consents=(due,))
    hold = keep(KeptHolds(), {}, UNANSWERED, SILENT, grant=grant)["dist"]
    assert (hold.commits, hold.consent) == (COMMITS, f"{OUTAGE}; spec sha256:2; after dddddddddddd")


@pytest.mark.parametrize(
    ("resumes", "samples", "minutes", "is_waiting"),
    [("Owner", SILENT, 29, True), ("Owner", SILENT, 30, False), ("Owner", SAMPLES, 0, False), (None, SILENT, 0, False)],
)
def test_a_new_object_waits_for_samples_that_may_have_been_lost_with_its_hold(resumes, samples, minutes, is_waiting):
    kept = KeptHolds()
    judged = JudgedNetwork({}, UNANSWERED, samples)
    behind = [(SimpleNamespace(key=key("dist"), resumes=resumes, former_name=""), DeclaredConfig(device="dist"))]
    start = datetime(2026, 2, 1, tzinfo=UTC)
    kept.wait_for_samples(judged, behind, start)
    assert bool(kept.wait_for_samples(judged, behind, start + timedelta(minutes=minutes))) == is_waiting


@pytest.mark.parametrize("reason", ["ConsentRequired", "WriteInterrupted"])
def test_a_hold_that_only_the_record_has_is_kept_until_the_samples_are_back(reason):
    fleet = Fleet(["dist"])
    fleet.set("dist", is_lost=reason == "WriteInterrupted")
    fleet.declare("dist", source=key("repository"), device="dist")
    pending = (PendingOutage(commits=(FIRST,), consent=CONSENT),)
    fleet.outages = {key("dist"): OutageHold("an outage", (FIRST,), CONSENT, pending=pending)}
    assert fleet.reconcile() == [reason]
    declared = fleet.declarations[key("dist")]
    record = build_record(fleet.configs["dist"], declared, None)

    kept = KeptHolds()
    judged = JudgedNetwork({}, {"dist": ()}, {"dist": DeviceSample(), "access": DeviceSample()})
    assert kept.keep(judged, [], behind=[]) == {}

    # The Sync lists a new object only at the end of its run.
    fleet = Fleet(["dist"])
    fleet.configs["dist"] = resume_config(fleet.configs["dist"], record)
    fleet.declare("dist", problem="no Sync manages it")
    assert fleet.reconcile() == ["NotDeclared"]

    members = [(fleet.configs["dist"], declared)]
    assert kept.keep(judged, members, behind=members)["dist"].commits == (FIRST,)

    sampled = judged._replace(samples=dict.fromkeys(judged.samples, DeviceSample(is_read=True)))
    assert kept.keep(sampled, members, behind=members) == {}
