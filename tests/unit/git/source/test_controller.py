"""The GitSource controller with an in-memory API server: pins, changed objects and shared clones."""

import asyncio
import shutil
from collections.abc import AsyncIterator
from datetime import timedelta
from functools import cache
from itertools import count
from pathlib import Path
from typing import Any

import pytest

from gitops_ctl.api.gitops.kinds import GitSource
from gitops_ctl.api.names import ANNOTATION_REQUESTED_AT, ANNOTATION_RESTORE_TIME, ANNOTATION_RESTORED_AT, API_VERSION
from gitops_ctl.api.schemas.crd import build_crd
from gitops_ctl.cli.kinds import GIT_SOURCE
from gitops_ctl.core.canonical import digest_bytes
from gitops_ctl.core.conditions import get_condition
from gitops_ctl.core.errors import Unavailable
from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.core.repository.clones.cache import CloneCache
from gitops_ctl.core.repository.clones.gc import collect_garbage
from gitops_ctl.core.repository.clones.layout import list_pack_files
from gitops_ctl.core.repository.remote.fetch import FetchRequest, RemoteTip
from gitops_ctl.core.timestamps import to_rfc3339
from gitops_ctl.documents.revision_cache import DocumentCache
from gitops_ctl.git.forge.http import ForgeHttpClient
from gitops_ctl.git.source.controller import GitSourceController, GitSourceOptions
from gitops_ctl.git.source.plan import JITTER
from gitops_ctl.git.source.reconciler import GitSourceReconciler
from gitops_ctl.git.source.resolved_files import FindStaleFiles
from gitops_ctl.git.source.stale_request import StaleReport, StaleRequest
from gitops_ctl.git.source.state import MAX_SLOW_PER_NAMESPACE, MAX_SLOW_TOTAL, SLOW_S, has_slot
from gitops_ctl.git.source.verify import has_commits
from gitops_ctl.jobs.repository import summarize_object
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.first_uid import CLUSTER_ID_PATH
from gitops_ctl.kube.runtime.events import EventRecorder
from gitops_ctl.trust.attribution.restored import predates_restore
from gitops_ctl.trust.provenance import AcceptedRevisions
from tests.doubles.apiserver.api import ApiServer, Snapshot
from tests.doubles.apiserver.direct import direct_client
from tests.doubles.peer_crds import install
from tests.support.clocks import ShiftedClock
from tests.support.core.repository.repositories import RepoBuilder
from tests.support.git.proposal.harness import BareRemoteReader, LocalGit
from tests.support.trust.scenario import POLICY_PATH, Team, config_map, ssh_line
from tests.support.waiting import until

SOURCES = f"/apis/{API_VERSION}/namespaces/lab/gitsources"
HANGS = "https://hangs.example.net/network.git"
SLOW = "https://slow.example.net/network.git"
RESOLVED = "{apiVersion: v1, kind: ConfigMap, metadata: {name: r, annotations: {config.cisco.vk/nac-source: ..}}}"
ELSEWHERE = {"root": {"commit": "1" * 40, "policyDigest": "sha256:" + "0" * 64}}


class Servers(LocalGit):
    """A server that may be unreachable. `HANGS` never responds; `SLOW` fails slowly once per branch, then hangs."""

    def __init__(self, clock: ShiftedClock) -> None:
        super().__init__()
        self.clock = clock
        self.is_away = False
        self.hanging = 0
        self._failed: set[str] = set()

    async def resolve(self, request: FetchRequest) -> RemoteTip:
        if request.url.host.startswith("slow") and request.ref.name not in self._failed:
            self._failed.add(request.ref.name)
            self.clock.ahead_s += SLOW_S
            raise Unavailable("too late")
        if request.url.scheme == "https":
            self.hanging += 1
            try:
                await asyncio.Event().wait()
            finally:
                self.hanging -= 1
        if self.is_away:
            raise Unavailable("away")
        return RemoteTip(BareRemoteReader(request).tip(), None)

    async def collect(self, request: FetchRequest, *, keep: tuple[str, ...], into: Path) -> None:
        collect_garbage(request.repository, keep=keep, into=into)


