"""`status`, `explain`, `events`, `suspend`, `resume`, `reconcile` and `report` against a running manager."""

import asyncio
import base64
import json
import os
import signal
import sys
from pathlib import Path

import pytest

from gitops_ctl.kube.runtime.events import EventRecorder
from tests.support.cluster.control_plane import ControlPlaneHandle
from tests.support.cluster.controllers import (  # noqa: F401
    ADMIN,
    AUTHOR,
    PLATFORM,
    RunningControllers,
    config_map,
    people,
    running_controllers,
)
from tests.support.runner.cli import CommandResult, run_cli
from tests.support.waiting import until

pytestmark = [pytest.mark.cluster, pytest.mark.slow]


class CliUser:
    """Runs commands in the checkout of a tenant."""

    def __init__(self, harness: RunningControllers, plane: ControlPlaneHandle) -> None:
        self.harness = harness
        self._plane = plane

    async def __call__(self, *arguments: str, anywhere: Path | None = None) -> CommandResult:
        cwd = anywhere or self.harness.repo.path
        return await run_cli(*arguments, "-n", self.harness.namespace, kubeconfig=self._plane.kubeconfig, cwd=cwd)


@pytest.fixture
def shell(harness: RunningControllers, control_plane: ControlPlaneHandle) -> CliUser:
    return CliUser(harness, control_plane)


async def test_status_is_0_when_all_is_ready_and_names_revision_and_reason(
    harness: RunningControllers, shell: CliUser
) -> None:
    done = await shell("status")
    assert (done.code, done.err) == (0, "")
    rows = [line.split() for line in done.out.splitlines()[1:]]
    assert [row[:6] for row in rows] == [
        ["GitSource", harness.namespace, "network", "True", "Succeeded", harness.root[:12]],
        ["Sync", harness.namespace, "site", "True", "Succeeded", harness.root[:12]],
    ]
    assert (await shell("status", "-o", "name")).out == "gitsource/network\nsync/site\n"


async def test_status_reports_which_commit_is_rejected_why_and_by_which_rule(
    harness: RunningControllers, shell: CliUser
) -> None:
    commit = harness.push({"site/base.yaml": config_map("base", "2")}, by=AUTHOR)
    await harness.until_reason("PathNotAuthorised")
    done = await shell("status")
    assert done.code == 1
    lines = done.out.splitlines()
    start = lines.index(f"GitSource/{harness.namespace}/network: rejected commit {commit[:12]}")
    assert "gitops-ctl recover revert" in lines[start + 1]
    facts = dict(line.split(maxsplit=1) for line in lines[start + 3 : start + 8])
    assert facts.pop("key:").startswith("SHA256:")
    assert facts == {"reason:": "PathNotAuthorised", "person:": AUTHOR, "path:": "site/base.yaml", "verb:": "edit"}
    item = (await shell("status", "-o", "json")).json["items"][0]
    assert item["rejected"]["commit"] == commit
    assert item["revision"] == harness.root


async def test_status_lists_held_objects_with_their_place(harness: RunningControllers, shell: CliUser) -> None:
    harness.push({"site/broken.yaml": config_map("broken").replace('"1"', "1")})
    await harness.until_reason("ObjectsHeld", sync="site")
    done = await shell("status")
    assert done.code == 1
    held = f"  ConfigMap/{harness.namespace}/broken (site/broken.yaml:7): DocumentInvalid: "
    assert any(line.startswith(held) for line in done.out.splitlines())


async def test_status_watch_shows_each_change_and_ends_with_ctrl_c(
    harness: RunningControllers, control_plane: ControlPlaneHandle
) -> None:
    process = await asyncio.create_subprocess_exec(
        sys.executable,
        "-m",
        "gitops_ctl",
        "status",
        "--watch",
        "-n",
        harness.namespace,
        "--kubeconfig",
        str(control_plane.kubeconfig),
        stdout=asyncio.subprocess.PIPE,
        env={**os.environ, "PYTHONUNBUFFERED": ""},  # a pipe is buffered, as in a user's shell
        # A test run in the background of a shell ignores SIGINT, and its children would too.
        preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL),
    )
    assert process.stdout is not None
    try:
        await _line_with(process.stdout, harness.root[:12])
        commit = harness.push({"site/base.yaml": config_map("base", "2")})
        await _line_with(process.stdout, commit[:12])
        process.send_signal(signal.SIGINT)
        assert await asyncio.wait_for(process.wait(), 30) == 130
    finally:
        if process.returncode is None:
            process.kill()
            await process.wait()


