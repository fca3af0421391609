"""Platform profiles decide what an approver is told to be unverified."""

import msgspec
import pytest

from gitops_ctl.devices.drivers.iosxe.releases import PROFILES, list_unverified, read_profiles


def test_only_what_is_unverified_or_missing_is_reported_with_its_date() -> None:
    profiles = read_profiles("""
        [IOS-XE.17]
        install = { source = "unverified", date = 2026-01-02 }
        commit = { source = "vendor", date = 2026-01-02 }
        commit-state = { source = "vendor", date = 2026-01-02 }
        standby-install = { source = "seen", date = 2026-01-02, probe = "lab report 7" }
    """)
    assert list(list_unverified("17.18.03", profiles)) == [
        "gNOI OS.Install (IOS-XE 17, as of 2026-01-02)",
        "gNOI OS.Activate and OS.Verify (no entry for IOS-XE 17)",
    ]


def test_of_a_train_without_a_profile_everything_is_unverified() -> None:
    assert [len(list(list_unverified(version, PROFILES))) for version in ("17.18.03", "26.01.01")] == [2, 5]


@pytest.mark.parametrize(
    ("entry", "lacks"),
    [('source = "vendor"', "date"), ("date = 2026-01-02", "source"), ('source = "seen", date = 2026-01-02', "probe")],
)
def test_an_entry_without_its_provenance_is_refused(entry: str, lacks: str) -> None:
    with pytest.raises(msgspec.ValidationError, match=lacks):
        read_profiles(f"[IOS-XE.17]\ninstall = {{ {entry} }}")