class Lab:
    """A repository, the GitSource `network` that follows it, and the controller."""

    def __init__(self, client: KubeClient, directory: Path, *, team: Team, clock: ShiftedClock) -> None:
        self.client, self.team, self.git, self.cache = client, team, Servers(clock), directory / "cache"
        self.repo = RepoBuilder(directory / "repo")
        self.root = self.repo.commit({POLICY_PATH: team.policy()})
        self.revisions = AcceptedRevisions()
        self.find_stale_files: FindStaleFiles | None = None
        self.wait_for_quiet = None
        self._numbers = count()
        self._running: list[asyncio.Task[None]] = []

    async def restart(self) -> None:
        await self.end()
        self.revisions = AcceptedRevisions()
        controller = GitSourceController(
            self.client,
            git=self.git,
            clones=CloneCache(self.cache),
            revisions=self.revisions,
            events=EventRecorder(self.client, instance="tests"),
            documents=DocumentCache(),
            http=ForgeHttpClient(clock=self.client.clock),
            options=GitSourceOptions(
                allow_file=True, find_stale_files=self.find_stale_files, wait_for_quiet=self.wait_for_quiet
            ),
        )
        self._running = [asyncio.create_task(controller.run())]

    async def end(self) -> None:
        for task in self._running:
            task.cancel()
        await asyncio.gather(*self._running, return_exceptions=True)

    def commit(self, *, is_signed: bool = True) -> str:
        files = {"clusters/a.yaml": config_map("a", x=str(next(self._numbers)))}
        return self.repo.commit(files, signer=self.team["ann"] if is_signed else None)

    def reset(self, commit: str) -> None:
        self.repo.git("reset", "--quiet", "--hard", commit)

    def pin(self, commit: str) -> dict[str, Any]:
        return {"root": {"commit": commit, "policyDigest": digest_bytes(self.team.policy().encode())}}

    async def create(self, name: str = "network", **more: Any) -> None:
        url = f"file://{self.repo.git_dir}"
        spec = {"url": url, "ref": {"branch": "main"}, "interval": "1h", "trust": self.pin(self.root), **more}
        body: Any = {"apiVersion": API_VERSION, "kind": "GitSource", "metadata": {"name": name}, "spec": spec}
        await self.client.create(SOURCES, body)

    async def change(self, name: str = "network", **spec: Any) -> None:
        await self.client.patch_merge(f"{SOURCES}/{name}", {"spec": spec})

    async def look(self, name: str = "network", **spec: Any) -> Any:
        """Return the status after reconciling this change, with conditions by type."""
        value = str(next(self._numbers))
        patch: Any = {"metadata": {"annotations": {ANNOTATION_REQUESTED_AT: value}}, "spec": spec}
        await self.client.patch_merge(f"{SOURCES}/{name}", patch)

        async def answered() -> Any:
            status: Any = (await self.client.get(f"{SOURCES}/{name}")).get("status", {})
            return status if status.get("lastHandledReconcileAt") == value else None

        status = await until(answered, what="the request is answered")
        return {**status, **{each["type"]: each for each in status["conditions"]}}

    async def until_hanging(self, number: int) -> None:
        async def there() -> bool:
            return self.git.hanging == number

        await until(there, what=f"{number} hang")

    @property
    def in_force(self) -> str:
        result = self.revisions.get(NamespacedName("lab", "network"))
        return result.commit if result is not None and result.effects_allowed else ""

    @property
    def generations(self) -> list[Path]:
        return list(self.cache.glob("*/generation-*"))


@cache
def first_store() -> Snapshot:
    api = ApiServer(seed=7, lag=0)
    crd: Any = build_crd(GitSource)
    install(api, [crd])
    return api.snapshot()


