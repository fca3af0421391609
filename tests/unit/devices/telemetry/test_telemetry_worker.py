"""IOSXETelemetries under the real network worker, in virtual time. tests/peers has the real gRPC."""

import pytest
import yaml

from gitops_ctl.cli.main import run
from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import BlockedError, Unavailable
from gitops_ctl.devices.access.gnmi.model import Sample, parse_path
from tests.support.api.telemetry import COUNTERS, build_telemetry
from tests.support.devices.config.worker import DEVICE, SECRETS, TELEMETRIES, find_condition, run_with_worker
from tests.support.devices.nodes.harness import DEVICES

pytestmark = pytest.mark.ci


class Streams:
    """Stands for the gNMI client. `error` ends a stream, and `is_silent` stops its samples."""

    def __init__(self, rig):
        self.rig = rig
        self.error = None
        self.is_silent = False
        self.logins = 0
        self.open = 0
        rig.samples = self.subscribe

    async def subscribe(self, _target, request):
        self.logins += 1
        self.open += 1
        try:
            while self.error is None:
                yield [] if self.is_silent else [Sample(parse_path(f"{COUNTERS}/in-octets"), 1)]
                await self.rig.clock.sleep(request.interval_s)
            raise self.error
        finally:
            self.open -= 1


async def start(rig, *subscriptions):
    await rig.admin.patch_merge(f"{DEVICES}/{DEVICE}", {"spec": {"gnoi": {"transportSecurity": "plaintext"}}})
    await rig.admin.create(TELEMETRIES, build_telemetry(*subscriptions, device=DEVICE))


async def look(rig, after_s):
    await rig.clock.sleep(after_s)
    status = (await rig.admin.get(f"{TELEMETRIES}/counters"))["status"]
    return find_condition(status).reason, b"in_octets{" in rig.metrics.render()


def test_a_lost_or_silent_stream_is_not_green_and_its_series_end(tmp_path):
    async def scenario(rig):
        streams = Streams(rig)
        await start(rig)
        assert await look(rig, 40) == ("Streaming", True)
        writes = len(rig.written)
        assert await look(rig, 60) == ("Streaming", True)
        assert [body for body in rig.written[writes:] if b"Streaming" in body] == []

        streams.error = Unavailable("the switch reloads")
        assert await look(rig, 150) == ("StreamLost", False)
        streams.error = None
        assert await look(rig, 310) == ("Streaming", True)
        streams.is_silent = True
        assert await look(rig, 120) == ("NoSamples", False)

        await rig.admin.delete(f"{TELEMETRIES}/counters")
        await rig.clock.sleep(2)
        assert streams.open == 0

    run_with_worker(tmp_path, scenario, read_only=True)


def test_a_rejected_login_is_sent_once_until_the_secret_changes(tmp_path):
    async def scenario(rig):
        streams = Streams(rig)
        streams.error = BlockedError("rejected", code=ErrorCode.GNOI_NOT_AUTHORISED)
        await start(rig, {"paths": [COUNTERS]}, {"paths": ["/components"]})
        assert await look(rig, 900) == ("SubscriptionDenied", False)
        assert streams.logins == 1

        streams.error = None
        await rig.admin.patch_merge(f"{SECRETS}/login", {"stringData": {"password": "another-password"}})
        assert await look(rig, 330) == ("Streaming", True)

    run_with_worker(tmp_path, scenario)


def test_what_keeps_a_subscription_from_starting_is_named(tmp_path):
    async def scenario(rig):
        streams = Streams(rig)
        path = f"{TELEMETRIES}/counters"
        await rig.admin.create(TELEMETRIES, build_telemetry(device="absent"))
        assert await look(rig, 20) == ("DeviceNotFound", False)
        await rig.admin.patch_merge(path, {"spec": {"deviceRef": {"name": DEVICE}}})
        assert await look(rig, 20) == ("CredentialsUnusable", False)
        await rig.admin.patch_merge(path, {"spec": {"subscriptions": [{"paths": ["/a["]}]}})
        assert await look(rig, 20) == ("InvalidSubscription", False)
        assert streams.logins == 0

    run_with_worker(tmp_path, scenario)


@pytest.mark.parametrize(
    ("spec", "subscription", "named"),
    [
        ({}, {"preservePathPrefix": True}, ""),
        ({"output": {"signal": ["logs"]}}, {}, "output"),
        ({}, {"heartbeatInterval": "1m"}, "heartbeatInterval"),
        ({}, {"streamMode": "ON_CHANGE"}, "streamMode"),
        ({}, {"sampleInterval": 30}, "sampleInterval"),
    ],
)
def test_check_refuses_another_field_by_name(tmp_path, monkeypatch, capsys, spec, subscription, named):
    document = build_telemetry({"paths": [COUNTERS], "sampleInterval": 30_000_000_000, **subscription})
    document["spec"] |= spec
    document["metadata"]["namespace"] = "network"
    (tmp_path / "telemetry.yaml").write_text(yaml.safe_dump(document))
    monkeypatch.chdir(tmp_path)

    code = run(["check", "--no-cache", "."])

    printed = "".join(capsys.readouterr())
    assert (code, printed.count("error GC"), named in printed) == (int(bool(named)), int(bool(named)), True), printed
