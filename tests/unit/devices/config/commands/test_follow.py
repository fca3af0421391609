"""`gitops-ctl follow`, against a cluster whose objects change as a script says, in virtual time."""

import json
import re
import subprocess
from contextlib import asynccontextmanager
from datetime import UTC, datetime
from types import SimpleNamespace

import pytest
import yaml

from gitops_ctl.api.names import ANNOTATION_ALLOW_OUTAGE, ANNOTATION_REQUESTED_AT, REQUEST_FOR_SECRET
from gitops_ctl.cli.commands import follow as command
from gitops_ctl.cli.kinds import GIT_SOURCE, IOSXE_CONFIG, SYNC
from gitops_ctl.core.errors import Forbidden
from tests.support.devices.config.nac_checkout import DEVICES, GROUP

pytestmark = pytest.mark.ci

SOURCE_PATH, SYNC_PATH = GIT_SOURCE.path("net", "main"), SYNC.path("net", "main")


def git(*arguments):
    return subprocess.run(["git", *arguments], check=True, capture_output=True, text=True).stdout.strip()


def build_ready(status, reason="Succeeded", generation=1):
    return {"type": "Ready", "status": status, "reason": reason, "observedGeneration": generation}


class Cluster:
    """The client and its clock. Each sleep runs the next step of `script`; requests are answered with the first."""

    def __init__(self, old):
        self.clock, self.now_s, self.script, self.requested, self.is_read_only = self, 0.0, [], [], False
        self.old, self.new = old, git("rev-parse", "HEAD")
        specs = {
            SOURCE_PATH: {"ref": {"branch": "main"}, "trust": {"root": {"commit": old}}},
            SYNC_PATH: {"sourceRef": {"name": "main"}, "path": "site"},
        }
        metadata = {"namespace": "net", "name": "main", "generation": 1}
        self.objects = {path: {"metadata": dict(metadata), "spec": spec, "status": {}} for path, spec in specs.items()}
        self.accept(old)
        for name in ("sw1", "sw2"):
            self.set_device(name, "Applied", commit=old, generation=1)

    def set_status(self, path, **status):
        self.objects[path]["status"] |= status

    def accept(self, commit):
        ready = [build_ready("True")]
        self.set_status(SOURCE_PATH, observed={"revision": commit}, accepted={"revision": commit}, conditions=ready)
        self.set_status(SYNC_PATH, lastAttemptedRevision=commit, lastAppliedRevision=commit, conditions=ready)

    def set_device(self, name, result="", *, commit="", generation=2, policy="revert", **grant):
        status = {
            "observedGeneration": generation,
            "phase": "InSync" if result or policy == "report" else "Pending",
            "conditions": [build_ready("True", generation=generation)],
            "grant": {"generation": generation, "commit": commit or self.new, "state": "Waiting", **grant},
            "outcome": {"generation": generation if result else 1, "result": result or "Applied"},
        }
        self.objects[IOSXE_CONFIG.path("net", name)] = {
            "apiVersion": "config.cisco.vk/v1alpha1",
            "kind": "IOSXEConfig",
            "metadata": {"namespace": "net", "name": name, "generation": generation},
            "spec": {"driftPolicy": policy, "deviceRef": {"name": name}},
            "status": status,
        }

    def wall(self):
        return datetime(2026, 1, 1, tzinfo=UTC)

    def boot_s(self):
        return self.now_s

    async def sleep(self, seconds):
        self.now_s += seconds
        if self.script:
            self.script.pop(0)()
        for path in self.requested:
            token = self.objects[path]["metadata"]["annotations"][ANNOTATION_REQUESTED_AT]
            self.set_status(path, lastHandledReconcileAt=token)

    async def find(self, path):
        return json.loads(json.dumps(self.objects.get(path)))

    get = find

    async def list_all(self, path):
        kind = path.rpartition("/")[2]
        return SimpleNamespace(items=[obj for name, obj in self.objects.items() if f"/{kind}/" in name])

    async def collect(self, path, *, keep, **_options):
        return SimpleNamespace(items=list(map(keep, (await self.list_all(path)).items)))

    async def patch_merge(self, path, body, **_options):
        if self.is_read_only:
            raise Forbidden("may only read")
        self.requested.append(path)
        self.objects[path]["metadata"] |= body["metadata"]
        return self.objects[path]


