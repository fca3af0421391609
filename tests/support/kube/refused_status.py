"""What a refused status write does to its object, on any API server with our CRDs."""

from dataclasses import dataclass
from typing import Any
from uuid import uuid4

import pytest

from gitops_ctl.core.conditions import get_condition
from gitops_ctl.core.errors import InternalError
from gitops_ctl.kube import refused_status
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.errors import FieldConflict, StatusRefused
from gitops_ctl.kube.resources import GIT_SOURCE

AT, COMMIT, DIGEST = "2026-01-01T00:00:00Z", "a" * 40, f"sha256:{'0' * 64}"
ACCEPTED = {"revision": COMMIT, "root": COMMIT, "policyDigest": DIGEST, "keySetDigest": DIGEST, "verifierVersion": "8"}
VERIFIED = {"type": "Verified", "status": "True", "reason": "Accepted", "lastTransitionTime": AT}
STORED = {"accepted": {**ACCEPTED, "at": AT}, "conditions": [VERIFIED, {**VERIFIED, "type": "Ready"}]}
INVALID = {"rejected": {"commit": "trust.yaml:6:5", "reason": "PolicyInvalid"}}
OBSERVED = {"observed": {"revision": COMMIT, "at": AT}}


@dataclass
class WrittenSource:
    """A GitSource whose status the test writes."""

    client: KubeClient
    namespace: str

    @property
    def path(self) -> str:
        return GIT_SOURCE.path(self.namespace, "network")

    async def write(self, status: Any, *, method: str = "apply", manager: str = "writer") -> None:
        metadata = {"name": "network", "resourceVersion": (await self.read())["metadata"]["resourceVersion"]}
        body = {"apiVersion": GIT_SOURCE.gvk.api_version, "kind": "GitSource", "metadata": metadata, "status": status}
        await getattr(self.client, method)(self.path, body, manager=manager, subresource="status")

    async def read(self) -> Any:
        return await self.client.get(self.path)

    async def read_ready(self) -> tuple[str, str]:
        ready: Any = get_condition((await self.read())["status"], "Ready")
        return ready["status"], ready["reason"]

    async def list_events(self) -> list[tuple[Any, Any]]:
        events = await self.client.list_all(f"/apis/events.k8s.io/v1/namespaces/{self.namespace}/events")
        return [(event["type"], event["reason"]) for event in events.items]


class RefusedStatusContract:
    """A subclass has the fixture `client`."""

    @pytest.fixture
    async def source(self, client: KubeClient, monkeypatch: pytest.MonkeyPatch) -> WrittenSource:
        monkeypatch.setattr(refused_status, "REPORT_GAP_S", 0.0)
        namespace = f"refused-{uuid4().hex[:8]}"
        await client.create("/api/v1/namespaces", {"metadata": {"name": namespace}})
        spec = {"url": "https://git.example.net/network.git", "ref": {"branch": "main"}, "suspend": True}
        obj: Any = {"apiVersion": GIT_SOURCE.gvk.api_version, "kind": "GitSource", "metadata": {"name": "network"}}
        await client.create(GIT_SOURCE.path(namespace), {**obj, "spec": spec})
        return WrittenSource(client, namespace)

    @pytest.mark.parametrize("method", ["apply", "patch_merge", "replace"])
    async def test_a_refusal_is_reported_once_keeps_the_state_and_ends_with_the_next_status(
        self, source: WrittenSource, method: str
    ) -> None:
        await source.write(STORED, method=method)
        versions = set()
        for _ in range(2):
            with pytest.raises(StatusRefused):
                await source.write(INVALID, method=method)
            versions.add((await source.read())["metadata"]["resourceVersion"])
        status = (await source.read())["status"]
        assert await source.read_ready() == ("False", "StatusRefused")
        assert "rejected.commit" in status["conditions"][-1]["message"]
        assert {**status, "conditions": status["conditions"][:-1]} == {**STORED, "conditions": [VERIFIED]}
        assert (len(versions), await source.list_events()) == (1, [("Warning", "StatusRefused")])
        await source.write(STORED, method=method)
        assert await source.read_ready() == ("True", "Accepted")

    @pytest.mark.parametrize(
        ("fields", "error"),
        [(INVALID, StatusRefused), ({"newer": 1}, StatusRefused), ({"x": "y" * 600_000}, InternalError)],
        ids=["invalid", "unknown to the CRD", "too large"],
    )
    async def test_an_object_without_a_status_gets_the_condition(
        self, source: WrittenSource, fields: Any, error: type[Exception]
    ) -> None:
        with pytest.raises(error):
            await source.write({**STORED, **fields})
        assert set((await source.read())["status"]) == {"conditions"}
        assert await source.read_ready() == ("False", "StatusRefused")

    async def test_the_fields_of_another_writer_stay_its_own(self, source: WrittenSource) -> None:
        moved = {"observed": {"revision": "b" * 40, "at": AT}}
        await source.write(STORED)
        await source.write(OBSERVED, manager="other")
        with pytest.raises(StatusRefused):
            await source.write({**OBSERVED, **INVALID}, manager="other")
        assert await source.read_ready() == ("True", "Accepted")
        assert await source.list_events() == [("Warning", "StatusRefused")]
        with pytest.raises(FieldConflict):
            await source.write({**STORED, **moved})
        assert await source.read_ready() == ("False", "StatusRefused")
        await source.write(moved, manager="other")
