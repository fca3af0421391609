"""The client of gNOI against the peer, over TLS: what works, and that each answer of the service becomes the right outcome."""

import hashlib
from dataclasses import replace
from pathlib import Path

import pytest

from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, InternalError
from gitops_ctl.core.system.ports import pick_ports
from gitops_ctl.devices.access.credentials import Login
from gitops_ctl.devices.access.gnoi.channel import GnoiUnavailable
from gitops_ctl.devices.access.gnoi.client import StandbyState, StandbySupervisor, open_gnoi_session
from gitops_ctl.devices.access.gnoi.errors import GnoiNotProvisioned, GnoiUnsupported
from gitops_ctl.devices.access.gnoi.install_stream import InstallProgress
from gitops_ctl.devices.access.gnoi.target import GnoiTarget
from gitops_ctl.devices.access.outcome import CallAccepted, CallOutcome, CallRejected
from gitops_ctl.devices.model.versions import matches_target
from gitops_ctl.lab.simulators.gnoi.package import Package, write_package
from gitops_ctl.lab.simulators.iosxe.flash import put_file
from tests.support.devices.access.accounts import SharedAccount
from tests.support.devices.access.gnoi_fixtures import pki
from tests.support.devices.access.gnoi_images import FileContent, order_of, terms
from tests.support.devices.access.gnoi_peer import NEW, OLD, Switch, a_switch
from tests.support.devices.access.gnoi_pki import GnoiPki
from tests.support.waiting import until

pytestmark = [pytest.mark.peers, pytest.mark.slow]

__all__ = ["pki"]

CLOCK = SystemClock()


async def install(switch: Switch, package: Package, *, standby: bool = False, version: str = "17.18.03") -> CallOutcome:
    order = order_of(package, standby=standby, version=version)
    async with open_gnoi_session(switch.target, clock=CLOCK) as session:
        return await session.install(order, FileContent(package.path), limits=terms())


async def activate(switch: Switch, version: str, *, standby: bool = False, no_reboot: bool = False) -> CallOutcome:
    async with open_gnoi_session(switch.target, clock=CLOCK) as session:
        return await session.activate(version, standby=standby, no_reboot=no_reboot)


async def running(switch: Switch) -> str:
    try:
        async with open_gnoi_session(switch.target, clock=CLOCK) as session:
            return (await session.verify()).version
    except GnoiUnavailable:
        return ""


async def until_it_runs(switch: Switch, version: str) -> None:
    async def runs() -> bool:
        return await running(switch) == version

    await until(runs, what=f"the switch runs {version}", timeout_s=30)


@pytest.fixture(scope="module")
def package(tmp_path_factory: pytest.TempPathFactory) -> Package:
    return write_package(tmp_path_factory.mktemp("image") / "image.bin", NEW, filler=700_000)


async def test_verify_says_what_runs(tmp_path: Path, pki: GnoiPki) -> None:
    async with a_switch(tmp_path, pki) as switch, open_gnoi_session(switch.target, clock=CLOCK) as session:
        seen = await session.verify()
    assert (seen.version, seen.fail_message, seen.individual_installs) == (OLD, "", False)
    assert seen.standby == StandbySupervisor(StandbyState.UNSUPPORTED)


@pytest.mark.parametrize(
    ("layout", "standby", "expected"),
    [
        ("whole", "ready", StandbySupervisor(StandbyState.READY, "R1", OLD)),
        ("individual", "ready", StandbySupervisor(StandbyState.READY, "R1", OLD)),
        ("individual", "unavailable", StandbySupervisor(StandbyState.UNAVAILABLE)),
        ("whole", "absent", StandbySupervisor(StandbyState.NON_EXISTENT)),
    ],
)
async def test_verify_says_how_the_standby_is(
    layout: str, standby: str, expected: StandbySupervisor, tmp_path: Path, pki: GnoiPki
) -> None:
    async with a_switch(tmp_path, pki, supervisors=2, layout=layout, standby=standby) as switch:
        async with open_gnoi_session(switch.target, clock=CLOCK) as session:
            seen = await session.verify()
    assert (seen.standby, seen.individual_installs) == (expected, layout == "individual")