@pytest.fixture
def cluster(resolved, monkeypatch):
    old = git("rev-parse", "HEAD")
    resolved.edit(GROUP, "users", "staff")
    resolved.resolve()
    resolved.commit()
    made = Cluster(old)

    @asynccontextmanager
    async def connect(_target):
        yield made

    monkeypatch.setattr(command, "connect", connect)
    return made


def follow(checkout, *arguments):
    """Return the exit code, the result, and the stage or reason of each object."""
    done = checkout.run("follow", "--timeout", "60", "-o", "json", *arguments)
    steps = (*done.json["objects"], *done.json["devices"])
    return (
        done.code,
        done.json["result"],
        [step["reason"] if step["stage"] == "Blocked" else step["stage"] for step in steps],
    )


def test_each_stage_and_each_long_wait_is_printed_once_until_the_commit_has_landed(resolved, cluster):
    cluster.script = [
        lambda: cluster.accept(cluster.new),
        lambda: cluster.set_device("sw1", "Applied"),
        lambda: cluster.set_device("sw2", reason="CanaryPending"),
        *[lambda: None] * 40,
        lambda: cluster.set_device("sw2", "Applied"),
    ]
    done = resolved.run("follow")
    stages = [" ".join(line.split()[:3]) for line in done.out.splitlines() if line.startswith("sw")]
    assert stages == ["sw1: Applied", "sw2: Waiting (CanaryPending)", "sw2: Applied"]
    assert (done.code, cluster.requested) == (0, [SOURCE_PATH, SYNC_PATH])


@pytest.mark.parametrize(("polls", "code"), [(40, 0), (80, 1)])
def test_a_missing_device_is_a_stop_only_after_the_time_that_a_replacement_may_take(resolved, cluster, polls, code):
    cluster.accept(cluster.new)
    cluster.set_device("sw1", "Applied")
    cluster.set_device("sw2", reason="DeviceNotFound")
    cluster.script = [*[lambda: None] * polls, lambda: cluster.set_device("sw2", "Applied")]
    done = resolved.run("follow")
    assert (done.code, "DeviceNotFound" in done.out) == (code, bool(code))


def test_the_success_of_an_older_commit_or_generation_is_not_taken(resolved, cluster):
    cluster.accept(cluster.new)
    cluster.set_device("sw2", reason="PlanPending")
    assert follow(resolved) == (3, "TimedOut", ["Accepted", "Applied", "Waiting", "Waiting"])


def test_a_commit_that_is_not_pushed_is_told_after_a_fetch_and_never_guessed(resolved, cluster):
    assert follow(resolved) == (1, "Stopped", ["NotPushed"])
    cluster.is_read_only = True
    assert follow(resolved) == (3, "TimedOut", ["Waiting"])


def test_a_rejected_commit_does_not_land_even_after_its_recovery(resolved, cluster):
    rejected = cluster.new
    conditions = [build_ready("False", "Unsigned")]
    cluster.set_status(
        SOURCE_PATH, observed={"revision": rejected}, rejected={"commit": rejected}, conditions=conditions
    )
    assert follow(resolved) == (1, "Stopped", ["Unsigned"])
    resolved.write({"README.md": "recovery"})
    resolved.commit()
    cluster.accept(recovery := git("rev-parse", "HEAD"))
    record = {"commit": recovery, "base": cluster.old, "reason": "Unsigned"}
    cluster.set_status(SOURCE_PATH, rejected={}, accepted={"revision": recovery, "recoveries": [record]})
    assert follow(resolved, rejected) == (1, "Stopped", ["Unsigned"])
    assert follow(resolved) == (3, "TimedOut", ["Accepted", "Applied", "Waiting", "Waiting"])


def test_a_rollback_and_the_halt_after_it_fail(resolved, cluster):
    cluster.accept(cluster.new)
    cluster.set_device("sw1", "RolledBack")
    cluster.set_device("sw2", state="Halted", reason="CommitFailed")
    assert follow(resolved) == (1, "Stopped", ["Accepted", "Applied", "RolledBack", "Halted"])


def test_a_device_that_needs_a_person_fails_unless_that_clears_at_once(resolved, cluster):
    cluster.accept(cluster.new)
    cluster.set_device("sw1", "Applied")
    cluster.set_device("sw2", reason="ConsentRequired")
    assert follow(resolved) == (1, "Stopped", ["Accepted", "Applied", "Applied", "ConsentRequired"])
    cluster.script = [lambda: None, lambda: cluster.set_device("sw2", "Applied")]
    assert follow(resolved)[:2] == (0, "Landed")


