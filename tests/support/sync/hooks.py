"""Hook documents, and a Sync that runs them with the test in place of the Job controller."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from gitops_ctl.api.gitops.sync import Sync
from gitops_ctl.core.errors import Conflict, NotFound
from gitops_ctl.documents.document_set import DocumentSet, get_rendered_file
from gitops_ctl.documents.loader import load
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.sync.desired.loader import DocumentValidator
from gitops_ctl.sync.desired.rendered import RenderedSet
from gitops_ctl.sync.model import RenderGuard
from gitops_ctl.sync.render.objects import build_document_set
from gitops_ctl.sync.render.upgrade_hooks import RenderOutput
from gitops_ctl.trust.provenance import AcceptedRevision
from tests.doubles.apiserver import FakeApiServer
from tests.support.sync.harness import SyncHarness, fake_harness
from tests.support.sync.render.inputs import manifest
from tests.support.waiting import until

RUN: Any = {"kustomize": {}, "hooks": "Run", "randomValues": "CreateOnce"}


def helm(events: str, *, weight: int = 0, policy: str = "") -> dict[str, str]:
    return {"helm.sh/hook": events, "helm.sh/hook-weight": str(weight), "helm.sh/hook-delete-policy": policy}


def argo(events: str, *, wave: int = 0, policy: str = "") -> dict[str, str]:
    names = (f"argocd.argoproj.io/{name}" for name in ("hook", "sync-wave", "hook-delete-policy"))
    return dict(zip(names, (events, str(wave), policy), strict=True))


def job(name: str, annotations: dict[str, str], **spec: Any) -> str:
    pod = {"restartPolicy": "Never", "containers": [{"name": "task", "image": "example.net/task:1"}]}
    # A real Job controller leaves such a Job alone, so the test decides how it ends.
    fields = {"managedBy": "example.net/tests", "template": {"spec": pod}, **spec}
    return manifest("Job", name, api_version="batch/v1", metadata={"annotations": annotations}, spec=fields)


def build_output(text: str, sync: Sync) -> DocumentSet:
    """What a render makes of this output. An object with `random` in its name differs between renders."""
    assert sync.spec.render is not None
    output = load(text.encode(), file=get_rendered_file(""))
    unstable = [item.id for item in output.documents if "random" in item.id.name]
    documents = build_document_set(
        RenderOutput(output), settings=sync.spec.render, path="", plain=(), unstable=unstable
    )
    return DocumentValidator().validate(documents)


async def finish_job(client: KubeClient, path: str, *, succeeds: bool = True) -> None:
    """Write the status that the Job controller would."""
    at = "2026-12-01T08:00:00Z"
    types = ("SuccessCriteriaMet", "Complete") if succeeds else ("FailureTarget", "Failed")
    reason = "CompletionsReached" if succeeds else "BackoffLimitExceeded"
    conditions = [{"type": name, "status": "True", "reason": reason} for name in types]
    status: Any = {"startTime": at, "conditions": conditions, **({"completionTime": at} if succeeds else {})}
    await client.patch_merge(f"{path}/status", {"status": status}, manager="tests")


@dataclass
class HookHarness:
    """A Sync whose render is the text of `push`.

    Attributes:
        outcomes: by name, whether a Job fails (False) or keeps running (None). Any other succeeds.
        denied: the verbs and kinds that an author of the render lacks.
        seen: by UID, the name of each Job and the value that the ConfigMap `app` had when it appeared.
    """

    site: SyncHarness
    server: FakeApiServer
    outputs: dict[str, str] = field(default_factory=dict)
    outcomes: dict[str, bool | None] = field(default_factory=dict)
    denied: set[tuple[str, str]] = field(default_factory=set)
    seen: dict[str, tuple[str, str | None]] = field(default_factory=dict)

    @property
    def ran(self) -> list[str]:
        return [name for name, _ in self.seen.values()]

    def render(self, revision: AcceptedRevision, sync: Sync) -> RenderedSet:
        guard = RenderGuard(lambda kind, verb, _is_plain: "denied" if (verb, kind.kind) in self.denied else "")
        return RenderedSet(build_output(self.outputs[revision.commit], sync), guard)

    def push(self, *documents: str) -> str:
        commit = self.site.repo.commit({"number.txt": str(len(self.outputs))})
        self.outputs[commit] = "".join(documents)
        self.site.publish(commit)
        return commit

    async def sync(self, **spec: Any) -> None:
        prune = {"enabled": True, "maxPercent": 100}
        await self.site.sync(**{"render": RUN, "targetNamespace": self.site.namespace, "prune": prune, **spec})

    async def restart(self) -> None:
        await self.site.restart(render=self.render)

    async def get_value(self, name: str = "app") -> str | None:
        found = await self.site.get("configmaps", name)
        return found["data"]["value"] if found else None

    async def list_jobs(self) -> dict[str, Any]:
        page: Any = await self.site.admin.list_all(self.get_job_path())
        return {item["metadata"]["name"]: item for item in page.items}

    def get_job_path(self, name: str = "") -> str:
        return self.site.path("jobs", name, group="batch/v1")

    async def until_waiting(self, text: str) -> Any:
        """Return the Ready condition once its message has this text."""

        async def find() -> Any:
            ready = await self.site.condition()
            return ready if text in ready.get("message", "") else None

        return await until(find, what=text)

    async def run_jobs(self) -> None:
        """Act as the Job controller, the TTL controller and the garbage collector."""
        while True:
            for name, obj in (await self.list_jobs()).items():
                self.seen.setdefault(obj["metadata"]["uid"], (name, await self.get_value()))
                with suppress(NotFound, Conflict):
                    await self._advance(obj, self.get_job_path(name), self.outcomes.get(name, True))
            await asyncio.sleep(0.01)

    async def _advance(self, obj: Any, path: str, outcome: bool | None) -> None:
        admin, is_finished = self.site.admin, bool(obj.get("status", {}).get("conditions"))
        if "deletionTimestamp" in obj["metadata"]:
            await admin.patch_merge(path, {"metadata": {"finalizers": None}})
        elif not is_finished and outcome is not None:
            await finish_job(admin, path, succeeds=outcome)
            is_finished = True
        if is_finished and obj["spec"].get("ttlSecondsAfterFinished") == 0:
            await admin.delete(path, uid=obj["metadata"]["uid"], propagation="Background")


@asynccontextmanager
async def open_hook_harness(directory: Path) -> AsyncIterator[HookHarness]:
    async with FakeApiServer() as server, fake_harness(server, directory) as site:
        harness = HookHarness(site, server)
        await harness.restart()
        jobs = asyncio.create_task(harness.run_jobs())
        try:
            yield harness
        finally:
            jobs.cancel()
            with suppress(asyncio.CancelledError):
                await jobs