async def _line_with(stream: asyncio.StreamReader, text: str) -> None:
    async with asyncio.timeout(60):
        while text not in (line := (await stream.readline()).decode()):
            assert line, "the command ended"


async def test_explain_in_the_checkout_names_file_commit_signer_and_rule(
    harness: RunningControllers, shell: CliUser
) -> None:
    commit = harness.push({"site/config/a.yaml": config_map("a")}, by=AUTHOR)
    await harness.until_applied(commit)
    name = f"ConfigMap/{harness.namespace}/a"
    done = await shell("explain", name, "-o", "json")
    assert (done.code, done.err) == (0, "")
    facts = done.json
    assert facts["object"] == name
    assert facts["owner"] == f"Sync/{harness.namespace}/site"
    assert facts["accepted"] == commit
    assert facts["file"] == "site/config/a.yaml:2"
    assert facts["drift"] == "none reported"
    assert facts["lastApply"].endswith("Z")
    assert facts["commit"]["commit"] == commit
    text = (await shell("explain", name)).out
    assert AUTHOR in text
    assert "edit" in text
    assert f"{AUTHOR}-role" in text


async def test_explain_reports_the_same_reason_as_the_status_of_a_held_object(
    harness: RunningControllers, shell: CliUser
) -> None:
    await harness.until_applied(harness.push({"site/a.yaml": config_map("a")}))
    harness.push({"site/a.yaml": config_map("a").replace('"1"', "1")})
    await harness.until_reason("ObjectsHeld", sync="site")
    (held,) = (await harness.sync_status("site"))["held"]
    facts = (await shell("explain", held["object"], "-o", "json")).json
    assert facts["held"] == f"{held['reason']}: {held['message']}"
    assert facts["place"] == "site/a.yaml:7"


async def test_explain_reports_why_an_object_was_never_made(harness: RunningControllers, shell: CliUser) -> None:
    harness.push({"site/a.yaml": config_map("a").replace('"1"', "1")})
    await harness.until_reason("ObjectsHeld", sync="site")
    (held,) = (await harness.sync_status("site"))["held"]
    facts = (await shell("explain", held["object"], "-o", "json")).json
    assert (facts["live"], facts["owner"]) == ("absent", f"Sync/{harness.namespace}/site")
    assert facts["held"] == f"{held['reason']}: {held['message']}"


async def test_explain_reports_drift_and_who_made_it(harness: RunningControllers, shell: CliUser) -> None:
    await harness.sync(drift="Report")
    await harness.set_config_map("base", "by hand")

    async def drifted() -> bool:
        return bool((await harness.sync_status("site")).get("drift"))

    await until(drifted, what="the drift is reported")
    facts = (await shell("explain", f"ConfigMap/{harness.namespace}/base", "-o", "json")).json
    assert facts["drift"] == "Changed /data/value somebody"


async def test_explain_outside_of_a_checkout_reports_it_and_the_rest(
    harness: RunningControllers, shell: CliUser, tmp_path: Path
) -> None:
    outside = tmp_path / "outside"
    outside.mkdir()
    facts = (await shell("explain", f"ConfigMap/{harness.namespace}/base", "-o", "json", anywhere=outside)).json
    assert facts["history"].startswith("unavailable: ")
    assert facts["applied"] == harness.root
    stranger = (await shell("explain", f"ConfigMap/{harness.namespace}/kube-root-ca.crt", "-o", "json")).json
    assert stranger["owner"] == "not managed by a Sync"


async def test_events_shows_the_newest_last_and_only_those_of_our_kinds(
    harness: RunningControllers, shell: CliUser
) -> None:
    recorder = EventRecorder(harness.manager, instance="tests")
    running = asyncio.create_task(recorder.run())
    source = await harness.admin.get(harness.source_path)
    other = await harness.admin.get(f"/api/v1/namespaces/{harness.namespace}/configmaps/base")
    try:
        recorder.emit(other, type="Normal", reason="Strange", action="Sync", note="of another kind")
        for number in ("1", "2"):
            recorder.emit(source, type="Warning", reason=f"Refused{number}", action="Verify", note=f"note {number}")

            async def reported(text: str = f"note {number}") -> bool:
                return text in (await shell("events")).out

            await until(reported, what=f"event {number}")
        done = await shell("events")
        name = f"GitSource/{harness.namespace}/network"
        assert [line.split(maxsplit=1)[1].split("   ") for line in done.out.splitlines()[1:]] == [
            ["Warning", "Refused1", name, "note 1"],
            ["Warning", "Refused2", name, "note 2"],
        ]
        newest = await shell("events", "--limit", "1", "-o", "json")
        assert [item["reason"] for item in newest.json["items"]] == ["Refused2"]
    finally:
        running.cancel()
        await asyncio.gather(running, return_exceptions=True)