def test_a_device_that_is_only_compared_is_no_success(resolved, cluster):
    cluster.accept(cluster.new)
    cluster.set_device("sw1", "Applied")
    cluster.set_device("sw2", policy="report", state="ReadOnly", reason="ReportOnly")
    assert follow(resolved) == (2, "NotWritten", ["Accepted", "Applied", "Applied", "Compared"])


@pytest.mark.parametrize(("file", "expected"), [("site/sw1.yaml", (1, "Stopped")), ("site/other.yaml", (0, "Landed"))])
def test_only_a_held_object_of_this_commit_stops_it(resolved, cluster, file, expected):
    cluster.accept(cluster.new)
    held = [{"object": "X", "reason": "ApplyRefused", "file": file}]
    conditions = [build_ready("False", "ObjectsHeld")]
    cluster.set_status(SYNC_PATH, lastAppliedRevision=cluster.old, held=held, conditions=conditions)
    cluster.set_device("sw2", "Applied")
    if file != "site/sw1.yaml":
        cluster.set_device("sw1", "Applied")
    assert follow(resolved)[:2] == expected


def test_a_stale_commit_does_not_land_and_a_range_covers_earlier_commits(resolved, cluster):
    resolved.edit(GROUP, "staff", "guests")
    resolved.commit()
    cluster.accept(git("rev-parse", "HEAD"))
    assert follow(resolved) == (1, "Stale", ["Accepted"])
    cluster.set_device("sw1", "Failed")
    cluster.set_device("sw2", "Applied")
    assert follow(resolved, "HEAD~2..") == (1, "Stopped", ["Accepted", "Applied", "Failed", "Applied"])


def test_a_device_that_needs_a_person_does_not_end_it_while_others_are_written(resolved, cluster):
    cluster.accept(cluster.new)
    held = [{"object": "X", "reason": "ApplyRefused", "file": "site/sw1.yaml"}]
    conditions = [build_ready("False", "ObjectsHeld")]
    cluster.set_status(SYNC_PATH, lastAppliedRevision=cluster.old, held=held, conditions=conditions)
    cluster.set_device("sw2", reason="SlotPending")
    cluster.script = [*[lambda: None] * 60, lambda: cluster.set_device("sw2", "Applied")]
    code, result, stages = follow(resolved)
    assert (code, result, stages[-1]) == (1, "Stopped", "Applied")


def test_an_obstacle_that_clears_at_once_is_not_printed(resolved, cluster):
    cluster.accept(cluster.new)
    cluster.set_device("sw1", "Applied")
    cluster.set_device("sw2", reason="ConsentRequired")
    cluster.script = [lambda: None, lambda: cluster.set_device("sw2", "Applied")]
    done = resolved.run("follow")
    assert (done.code, "ConsentRequired" in done.out) == (0, False)


@pytest.mark.parametrize(("schedule", "waits"), [("0 0 4 1 *", False), ("5 0 * * *", True)])
def test_it_waits_only_for_a_window_that_opens_in_time(resolved, cluster, schedule, waits):
    cluster.accept(cluster.new)
    cluster.objects[SYNC_PATH]["spec"]["windows"] = [{"kind": "Allow", "schedule": schedule, "duration": "1h"}]
    for name in ("sw1", "sw2"):
        cluster.set_device(name, reason="WindowClosed")
    assert (resolved.run("follow", "--timeout", "600").code, cluster.now_s > 60) == (3, waits)


@pytest.mark.parametrize("reason", ["WritesPaused", "Suspended"])
def test_a_held_device_ends_it_with_the_reason(resolved, cluster, reason):
    cluster.accept(cluster.new)
    cluster.set_device("sw1", "Applied")
    cluster.set_device("sw2", reason=reason)
    assert follow(resolved) == (1, "Stopped", ["Accepted", "Applied", "Applied", reason])


@pytest.mark.parametrize("is_in_message", [True, False])
@pytest.mark.parametrize(
    ("reason", "words"), [("WritesPaused", "resume sw2"), ("ConsentRequired", "consent waiting --only outage")]
)
def test_the_command_that_ends_a_hold_is_printed_once(resolved, cluster, reason, words, is_in_message):
    cluster.accept(cluster.new)
    cluster.set_device("sw1", "Applied")
    outage = {"outageCommits": [cluster.new]} if reason == "ConsentRequired" else {}
    cluster.set_device("sw2", reason=reason, message=f"run `gitops-ctl {words}`" if is_in_message else "", **outage)

    assert resolved.run("follow").out.count(words) == 1
    assert words in resolved.run("follow", "-o", "json").json["devices"][-1]["nextStep"]


