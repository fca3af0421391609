"""With Git and the status alone, an urgent outage gets through a freeze. The switch tells what was written."""

import pytest
import yaml

from gitops_ctl.api.names import ANNOTATION_ALLOW_OUTAGE, ANNOTATION_ALLOW_OUTSIDE_WINDOW
from tests.support.devices.campus.guarded_site import CUT, GuardedSite
from tests.support.devices.campus.system import open_campus_system
from tests.support.notify.judged import judge_live

pytestmark = [pytest.mark.simulation, pytest.mark.ci]

FREEZE = '  windows:\n    - {kind: Deny, schedule: "0 0 * * *", duration: 24h}\n'


def read_verdict(site):
    site.system.wait(120)
    return judge_live(site.system.api.store.get(("config.cisco.vk", "iosxeconfigs"), ("network", "dist-1"))).verdict


def sign(site, file, annotations):
    path = site.system.checkout / file
    document = yaml.safe_load(path.read_text())
    document["metadata"]["annotations"] |= annotations
    path.write_text(yaml.safe_dump(document))
    site.git("commit", "-S", "-a", "-m", "Consent")


def test_the_listed_values_release_a_write_and_a_wrong_one_is_named(tmp_path):
    with open_campus_system(tmp_path, 1) as system:
        site = GuardedSite(system)
        with (system.checkout / "clusters/network/sync.yaml").open("a") as sync:
            sync.write(FREEZE)
        site.run("commit", "--yes")
        system.wait(120)
        site.edit("dist-1", CUT)
        site.run("commit", "--yes")

        verdict = read_verdict(site)
        due = {consent.annotation: consent.value for consent in verdict.consents}
        assert (verdict.reason, due.keys()) == (
            "WindowClosed",
            {ANNOTATION_ALLOW_OUTAGE, ANNOTATION_ALLOW_OUTSIDE_WINDOW},
        )

        wrong = due[ANNOTATION_ALLOW_OUTAGE].replace("access-2", "access-3")
        sign(site, verdict.consents[0].file, {**due, ANNOTATION_ALLOW_OUTAGE: wrong})
        verdict = read_verdict(site)
        (consent,) = verdict.consents
        assert (verdict.reason, consent.given, site.is_cut) == ("ConsentRequired", wrong, False)

        sign(site, consent.file, {consent.annotation: consent.value})
        assert (read_verdict(site).consents, site.is_cut, system.errors) == ((), True, [])