async def test_an_image_is_installed_and_boots(tmp_path: Path, pki: GnoiPki, package: Package) -> None:
    reported: list[InstallProgress] = []
    async with a_switch(tmp_path, pki, progressBytes=100_000) as switch:
        async with open_gnoi_session(switch.target, clock=CLOCK) as session:
            outcome = await session.install(
                order_of(package), FileContent(package.path), limits=terms(tell=reported.append)
            )
        assert outcome == CallAccepted(NEW, package.size)
        assert reported[-1].sent_bytes == package.size
        assert 0 < max(each.received_bytes for each in reported) <= package.size
        assert await activate(switch, NEW) == CallAccepted()
        await until_it_runs(switch, NEW)
        assert switch.mutations == [
            ("Install", {"version": "17.18.03", "standby": False, "size": package.size}),
            ("Activate", {"version": NEW, "standby": False, "noReboot": False}),
        ]
        assert switch.device["autoAbort"] is not None


async def test_an_activation_without_reboot_waits_for_the_next_boot(
    tmp_path: Path, pki: GnoiPki, package: Package
) -> None:
    async with a_switch(tmp_path, pki) as switch:
        await install(switch, package)
        assert await activate(switch, NEW, no_reboot=True) == CallAccepted()
        assert (await running(switch), switch.device["pending"]) == (OLD, NEW)


async def test_a_package_that_is_there_is_not_sent_again(tmp_path: Path, pki: GnoiPki, package: Package) -> None:
    async with a_switch(tmp_path, pki) as switch:
        await install(switch, package)
        assert await install(switch, package, version="17.18.03.0") == CallAccepted(NEW, 0)


async def test_each_supervisor_is_installed_and_activated_on_its_own(
    tmp_path: Path, pki: GnoiPki, package: Package
) -> None:
    async with a_switch(tmp_path, pki, supervisors=2, layout="individual") as switch:
        assert await install(switch, package) == CallAccepted(NEW, package.size)
        # The standby gets it from the active one: nothing is sent.
        assert await install(switch, package, standby=True) == CallAccepted(NEW, 0)
        assert await activate(switch, NEW, standby=True) == CallAccepted()

        async def standby_runs_it() -> bool:
            async with open_gnoi_session(switch.target, clock=CLOCK) as session:
                seen = await session.verify()
            return seen.standby == StandbySupervisor(StandbyState.READY, "R1", NEW) and seen.version == OLD

        await until(standby_runs_it, what="the standby runs it and the active one does not", timeout_s=30)
        assert await activate(switch, NEW) == CallAccepted()
        await until_it_runs(switch, NEW)


@pytest.mark.parametrize(
    ("members", "kind", "words"),
    [
        ({"sha256": "0" * 64}, "INTEGRITY_FAIL", "digest"),
        ({"incompatible": True}, "INCOMPATIBLE", "is for"),
        ({"platform": "N9K"}, "INCOMPATIBLE", "N9K"),
    ],
)
async def test_a_package_that_the_device_does_not_want_is_refused_with_its_words(
    members: dict[str, object], kind: str, words: str, tmp_path: Path, pki: GnoiPki
) -> None:
    package = write_package(tmp_path / "bad.bin", NEW, filler=300_000, **members)
    async with a_switch(tmp_path, pki) as switch:
        outcome = await install(switch, package)
    assert isinstance(outcome, CallRejected)
    assert (outcome.kind, outcome.sent_bytes) == (kind, package.size)
    assert words in outcome.message


async def test_what_is_no_package_is_refused(tmp_path: Path, pki: GnoiPki, package: Package) -> None:
    path = tmp_path / "other.bin"
    path.write_bytes(bytes(300_000))
    other = Package(path, "", 300_000, hashlib.sha256(bytes(300_000)).hexdigest())
    async with a_switch(tmp_path, pki) as switch:
        outcome = await install(switch, other)
    assert isinstance(outcome, CallRejected)
    assert outcome.kind == "PARSE_FAIL"


