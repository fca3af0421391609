"""The in-memory API server on a thread, so that a command in this process reaches it through a kubeconfig."""

import asyncio
import json
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from gitops_ctl.kube.resources import Resource
from tests.doubles.apiserver import Answer, ApiServer, FakeApiServer, Request
from tests.doubles.apiserver.answers import Named, not_found
from tests.doubles.peer_crds import install

USER = "oncall"


class MemoryCluster(ApiServer):
    """An API server without admission policies, whose user is an administrator.

    Attributes:
        reconcile: runs before each request, in place of the controllers.
    """

    def __init__(self, kubeconfig: Path) -> None:
        super().__init__(lag=0)
        self.kubeconfig = kubeconfig
        self.reconcile: Callable[[], None] = lambda: None

    def handle(self, request: Request) -> Answer:
        if request.path.endswith(("subjectreviews", "subjectaccessreviews")):
            return Answer(201, {"status": {"allowed": True, "userInfo": {"username": USER}}})
        if request.method == "GET" and "/validatingadmissionpolicybindings/" in request.path:
            return Answer(404, not_found(Named("", "validatingadmissionpolicybindings", "")).body())
        self.reconcile()
        return super().handle(request)

    def install_open_kinds(self, resources: Iterable[Resource]) -> None:
        """Serve these kinds without their schemas, which take longer to load than a test takes to run."""
        install(self, [_build_open_crd(resource) for resource in resources])

    def list_objects(self, resource: Resource) -> list[Any]:
        return [obj for _, obj in self.store.all((resource.gvk.group, resource.plural))]

    def find(self, resource: Resource, namespace: str, name: str) -> Any:
        return self.store.get((resource.gvk.group, resource.plural), (namespace, name))

    def put(self, resource: Resource, obj: Any) -> None:
        """Store an object as it is, with its status. A new one gets the metadata that a server adds."""
        key = (obj["metadata"].get("namespace", ""), obj["metadata"]["name"])
        if obj == self.find(resource, *key):
            return
        added = {"uid": self.store.new_uid(), "generation": 1, "creationTimestamp": "2026-01-01T00:00:00Z"}
        whole = {"apiVersion": resource.gvk.api_version, "kind": resource.gvk.kind, **obj}
        self.store.put((resource.gvk.group, resource.plural), key, whole | {"metadata": added | obj["metadata"]})


@contextmanager
def run_memory_cluster(directory: Path) -> Iterator[MemoryCluster]:
    """Serve an empty cluster, and write its kubeconfig into `directory`."""
    cluster = MemoryCluster(directory / "kubeconfig")
    server = FakeApiServer(cluster)
    with asyncio.Runner() as runner, ThreadPoolExecutor(1) as executor:
        loop = runner.get_loop()
        runner.run(server.__aenter__())
        _write_kubeconfig(cluster.kubeconfig, server.url)
        serving = executor.submit(loop.run_forever)
        try:
            yield cluster
        finally:
            loop.call_soon_threadsafe(loop.stop)
            serving.result()
            runner.run(server.__aexit__())


def _write_kubeconfig(file: Path, url: str) -> None:
    config = {
        "clusters": [{"name": "memory", "cluster": {"server": url}}],
        "contexts": [{"name": "memory", "context": {"cluster": "memory"}}],
        "current-context": "memory",
    }
    file.write_text(json.dumps(config))


def _build_open_crd(resource: Resource) -> dict[str, Any]:
    kind = resource.gvk.kind
    version = {
        "name": resource.gvk.version,
        "served": True,
        "storage": True,
        "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}},
        "subresources": {"status": {}},
    }
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": f"{resource.plural}.{resource.gvk.group}"},
        "spec": {
            "group": resource.gvk.group,
            "names": {"kind": kind, "plural": resource.plural, "singular": kind.lower(), "listKind": f"{kind}List"},
            "scope": "Namespaced",
            "versions": [version],
        },
    }