@pytest.fixture(scope="module")
def team(tmp_path_factory: pytest.TempPathFactory) -> Team:
    return Team(tmp_path_factory.mktemp("keys"))


@pytest.fixture
async def lab(tmp_path: Path, team: Team) -> AsyncIterator[Lab]:
    api, clock = ApiServer(seed=8, lag=0), ShiftedClock()
    api.restore(first_store())
    async with direct_client(api, component="tests", clock=clock) as client:
        await client.create("/api/v1/namespaces", {"metadata": {"name": "lab"}})
        made = Lab(client, tmp_path, team=team, clock=clock)
        await made.create()
        await made.restart()
        await made.look()
        yield made
        await made.end()


@pytest.mark.slow
@pytest.mark.parametrize("is_rewritten", [False, True], ids=["a root in the history", "a root for a rewrite"])
async def test_X01_no_force_push_takes_a_revocation_back_after_a_new_root(lab: Lab, is_rewritten: bool) -> None:
    if is_rewritten:
        lab.commit()
        await lab.look()
        lab.reset(lab.root)
    root, stolen = lab.commit(), lab.commit()
    entry = {"fingerprint": lab.team["ann"].fingerprint, "from": "2020-01-01T00:00:00Z"}
    revoking = lab.repo.commit({POLICY_PATH: lab.team.policy(revoked=[entry])}, signer=lab.team["adm"])
    await lab.look()
    assert (await lab.look(trust=lab.pin(root)))["Ready"]["reason"] == "RevokedSigner"
    await lab.restart()
    lab.reset(stolen)
    status = await lab.look()
    assert (status["Ready"]["reason"], status["accepted"]["revision"], lab.in_force) == (
        "HistoryRewritten",
        revoking,
        "",
    )


@pytest.mark.ci
@pytest.mark.parametrize("is_suspended", [True, False], ids=["suspended", "away"])
async def test_G01_a_pin_for_a_rewind_waits_for_the_server_and_is_used_once(lab: Lab, is_suspended: bool) -> None:
    older, newer = lab.commit(), lab.commit()
    await lab.look()
    lab.reset(older)
    lab.git.is_away = True
    await lab.look(trust=lab.pin(older), suspend=is_suspended)
    assert lab.in_force == newer
    await lab.restart()
    lab.git.is_away = False
    status = await lab.look(suspend=False)
    assert (lab.in_force, status["accepted"]["root"], status["accepted"].get("usedPin")) == (older, older, None)


async def test_X11_taking_trust_away_and_putting_it_back_is_no_new_pin(lab: Lab) -> None:
    older, newer = lab.commit(), lab.commit()
    await lab.look()
    lab.reset(older)
    await lab.look(trust=None)
    assert "in force" not in (await lab.look(suspend=True))["Ready"]["message"]
    assert lab.in_force == ""
    await lab.look(trust=lab.pin(lab.root))
    assert lab.in_force == newer, "handed over again without a poll"
    assert (await lab.look(suspend=False))["Ready"]["reason"] == "HistoryRewritten"


@pytest.mark.parametrize("is_suspended", [True, False], ids=["suspended", "away"])
async def test_a_rejected_tip_stays_rejected_over_a_restart_without_a_poll(lab: Lab, is_suspended: bool) -> None:
    lab.commit(is_signed=False)
    before = await lab.look()
    lab.git.is_away = True
    await lab.look(suspend=is_suspended)
    await lab.restart()
    after = await lab.look()
    assert (after["rejected"], after["Verified"]["message"]) == (before["rejected"], before["Verified"]["message"])
    assert (after["Verified"]["status"], lab.in_force) == ("False", lab.root)


async def test_X01_a_new_root_stops_effects_before_any_server_answers(lab: Lab) -> None:
    await lab.change(url=HANGS, trust=ELSEWHERE)
    await lab.until_hanging(1)
    assert lab.in_force == ""
    status = await lab.look(url=SLOW)
    assert (lab.in_force, "stays in force" in status["Ready"]["message"]) == ("", False)