@pytest.mark.parametrize(
    ("members", "standby", "kind"),
    [
        ({"operation": {"kind": "add", "by": "somebody else", "startedAt": 1}}, False, "INSTALL_IN_PROGRESS"),
        ({}, True, "NOT_SUPPORTED_ON_BACKUP"),
        (
            {"supervisors": [{"slot": "R0", "role": "active", "flashFree": 1000, "running": OLD, "next": OLD}]},
            False,
            "TOO_LARGE",
        ),
    ],
    ids=["another install", "standby flag", "no room"],
)
async def test_an_install_that_cannot_begin_is_refused_before_anything_is_sent(
    members: dict[str, object], standby: bool, kind: str, tmp_path: Path, pki: GnoiPki, package: Package
) -> None:
    async with a_switch(tmp_path, pki) as switch:
        switch.set(**members)
        outcome = await install(switch, package, standby=standby)
    assert isinstance(outcome, CallRejected)
    assert (outcome.kind, outcome.sent_bytes) == (kind, 0)


async def test_a_version_that_is_not_there_cannot_be_activated(tmp_path: Path, pki: GnoiPki) -> None:
    async with a_switch(tmp_path, pki) as switch:
        outcome = await activate(switch, NEW)
        assert isinstance(outcome, CallRejected)
        assert outcome.kind == "NON_EXISTENT_VERSION"
        refused = await activate(switch, OLD, standby=True)
        assert isinstance(refused, CallRejected)
        assert refused.kind == "NOT_SUPPORTED_ON_BACKUP"
        assert await activate(switch, OLD) == CallAccepted()


async def test_a_session_sends_one_changing_call(tmp_path: Path, pki: GnoiPki) -> None:
    async with a_switch(tmp_path, pki) as switch, open_gnoi_session(switch.target, clock=CLOCK) as session:
        await session.activate(OLD, standby=False, no_reboot=False)
        with pytest.raises(InternalError):
            await session.activate(OLD, standby=False, no_reboot=True)
        assert len(switch.mutations) == 1


async def test_an_install_without_a_version_is_never_sent(tmp_path: Path, pki: GnoiPki, package: Package) -> None:
    async with a_switch(tmp_path, pki) as switch:
        with pytest.raises(InternalError):
            await install(switch, package, version="")
        assert switch.mutations == []


async def test_a_device_that_is_not_provisioned_says_so_in_reads_and_changes(tmp_path: Path, pki: GnoiPki) -> None:
    async with a_switch(tmp_path, pki) as switch:
        switch.set(provisioned=False)
        async with open_gnoi_session(switch.target, clock=CLOCK) as session:
            with pytest.raises(GnoiNotProvisioned) as caught:
                await session.verify()
            assert caught.value.code is ErrorCode.GNOI_NOT_PROVISIONED
            outcome = await session.activate(OLD, standby=False, no_reboot=True)
    assert isinstance(outcome, CallRejected)
    assert outcome.kind == "NOT_PROVISIONED"


async def test_a_login_that_is_wrong_is_distinguished_and_never_shown(tmp_path: Path, pki: GnoiPki) -> None:
    async with a_switch(tmp_path, pki) as switch:
        target = switch.target
        wrong = GnoiTarget(target.address, target.port, tls=target.tls, login=Login("network-author", "not-the-one"))
        async with open_gnoi_session(wrong, clock=CLOCK) as session:
            with pytest.raises(BlockedError) as caught:
                await session.verify()
    assert caught.value.code is ErrorCode.GNOI_NOT_AUTHORISED
    assert "not-the-one" not in f"{caught.value} {wrong!r}"