def test_a_new_secret_is_followed_on_a_device_that_the_commit_does_not_change(resolved, cluster):
    cluster.accept(cluster.new)
    for name in ("sw1", "sw2", "sw3"):
        cluster.set_device(name, "Applied")
    path, token = IOSXE_CONFIG.path("net", "sw3"), f"{REQUEST_FOR_SECRET}1"
    cluster.objects[path]["metadata"]["annotations"] = {ANNOTATION_REQUESTED_AT: token}
    assert follow(resolved) == (3, "TimedOut", ["Accepted", *["Applied"] * 3, "Waiting"])
    cluster.script = [*[lambda: None] * 9, lambda: cluster.set_status(path, lastHandledReconcileAt=token)]
    assert follow(resolved) == (0, "Landed", ["Accepted", *["Applied"] * 4])


def test_a_rollback_and_its_halt_lead_to_the_revert_first(resolved, cluster):
    cluster.accept(cluster.new)
    cluster.set_device("sw1", "RolledBack", state="Granted", reason="RetryAllowed")
    failure = {"phase": "Failed", "conditions": [build_ready("False", generation=2)]}
    cluster.set_status(IOSXE_CONFIG.path("net", "sw1"), **failure, history=[{"result": "RolledBack"}])
    halt = {"commit": cluster.new, "config": "net/sw1"}
    cluster.set_device("sw2", state="Halted", reason="CommitFailed", message="`gitops-ctl reconcile`", halt=halt)
    devices = resolved.run("follow", "-o", "json").json["devices"]
    failed, halted = (re.findall("`(.*?)`", device["message"] + device["nextStep"]) for device in devices)
    revert = f"git revert -m 1 --no-commit {cluster.new[:12]} && gitops-ctl commit"
    assert failed == [revert, "gitops-ctl transcript sw1 -n net", "gitops-ctl reconcile sw1 -n net"]
    assert halted == [revert, "gitops-ctl explain device/sw1 -n net"]


def test_a_range_follows_a_device_whose_change_it_takes_back(resolved, cluster):
    resolved.edit(GROUP, "staff", "users")
    resolved.resolve()
    resolved.commit()
    back = git("rev-parse", "HEAD")
    cluster.accept(back)
    cluster.set_device("sw1", commit=back, generation=3)

    assert follow(resolved, "HEAD~2..") == (3, "TimedOut", ["Accepted", "Applied", "Waiting", "Applied"])


def list_devices(checkout):
    """Return the exit code, and the stage of each device."""
    done = checkout.run("follow", "--timeout", "60", "-o", "json")
    return done.code, {step["name"]: step["stage"] for step in done.json["devices"]}


def consent_to_outage(checkout, cluster):
    """Commit a consent in the file of sw1 alone."""
    config = yaml.safe_load(checkout.read_files("site")["site/sw1.yaml"])
    config["metadata"].setdefault("annotations", {})[ANNOTATION_ALLOW_OUTAGE] = "sw1:vlan-10"
    checkout.write({"site/sw1.yaml": yaml.safe_dump(config)})
    checkout.commit()
    cluster.accept(consent := git("rev-parse", "HEAD"))
    return consent


@pytest.mark.parametrize(("result", "code"), [("Applied", 0), ("RolledBack", 1)])
def test_a_consent_is_followed_to_each_device_of_the_held_commit(resolved, cluster, result, code):
    consent = consent_to_outage(resolved, cluster)
    cluster.set_device("sw1", "Applied")
    cluster.set_device("sw2", reason="BudgetExhausted", releasedBy=consent)
    cluster.set_device("sw3", "Applied", commit=cluster.old)
    cluster.set_device("sw4", commit=cluster.old, reason="WritesPaused")
    cluster.script = [*[lambda: None] * 24, lambda: cluster.set_device("sw2", result, releasedBy=consent)]

    expected = (code, {"sw1": "Applied", "sw2": result})
    assert list_devices(resolved) == expected
    assert list_devices(resolved) == expected, "the same once all is over"