async def test_a_source_that_is_made_again_during_a_reconcile_inherits_nothing(lab: Lab) -> None:
    (copy,) = lab.generations
    await lab.change(url=HANGS)
    await lab.until_hanging(1)
    assert lab.in_force == lab.root, "another address alone stops nothing"
    await lab.client.delete(f"{SOURCES}/network")
    await lab.create(url=SLOW)
    await lab.until_hanging(0)
    assert (lab.in_force, copy.exists()) == ("", False)


async def test_guarantee_10_sources_that_hang_hold_up_none_that_failed_quickly_or_was_changed(lab: Lab) -> None:
    for number in range(MAX_SLOW_PER_NAMESPACE + 1):
        await lab.create(f"slow-{number}", url=SLOW, ref={"branch": f"b{number}"}, suspend=True)
        # A change during the first reconcile would make the next one fetch without resolving the ref.
        await lab.look(f"slow-{number}")
        await lab.look(f"slow-{number}", suspend=False)
    for number in range(MAX_SLOW_PER_NAMESPACE + 1):
        patch: Any = {"metadata": {"annotations": {ANNOTATION_REQUESTED_AT: "again"}}}
        await lab.client.patch_merge(f"{SOURCES}/slow-{number}", patch)
    await lab.until_hanging(MAX_SLOW_PER_NAMESPACE)
    lab.git.is_away = True
    await lab.look()
    lab.git.is_away = False
    assert (await lab.look())["Ready"]["status"] == "True"
    assert lab.git.hanging == MAX_SLOW_PER_NAMESPACE
    cured = await lab.look(f"slow-{MAX_SLOW_PER_NAMESPACE}", url=f"file://{lab.repo.git_dir}", ref={"branch": "main"})
    assert cured["Ready"]["status"] == "True"


def test_guarantee_10_one_tenant_never_holds_every_slot_and_all_never_hold_every_worker() -> None:
    assert has_slot("other", taken=["lab"] * MAX_SLOW_PER_NAMESPACE)
    assert not has_slot("other", taken=map(str, range(MAX_SLOW_TOTAL)))
    assert GitSourceOptions().workers > MAX_SLOW_TOTAL


async def test_G11_a_collection_keeps_what_another_source_accepted_and_leaves_no_old_clone(
    lab: Lab, monkeypatch: pytest.MonkeyPatch
) -> None:
    await lab.create("second")
    accepted = lab.commit()
    await lab.look()
    lab.reset(lab.root)
    await lab.look()
    (old,) = lab.generations
    with monkeypatch.context() as patched:
        patched.setattr("gitops_ctl.core.repository.clones.cache.is_gc_due", lambda path: path == old)
        await lab.look("second", interval="2h")
    await lab.look()
    (new,) = lab.generations
    assert (new != old, has_commits(new, accepted), lab.in_force) == (True, True, accepted)


async def test_a_lost_clone_is_fetched_again_although_the_tip_is_the_same(lab: Lab) -> None:
    (copy,) = lab.generations
    shutil.rmtree(lab.cache)
    await lab.look()
    assert has_commits(copy, lab.root)


async def test_a_clone_whose_source_went_while_no_manager_ran_is_removed(lab: Lab) -> None:
    await lab.end()
    await lab.client.delete(f"{SOURCES}/network")
    await lab.restart()

    async def is_gone() -> bool:
        return not any(lab.cache.iterdir())

    await until(is_gone, what="the copy is removed")


@pytest.mark.slow
@pytest.mark.parametrize("then", ["nothing", "a push", "a restart"])
async def test_G17_a_clone_that_lost_a_pack_is_fetched_again_once(lab: Lab, then: str) -> None:
    (old,) = lab.generations
    (oldest,) = list_pack_files(old)
    lab.commit()
    await lab.look()
    lost = oldest.with_name("lost")
    oldest.rename(lost)
    oldest.with_suffix(".idx").unlink()
    if then == "a push":
        lab.commit()
    if then == "a restart":
        await lab.restart()
    await lab.look()
    await lab.look()
    (new,) = lab.generations
    assert not lost.exists()
    status = await lab.look()
    assert (status["Ready"]["status"], lab.in_force, lab.generations) == ("True", lab.repo.head(), [new])
    assert has_commits(new, lab.root)