async def test_a_wrong_password_counts_for_its_account(
    tmp_path: Path, pki: GnoiPki, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("gitops_ctl.devices.access.accounts.plan.SECOND_TRY_S", 0)
    async with a_switch(tmp_path, pki) as switch, SharedAccount(CLOCK).install() as site:
        codes = []
        for endpoint in site.start(range(3)):
            with pytest.raises(BlockedError) as caught:
                async with open_gnoi_session(replace(switch.target, login=endpoint.login), clock=CLOCK) as session:
                    await session.verify()
            codes.append(caught.value.code)
    assert codes == [ErrorCode.GNOI_NOT_AUTHORISED] + [ErrorCode.DEVICE_CREDENTIAL_REFUSED] * 2


async def test_a_login_goes_over_tls_only(tmp_path: Path, pki: GnoiPki) -> None:
    async with a_switch(tmp_path, pki) as switch, open_gnoi_session(switch.target, clock=CLOCK) as session:
        await session.verify()
        assert {"username", "password"} <= switch.side.guard.metadata
    async with a_switch(tmp_path, None) as switch:
        plain = GnoiTarget("127.0.0.1", switch.target.port, login=Login("network-author", "secret"))
        async with open_gnoi_session(plain, clock=CLOCK) as session:
            assert (await session.verify()).version == OLD
        assert not {"username", "password"} & switch.side.guard.metadata


async def test_a_call_that_the_device_does_not_have_is_unsupported(tmp_path: Path, pki: GnoiPki) -> None:
    async with a_switch(tmp_path, pki) as switch:
        switch.fault("error", on="Verify", code="UNIMPLEMENTED")
        async with open_gnoi_session(switch.target, clock=CLOCK) as session:
            with pytest.raises(GnoiUnsupported) as caught:
                await session.verify()
    assert caught.value.code is ErrorCode.GNOI_UNSUPPORTED


async def test_an_answer_without_a_version_cannot_be_used(tmp_path: Path, pki: GnoiPki) -> None:
    async with a_switch(tmp_path, pki) as switch:
        switch.set(running="")
        async with open_gnoi_session(switch.target, clock=CLOCK) as session:
            with pytest.raises(BlockedError) as caught:
                await session.verify()
    assert caught.value.code is ErrorCode.GNOI_ANSWER_UNUSABLE


async def test_a_device_that_reboots_does_not_answer(tmp_path: Path, pki: GnoiPki) -> None:
    async with a_switch(tmp_path, pki, rebootS=3600.0) as switch:
        switch.set(packages=[{"version": NEW, "state": "added", "file": "", "addedAt": 0}])
        await activate(switch, NEW)

        async def is_away() -> bool:
            return not await running(switch)

        await until(is_away, what="the switch is away", timeout_s=30)
        with pytest.raises(GnoiUnavailable) as caught:
            async with open_gnoi_session(switch.target, clock=CLOCK):
                pass
    assert caught.value.code is ErrorCode.GNOI_UNAVAILABLE
    assert "refused" in str(caught.value)


@pytest.mark.parametrize(
    ("found", "desired", "expected"),
    [
        ("17.18.03", "17.18.03", True),
        ("17.18.03.0.5496", "17.18.03", True),
        ("17.18.031", "17.18.03", False),
        ("17.18.03a", "17.18.03", False),
        ("17.18", "17.18.03", False),
        ("17.18.03", "", False),
    ],
)
def test_a_version_matches_when_it_is_the_same_or_longer_by_parts(found: str, desired: str, expected: bool) -> None:
    assert matches_target(found, desired) is expected


async def test_many_sessions_leave_no_thread_and_no_connection(tmp_path: Path, pki: GnoiPki) -> None:
    def used() -> tuple[int, int]:
        return len(list(Path("/proc/self/task").iterdir())), len(list(Path("/proc/self/fd").iterdir()))

    async def some(count: int) -> None:
        for number in range(count):
            async with open_gnoi_session(switch.target, clock=CLOCK) as session:
                if number % 3:
                    await session.verify()
            with pytest.raises(GnoiUnavailable):
                async with open_gnoi_session(nobody, clock=CLOCK):
                    pass

    (port,) = pick_ports(1)
    nobody = GnoiTarget("127.0.0.1", port, tls=pki.material())
    async with a_switch(tmp_path, pki) as switch:
        await some(5)
        before = used()
        await some(40)

        async def are_as_before() -> bool:
            threads, files = used()
            return threads <= before[0] + 4 and files <= before[1] + 4

        await until(are_as_before, what=f"threads and files are as before ({before}, now {used()})", timeout_s=30)


async def test_a_file_has_a_digest_only_if_it_was_read_to_its_end(tmp_path: Path, pki: GnoiPki) -> None:
    content, limiter = bytes(range(256)) * 600, terms().limiter
    async with a_switch(tmp_path, pki) as switch, open_gnoi_session(switch.target, clock=CLOCK) as session:
        with switch.side.file.change() as device:
            put_file(device, "a.bin", content, now=0)
            device["faults"].append({"for": "gnoi", "kind": "silent-end", "on": "Get:end"})
        with pytest.raises(GnoiUnavailable):
            await session.hash_file("flash:a.bin", limiter=limiter)
        assert await session.hash_file("flash:a.bin", limiter=limiter) == hashlib.sha256(content).hexdigest()