@pytest.mark.parametrize("is_released", [True, False])
def test_a_fix_waits_only_for_the_earlier_writes_that_it_has_released(resolved, cluster, is_released):
    resolved.edit(DEVICES, "name: operator", "name: admin")
    resolved.resolve()
    resolved.commit()
    fix = git("rev-parse", "HEAD")
    cluster.accept(fix)
    records = [{"commit": commit, "result": "Current"} for commit in (fix, cluster.new)]
    release = {"releasedBy": fix} if is_released else {}
    cluster.set_device("sw1", commit=fix, commits=records)
    cluster.set_device("sw2", reason="OtherWriteBlocked")
    cluster.set_device("sw3", reason="WindowClosed")
    cluster.script = [
        lambda: cluster.set_device("sw2", reason="OtherWriteFirst", **release),
        lambda: cluster.set_device("sw1", "Applied", commit=fix, commits=records),
        *[lambda: None] * 24,
        lambda: cluster.set_device("sw2", "Applied", **release),
    ]

    written = ("sw1", "sw2") if is_released else ("sw1",)
    assert list_devices(resolved) == (0, dict.fromkeys(written, "Applied"))


@pytest.mark.parametrize("reason", ["GroupPending", "PlanPending"])
def test_a_consent_does_not_wait_for_the_stuck_write_of_another_commit(resolved, cluster, reason):
    consent = consent_to_outage(resolved, cluster)
    cluster.set_device("sw1", "Applied")
    cluster.set_device("sw2", "Applied", releasedBy=consent)
    cluster.set_device("sw3", commit=cluster.old, reason=reason)

    assert list_devices(resolved) == (0, {"sw1": "Applied", "sw2": "Applied"})


def test_a_later_change_of_a_released_device_is_not_followed(resolved, cluster):
    consent = consent_to_outage(resolved, cluster)
    later = "c" * 40
    records = [
        {"commit": later, "result": "Current"},
        {"commit": cluster.new, "result": "Applied", "releasedBy": consent},
    ]
    cluster.set_device("sw1", "Applied")
    cluster.set_device("sw2", "RolledBack", commit=later, commits=records)

    assert list_devices(resolved) == (0, {"sw1": "Applied", "sw2": "Applied"})


def test_a_released_device_behind_a_closed_window_does_not_use_up_the_timeout(resolved, cluster):
    consent = consent_to_outage(resolved, cluster)
    cluster.set_device("sw1", "Applied")
    cluster.set_device("sw2", reason="WindowClosed", releasedBy=consent)

    assert (resolved.run("follow", "--timeout", "600").code, cluster.now_s > 60) == (3, False)


def request_secret(cluster, name, **status):
    path = IOSXE_CONFIG.path("net", name)
    cluster.objects[path]["metadata"]["annotations"] = {ANNOTATION_REQUESTED_AT: f"{REQUEST_FOR_SECRET}1"}
    cluster.set_status(path, lastHandledReconcileAt=f"{REQUEST_FOR_SECRET}1", **status)


@pytest.mark.parametrize("name", ["sw2", "sw3"], ids=["changed by the commit", "not changed"])
def test_a_secret_that_is_held_does_not_stop_a_commit_that_has_landed(resolved, cluster, name):
    cluster.accept(cluster.new)
    for other in ("sw1", "sw2"):
        cluster.set_device(other, "Applied")
    cluster.set_device(name, "Applied", reason="WritesPaused")
    status = {
        "phase": "Pending",
        "conditions": [build_ready("False", "WritesPaused", generation=2)],
        "drift": {"total": 1, "entries": [{"operation": "update", "secret": True}]},
    }
    request_secret(cluster, name, lastAppliedCommit=cluster.new, **status)

    done = resolved.run("follow")
    of_commit, of_secret = done.out.splitlines()[-2:]
    assert done.code == 1
    assert (cluster.new[:12] in of_commit, "landed" in of_commit) == (True, True)
    assert ("secret" in of_secret, "1 blocked" in of_secret) == (True, True)


@pytest.mark.parametrize(("year", "is_named"), [(2000, False), (2200, True)])
def test_a_secret_that_was_written_after_the_commit_is_reported(resolved, cluster, year, is_named):
    cluster.accept(cluster.new)
    for name in ("sw1", "sw2", "sw3"):
        cluster.set_device(name, "Applied")
    write = {"trigger": "SecretRotation", "result": "Applied", "at": f"{year}-01-01T00:00:00Z"}
    request_secret(cluster, "sw3", history=[write])

    code, devices = list_devices(resolved)
    assert (code, "sw3" in devices) == (0, is_named)