async def test_stale_resolved_files_are_reported_and_hold_up_nothing(lab: Lab):
    requests: list[StaleRequest] = []
    reports: asyncio.Queue[StaleReport | None] = asyncio.Queue()

    async def find(request: StaleRequest) -> StaleReport | None:
        requests.append(request)
        return await reports.get()

    async def answer(report: StaleReport | None, reason: str) -> tuple[object, object]:
        async def read() -> Any:
            obj: Any = await lab.client.get(f"{SOURCES}/network")
            return obj if reason in [condition["reason"] for condition in obj["status"]["conditions"]] else None

        reports.put_nowait(report)
        summary = summarize_object(GIT_SOURCE.resource, await until(read, what=reason))
        return summary["ready"], summary["reason"]

    lab.find_stale_files = find
    await lab.restart()
    assert "ResolvedFilesStale" not in await lab.look()
    first = lab.repo.commit({"clusters/r.yaml": RESOLVED}, signer=lab.team["ann"])
    assert ((await lab.look())["ResolvedFilesStale"]["reason"], lab.in_force) == ("CheckingResolvedFiles", first)
    assert await answer(None, "ResolvedFilesUnchecked") == ("Unknown", "ResolvedFilesUnchecked")
    await lab.look()
    assert await answer(StaleReport(("stale",), "kept"), "ResolvedFilesStale") == ("False", "ResolvedFilesStale")
    second = lab.commit()
    await lab.look()
    assert await answer(StaleReport(()), "UpToDate") == ("True", "Succeeded")
    await lab.restart()
    assert (await lab.look())["ResolvedFilesStale"]["status"] == "False"
    assert [(request.commit, request.cache) for request in requests] == [(first, ""), (first, ""), (second, "kept")]


@pytest.mark.parametrize("has_failed", [False, True], ids=["after a poll", "after a failed poll"])
async def test_a_new_condition_is_stored_without_a_fetch_and_hides_no_failed_poll(lab: Lab, has_failed: bool) -> None:
    is_checked = asyncio.Event()
    steps: list[str] = []

    async def find(_request: StaleRequest) -> StaleReport:
        await is_checked.wait()
        return StaleReport(())

    async def read_reasons() -> dict[str, str]:
        obj: Any = await lab.client.get(f"{SOURCES}/network")
        return {condition["type"]: condition["reason"] for condition in obj["status"]["conditions"]}

    lab.find_stale_files = find
    await lab.restart()
    first = lab.repo.commit({"clusters/r.yaml": RESOLVED}, signer=lab.team["ann"])
    await lab.look()
    lab.git.is_away = has_failed
    before = await lab.look()

    lab.git.is_away = True
    lab.git.point = lambda step, _when: steps.append(step)
    is_checked.set()
    after = await until(read_reasons, holds=lambda reasons: reasons["ResolvedFilesStale"] == "UpToDate")
    assert (steps, lab.in_force) == ([], first)
    assert after["Ready"] == (before["Ready"]["reason"] if has_failed else "Succeeded")
    assert (before["Ready"]["status"] == "False") is has_failed