async def test_a_suspended_sync_applies_nothing_until_it_is_resumed(
    harness: RunningControllers, shell: CliUser
) -> None:
    done = await shell("suspend", "gsync/site")
    assert (done.code, done.out) == (0, f"Sync/{harness.namespace}/site suspended\n")
    asked = await shell("reconcile", "gsync/site")
    assert asked.code == 0
    assert f"note: Sync/{harness.namespace}/site is suspended, so nothing was fetched or applied" in asked.out
    assert "from the last reconcile" in (await shell("status")).out
    await harness.until_reason("Suspended", sync="site")
    commit = harness.push({"site/base.yaml": config_map("base", "2")})
    await harness.until_accepted(commit)
    assert await harness.config_map("base") == "1"
    resumed = await shell("resume", "gsync/site")
    assert resumed.out == f"Sync/{harness.namespace}/site resumed\n"
    await harness.until_applied(commit)


async def test_reconcile_asks_and_waits_for_the_answer(harness: RunningControllers, shell: CliUser) -> None:
    commit = harness.commit({"site/base.yaml": config_map("base", "2")})
    name = f"GitSource/{harness.namespace}/network"
    done = await shell("reconcile", "gsrc/network")
    assert (done.code, done.out) == (0, f"{name} requested\n{name} reconciled\n")
    assert await harness.accepted() == commit
    harness.repo.commit({"site/base.yaml": config_map("base", "unsigned")})
    refused = await shell("reconcile", "gsrc/network")
    assert (refused.code, "Unsigned" in refused.err) == (1, True)
    await harness.stop()
    late = await shell("reconcile", "gsync/site", "--timeout", "0.5")
    assert late.code == 1
    assert "within 0.5 s" in late.err


async def test_the_report_is_one_file_with_the_state_and_no_secret(
    harness: RunningControllers, shell: CliUser, tmp_path: Path
) -> None:
    hidden = "correct-horse-battery"
    data = base64.b64encode(hidden.encode()).decode()
    secret = f"---\napiVersion: v1\nkind: Secret\nmetadata: {{name: login}}\ndata: {{password: {data}}}\n"
    await harness.until_applied(harness.push({"site/login.yaml": secret}))
    refused = harness.push({"site/login.yaml": config_map("x")}, by=AUTHOR)
    await harness.until_reason("PathNotAuthorised")
    file = tmp_path / "report.html"
    done = await shell("report", "--file", str(file))
    assert (done.code, done.out, done.err) == (0, "", f"written to {file}\n")
    page = file.read_text()
    assert refused in page
    assert "PathNotAuthorised" in page
    assert hidden not in page
    assert data not in page
    embedded = json.loads(page.partition('type="application/json">')[2].partition("</script>")[0])
    assert [item["name"] for item in embedded["syncs"]] == ["site"]
    nowhere = await shell("report", "--file", str(tmp_path / "no/such/folder.html"))
    assert (nowhere.code, nowhere.err.splitlines()[0]) == (1, "error GC9002 usage")


@pytest.mark.parametrize(
    ("arguments", "said"),
    [
        (("suspend", "deployment/site"), "is not <kind>/<name>"),
        (("resume", "gsync/none"), "none"),
        (("explain", "Nonsense/a/b/c/d"), "such as ConfigMap/network/site-a"),
        (("explain", "Frobnicator/lab/a"), "Frobnicator"),
    ],
    ids=["kind", "absent", "form", "unknown"],
)
async def test_a_wrong_name_is_one_clear_error(shell: CliUser, arguments: tuple[str, ...], said: str) -> None:
    done = await shell(*arguments)
    assert (done.code, done.out) == (1, "")
    assert done.err.startswith("error GC")
    assert said in done.err