async def test_a_new_condition_does_not_put_off_the_next_poll(lab: Lab, monkeypatch: pytest.MonkeyPatch) -> None:
    is_checked = asyncio.Event()
    delays_s = []
    reconcile = GitSourceReconciler.reconcile

    async def record_delay(reconciler, key):
        delay_s = await reconcile(reconciler, key)
        source = await lab.client.get(f"{SOURCES}/network")
        stale = get_condition(source["status"], "ResolvedFilesStale")
        if stale and stale["reason"] == "UpToDate":
            delays_s.append(delay_s)
        return delay_s

    async def find(_request: StaleRequest) -> StaleReport:
        await is_checked.wait()
        return StaleReport(())

    monkeypatch.setattr(GitSourceReconciler, "reconcile", record_delay)
    lab.find_stale_files = find
    await lab.restart()
    lab.repo.commit({"clusters/r.yaml": RESOLVED}, signer=lab.team["ann"])
    await lab.look()

    lab.git.clock.ahead_s += 1800  # half of the interval
    is_checked.set()
    await until(lambda: delays_s)
    assert delays_s[0] < 3600 * (1 + JITTER) - 1800


async def test_the_check_of_resolved_files_waits_for_its_turn_and_then_takes_the_newest_commit(lab: Lab):
    checked: asyncio.Queue[str] = asyncio.Queue()
    is_quiet = asyncio.Event()

    async def find(request: StaleRequest) -> StaleReport:
        checked.put_nowait(request.commit)
        return StaleReport(())

    lab.find_stale_files, lab.wait_for_quiet = find, is_quiet.wait
    await lab.restart()
    lab.repo.commit({"clusters/r.yaml": RESOLVED}, signer=lab.team["ann"])
    await lab.look()
    second = lab.commit()
    assert ((await lab.look())["ResolvedFilesStale"]["reason"], lab.in_force) == ("CheckingResolvedFiles", second)
    assert checked.empty()
    is_quiet.set()
    assert await asyncio.wait_for(checked.get(), 30) == second


@pytest.mark.ci
async def test_an_expiring_key_is_named_until_the_policy_changes_even_without_a_clone(lab: Lab) -> None:
    end = to_rfc3339(lab.client.clock.wall() + timedelta(days=10))
    merges = {"forgeKeys": [{"ssh": ssh_line(lab.team["forge"]), "validUntil": end}]}
    lab.repo.commit({POLICY_PATH: lab.team.policy(merges=merges)}, signer=lab.team["adm"])
    condition = (await lab.look())["KeysExpiring"]
    assert lab.team["forge"].fingerprint in condition["message"]

    await lab.end()
    shutil.rmtree(lab.cache)
    lab.git.is_away = True
    await lab.restart()
    assert (await lab.look())["KeysExpiring"] == condition

    lab.git.is_away = False
    lab.repo.commit({POLICY_PATH: lab.team.policy()}, signer=lab.team["adm"])
    assert "KeysExpiring" not in await lab.look()


async def test_a_source_that_a_restored_backup_lacks_counts_as_restored(lab: Lab) -> None:
    assert "restored" not in await lab.look()
    marks = {ANNOTATION_RESTORED_AT: "2026-01-01T00:00:00Z"}
    await lab.client.apply(
        CLUSTER_ID_PATH,
        {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "kube-system", "annotations": marks}},
        manager="tests",
    )
    tip = lab.commit()
    await lab.create("later")

    assert (await lab.look("later"))["restored"] == {"backupTime": "2026-01-01T00:00:00Z", "tip": tip}
    lab.commit()
    assert (await lab.look("later"))["restored"]["tip"] == tip
    assert "restored" not in await lab.look()


@pytest.mark.parametrize(
    ("restore_time", "predates"), [("1999-01-01T00:00:00Z", False), ("2099-01-01T00:00:00Z", True)]
)
async def test_a_new_source_holds_only_commits_from_before_the_restore(lab: Lab, restore_time, predates) -> None:
    marks = {ANNOTATION_RESTORED_AT: "1998-01-01T00:00:00Z", ANNOTATION_RESTORE_TIME: restore_time}
    await lab.client.apply(
        CLUSTER_ID_PATH,
        {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "kube-system", "annotations": marks}},
        manager="tests",
    )
    tip = lab.commit()
    await lab.create("later")
    await lab.look("later")
    await lab.look("later")  # the status of the first poll is written before its revision is published

    assert await predates_restore(lab.revisions.get(NamespacedName("lab", "later")), tip) is predates
