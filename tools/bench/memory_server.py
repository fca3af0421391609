"""Serve a fleet from the in-memory API server, with fake workers.

Usage: `python -m tools.bench.memory_server JOB.json`

The server uses plain HTTP on loopback and has three control endpoints: `GET /seen` returns counts, `POST /mark` resets
them, and `POST /multiply` fills each namespace with copies of its first, reconciled device. The fake workers write
heartbeats, Leases, reports and network samples directly into the store at the real intervals.
"""

import asyncio
import gc
import json
import sys
import time
from collections import Counter, deque
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

from aiohttp import web

from gitops_ctl import __version__
from gitops_ctl.api.kinds import ALL_KINDS
from gitops_ctl.api.names import SYSTEM_NAMESPACE
from gitops_ctl.api.schemas.crd import build_crd
from gitops_ctl.core.timestamps import format_micro_time, from_rfc3339, to_rfc3339
from gitops_ctl.devices.model import names
from gitops_ctl.devices.model.device import decode_device
from gitops_ctl.devices.model.health import conditions_hash
from gitops_ctl.devices.model.identity import canonical_identity, device_identity_hash, device_key, mutation_lease_name
from gitops_ctl.devices.model.policy.evaluate import parse_policy
from gitops_ctl.devices.model.projection import LabelProjection, projected_labels
from gitops_ctl.devices.model.worker_revision import worker_revision
from gitops_ctl.devices.nodes.admission_check import build_probes
from tests.doubles.apiserver import FakeApiServer
from tests.doubles.apiserver.api import ApiServer
from tests.doubles.apiserver.patches import merge_patched
from tests.doubles.apiserver.request import Answer, Request
from tests.doubles.apiserver.store import Change, Collection
from tests.doubles.apiserver.streams import Streams
from tests.doubles.peer_crds import install
from tests.support.devices.nodes.objects import APP_ACCOUNT, NETWORK_ACCOUNT
from tools.bench.devices import FRESHNESS_S, HEARTBEAT_S, LEASE_S, Site, collection, is_ready

Tree = dict[str, Any]
DEVICES = ("cisco.vk", "ciscodevices")
NODES = ("", "nodes")
_DEPLOYMENTS = ("apps", "deployments")
_PODS = ("", "pods")
_LEASES = ("coordination.k8s.io", "leases")
_TOGETHER_S = 0.05
_PORTS = 48
_AT_ONCE = 500
_LONG_AGO = "2026-01-01T00:00:00Z"
_JOURNAL = "5a0dd3a1-9f0c-4f1e-8f60-0d3ad0f3a6c1"


class Writes:
    """What the manager wrote since the last mark.

    Attributes:
        evidence: renewals of evidence; every other write is in `others`, by verb and resource.
        early: renewals that were not due: a third of the limit had not passed, and there was no sample to accept.
        samples: new network samples that were accepted.
        requests: all of them, reads too.
    """

    def __init__(self) -> None:
        self.evidence = 0
        self.early = 0
        self.samples = 0
        self.others: Counter[str] = Counter()
        self.requests: Counter[str] = Counter()

    def add(self, request: Request, resource: str, *, before: Tree | None, now: datetime) -> None:
        """Count one completed request of the manager."""
        self.requests[f"{request.method} {resource}"] += 1
        if request.method == "GET" or resource in ("leases", "events"):
            return
        observed = evidence_only(request) if resource == "ciscodevices/status" else None
        if not observed:
            self.others[f"{request.method} {resource}"] += 1
            return
        members = set(json.loads(request.body)["status"]["healthObservation"])
        self.samples += "acceptedNetwork" in members
        if members != {"acceptedNetwork"}:
            self.evidence += 1
            self.early += "acceptedNetwork" not in members and not was_due(before, now=now)


def evidence_only(request: Request) -> bool:
    """Whether a patch of a status changes the evidence and nothing else."""
    members = json.loads(request.body).get("status", {})
    return set(members) == {"healthObservation"}


def was_due(device: Tree | None, *, now: datetime) -> bool:
    """Whether a third of the limit had passed since the evidence of a device was observed; a second is lost to rounding."""
    observed = (device or {}).get("status", {}).get("healthObservation", {}).get("observedAt", "")
    return not observed or (now - from_rfc3339(observed)).total_seconds() >= FRESHNESS_S / 3 - 1


class CountingServer(ApiServer):
    """An API server that counts the manager's writes instead of keeping an unbounded audit log.

    It runs no admission policies, so `scripted` holds the responses to the manager's admission check, by method and
    path. To keep up with a large fleet, it stores evidence without validation and selects a list once for all its
    pages.
    """

    def __post_init__(self) -> None:
        super().__post_init__()
        self.audit = deque(maxlen=0)  # type: ignore[assignment]
        self.written = Writes()
        self.scripted: dict[tuple[str, str], Answer] = {}
        self._lists: dict[str, Tree] = {}

    def handle(self, request: Request) -> Answer:
        if (request.method == "GET" or request.dry_run) and (request.method, request.path) in self.scripted:
            return self.scripted[request.method, request.path]
        if "(manager)" not in request.user_agent:
            return super().handle(request)
        target, _ = self._what(request)
        if target is None:
            return super().handle(request)
        before = self.store.get((target.group, target.plural), (target.namespace, target.name))
        resource = f"{target.plural}/{target.subresource}" if target.subresource else target.plural
        self.written.add(request, resource, before=before, now=datetime.now(UTC))
        if "limit" in request.query:
            return self._page(request)
        if before is not None and resource == "ciscodevices/status" and evidence_only(request):
            after = merge_patched(before, json.loads(request.body))
            if after["metadata"] == before["metadata"]:
                return Answer(200, self.store.put(DEVICES, (target.namespace, target.name), after))
        return super().handle(request)

    def _page(self, request: Request) -> Answer:
        left = self._lists.pop(request.query.get("continue", ""), None)
        limit = int(request.query["limit"])
        if left is None:
            response = super().handle(replace(request, query={**request.query, "limit": "0"}))
            if isinstance(response.body, str) or len(response.body.get("items", ())) <= limit:
                return response
            left = response.body
        token = self.store.new_uid() if len(left["items"]) > limit else ""
        if token:
            self._lists[token] = {**left, "items": left["items"][limit:]}
        return Answer(
            200, {**left, "metadata": {**left["metadata"], "continue": token}, "items": left["items"][:limit]}
        )


class TogetherStreams(Streams):
    """Notifies watches a few times per second, since one change costs a watch as much as many."""

    def __init__(self, api: ApiServer) -> None:
        super().__init__(api)
        self._is_due = False

    def _wake(self, change: Change) -> None:
        if not self._is_due:
            self._is_due = True
            asyncio.get_running_loop().call_later(_TOGETHER_S, self._tell, change)

    def _tell(self, change: Change) -> None:
        self._is_due = False
        super()._wake(change)


class FakeWorkers:
    """Plays the node and network workers of every namespace, and starts their Pods."""

    def __init__(self, api: ApiServer) -> None:
        self._api = api
        self._reports: dict[tuple[str, str], str] = {}
        self._bound: set[str] = set()
        self.is_paused = False

    async def run(self) -> None:
        """Once per second, write the heartbeats and Leases that are due and respond to the manager's objects."""
        tick = 0
        while True:
            began = time.monotonic()
            if not self.is_paused:
                await self.step(tick)
            tick += 1
            await asyncio.sleep(max(0.0, 1.0 - (time.monotonic() - began)))

    async def step(self, tick: int) -> None:
        now = datetime.now(UTC)
        at = to_rfc3339(now)
        exactly = format_micro_time(now)
        for key, deployment in self._api.store.all(_DEPLOYMENTS):
            if self._api.store.get(_PODS, (key[0], f"{key[1]}-x")) is None:
                self._start(key, deployment, now=at)
        for number, key in enumerate(list(self._api.store.objects[DEVICES])):
            if number % _AT_ONCE == 0:
                await asyncio.sleep(0)
            device = self._api.store.objects[DEVICES][key]
            self._report(key, device, now=at)
            is_new = key[1] not in self._bound
            if is_new or number % HEARTBEAT_S == tick % HEARTBEAT_S:
                self._beat(key, device, now=at)
            if number % LEASE_S == tick % LEASE_S:
                self._renew(key[1], now=exactly)
            if (number - tick) % (FRESHNESS_S // 3) == 0 and is_ready(device):
                self._sample(key, now=at)

    def _start(self, key: tuple[str, str], deployment: Tree, *, now: str) -> None:
        """The Pod of a Deployment, ready."""
        template = deployment["spec"]["template"]
        namespace, name = key
        owner = {"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": f"{name}-1", "uid": "rs", "controller": True}
        metadata = {**template["metadata"], "name": f"{name}-x", "namespace": namespace}
        metadata |= {"uid": self._api.store.new_uid(), "ownerReferences": [owner]}
        ready = {"type": "Ready", "status": "True", "lastTransitionTime": now}
        status = {"phase": "Running", "startTime": now, "conditions": [ready]}
        pod = {"metadata": metadata, "spec": template["spec"], "status": status}
        self._api.store.put(_PODS, (namespace, f"{name}-x"), pod)
        counts = dict.fromkeys(("replicas", "updatedReplicas", "readyReplicas", "availableReplicas"), 1)
        seen = {"observedGeneration": deployment["metadata"]["generation"], **counts}
        self._api.store.put(_DEPLOYMENTS, key, {**deployment, "status": seen})

    def _revision(self, namespace: str, account: str) -> tuple[str, str]:
        """UID of the Pod of an account, and what it has loaded for each device; both empty without one."""
        pod = self._api.store.get(_PODS, (namespace, f"{account}-x"))
        secret = self._api.store.get(("", "secrets"), (namespace, "login"))
        if pod is None or secret is None:
            return "", ""
        digest = pod["metadata"]["annotations"][names.WORKER_TEMPLATE_DIGEST]
        version = secret["metadata"]["resourceVersion"]
        return pod["metadata"]["uid"], worker_revision(
            template_digest=digest, credential=version, tls="", provisioning=""
        )

    def _report(self, key: tuple[str, str], device: Tree, *, now: str) -> None:
        """Report once what the network worker has loaded."""
        if key in self._reports:
            return
        uid, revision = self._revision(key[0], NETWORK_ACCOUNT)
        if not uid:
            return
        self._reports[key] = revision
        report = {"podUID": uid, "observedRevision": revision, "materialValid": True, "loadedAt": now}
        report["release"] = __version__
        report["journal"] = {"id": _JOURNAL, "sequence": 0, "state": "Ready"}
        self._api.store.put(DEVICES, key, {**device, "status": {**device.get("status", {}), "workerReport": report}})

    def _beat(self, key: tuple[str, str], device: Tree, *, now: str) -> None:
        """Write the heartbeat of the Node that is bound to the node worker's Pod."""
        node = self._api.store.get(NODES, ("", key[1]))
        uid, revision = self._revision(key[0], APP_ACCOUNT)
        if node is None or not uid or node["metadata"].get("annotations", {}).get(names.APP_WORKER_POD_UID) != uid:
            return
        self._bound.add(key[1])
        annotations = {**node["metadata"]["annotations"], names.WORKER_OBSERVED_REVISION: revision}
        old = {item["type"]: item for item in node.get("status", {}).get("conditions", ())}
        words = (("Ready", "DeviceReachable"), (names.MANAGED_WRITER, names.MANAGED_WRITER_REASON))
        conditions = [
            {
                "type": kind,
                "status": "True",
                "reason": reason,
                "lastHeartbeatTime": now,
                "lastTransitionTime": old.get(kind, {}).get("lastTransitionTime", now),
            }
            for kind, reason in words
        ]
        chassis = device["spec"]["physicalIdentity"]
        status = {"nodeInfo": {"machineID": chassis, "systemUUID": chassis}, "conditions": conditions}
        changed = {**node, "metadata": {**node["metadata"], "annotations": annotations}, "status": status}
        self._api.store.put(NODES, ("", key[1]), changed)

    def _sample(self, key: tuple[str, str], *, now: str) -> None:
        device = self._api.store.objects[DEVICES][key]
        change = {"status": {"healthObservation": {"network": sample_of(device, now=now)}}}
        self._api.store.put(DEVICES, key, merge_patched(device, change))

    def _renew(self, name: str, *, now: str) -> None:
        lease = self._api.store.get(_LEASES, ("kube-node-lease", name))
        if lease is not None:
            spec = {**lease["spec"], "holderIdentity": name, "renewTime": now, "leaseDurationSeconds": 40}
            self._api.store.put(_LEASES, ("kube-node-lease", name), {**lease, "spec": spec})


def sample_of(device: Tree, *, now: str) -> Tree:
    """The next network sample of an access switch."""
    report = device["status"]["workerReport"]
    health = device["status"]["healthObservation"]
    ports = range(1, _PORTS + 1)
    return {
        **dict.fromkeys(("collectionStartedAt", "collectionEndedAt", "observedAt"), now),
        "workerPodUID": report["podUID"],
        "producerRevision": report["observedRevision"],
        "sampleSequence": health.get("network", {}).get("sampleSequence", 0) + 1,
        "complete": True,
        "deviceIdentityHash": device_identity_hash(canonical_identity(device["spec"]["physicalIdentity"])),
        "interfaces": [
            {"name": f"GigabitEthernet1/0/{port}", "operUp": True, "headroomPercent": 100 - port} for port in ports
        ],
    }


class Copies:
    """Fills each namespace with copies of its first device, as if the manager had adopted each."""

    def __init__(self, api: ApiServer, site: Site) -> None:
        self._api = api
        self._site = site
        policy, _ = site.policy()
        self._policy = parse_policy(policy["data"][names.POLICY_KEY])

    def make(self, *, outage_s: int) -> None:
        """Create devices, Nodes and Leases. Their evidence was renewed in turn until `outage_s` ago."""
        firsts = {key[0]: tree for key, tree in self._api.store.all(DEVICES)}
        for number, desired in enumerate(self._site.devices()):
            first = firsts[desired["metadata"]["namespace"]]
            if desired["metadata"]["name"] != first["metadata"]["name"]:
                self._copy(first, desired, age_s=outage_s + number % (FRESHNESS_S // 3))

    def _copy(self, first: Tree, desired: Tree, *, age_s: int) -> None:
        store = self._api.store
        namespace = desired["metadata"]["namespace"]
        name = desired["metadata"]["name"]
        old = first["metadata"]["name"]
        bound = first["status"]["nodeIdentity"]["nodeUID"]
        uids = {first["metadata"]["uid"]: store.new_uid(), bound: store.new_uid()}
        key = device_key(namespace, name)
        old_key = device_key(namespace, old)
        words = {**uids, old_key: key, old: name, old.lower(): name}

        def copied(collection: Collection, space: str, what: str) -> Tree:
            text = json.dumps(store.get(collection, (space, what)))
            for was, now in words.items():
                text = text.replace(was, now)
            tree: Tree = json.loads(text)
            return tree

        device = copied(DEVICES, namespace, old)
        node = copied(NODES, "", old)
        device["metadata"] |= {"labels": desired["metadata"]["labels"], "creationTimestamp": _LONG_AGO}
        self._project(device, node)
        health = device["status"]["healthObservation"]
        at = to_rfc3339(datetime.now(UTC) - timedelta(seconds=age_s))
        health |= {"observedAt": at, "nodeReadyHeartbeatTime": at}
        health["network"] = health["acceptedNetwork"] = sample_of(device, now=at)
        for seen in health["conditionObservations"]:
            seen["observedAt"] = at
        for condition in node["status"]["conditions"]:
            condition |= {"lastHeartbeatTime": to_rfc3339(datetime.now(UTC)), "lastTransitionTime": _LONG_AGO}
        store.put(DEVICES, (namespace, name), device)
        store.put(NODES, ("", name), node)
        for space, lease, copy in (
            ("kube-node-lease", old, name),
            (namespace, mutation_lease_name(namespace, old), mutation_lease_name(namespace, name)),
        ):
            tree = copied(_LEASES, space, lease)
            tree["metadata"] |= {"name": copy, "uid": store.new_uid()}
            store.put(_LEASES, (space, copy), tree)

    def _project(self, device: Tree, node: Tree) -> None:
        """The labels of the copy on its Node, with their hash where it stands."""
        projection = projected_labels(decode_device(device), self._policy)
        assert isinstance(projection, LabelProjection), projection
        node["metadata"]["labels"] |= projection.labels
        node["metadata"]["annotations"][names.PROJECTION_HASH] = projection.hash
        status = device["status"]
        status["topologyProjection"]["effectiveLabelHash"] = projection.hash
        status["healthObservation"]["deviceConditionsHash"] = conditions_hash(status["phase"], status["conditions"])


def _proof_of(site: Site) -> dict[tuple[str, str], Answer]:
    """Return the responses of a server with the chart to the manager's admission check."""
    whole_cluster = (tree for tree in site.chart() if "namespace" not in tree["metadata"])
    responses = {("GET", f"{collection(tree)}/{tree['metadata']['name']}"): Answer(200, tree) for tree in whole_cluster}
    for probe in build_probes(SYSTEM_NAMESPACE):
        message = f"ValidatingAdmissionPolicy '{probe.policy}' denied request: {probe.expected_message}"
        responses["POST", probe.path] = Answer(403, {"kind": "Status", "reason": "Forbidden", "message": message})
    return responses


def filled(site: Site) -> CountingServer:
    """Return a server with the CRDs, the fleet policy and one device per namespace."""
    api = CountingServer(lag=0, window=100_000)
    api.scripted = _proof_of(site)
    definitions = {kind.__name__: json.loads(json.dumps(build_crd(kind))) for kind in ALL_KINDS}
    # Else every event of a device would be walked through in search of defaults.
    members = definitions[names.DEVICE_KIND]["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]
    members["status"]["properties"]["healthObservation"] = {
        "type": "object",
        "x-kubernetes-preserve-unknown-fields": True,
    }
    install(api, list(definitions.values()))
    trees = [{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}} for name in site.spaces]
    trees.append({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": SYSTEM_NAMESPACE}})
    trees += [*site.policy(), *map(site.secret, site.spaces)]
    firsts = {tree["metadata"]["namespace"]: tree for tree in reversed(list(site.devices()))}
    for tree in (*trees, *firsts.values()):
        headers = {"content-type": "application/json"}
        response = api.handle(Request("POST", collection(tree), {}, headers, json.dumps(tree).encode()))
        if response.code != 201:
            raise RuntimeError(str(response.body))
    return api


def seen_by(api: CountingServer) -> Tree:
    """Return the counts for the benchmark."""
    written = api.written
    return {
        "ready": sum(map(is_ready, api.store.objects.get(DEVICES, {}).values())),
        "evidence": written.evidence,
        "samples": written.samples,
        "early": written.early,
        "others": dict(written.others),
        "requests": dict(written.requests),
    }


def build_control_app(api: CountingServer, site: Site, workers: FakeWorkers) -> web.Application:
    """Build the control endpoints."""

    async def seen(_: web.Request) -> web.Response:
        return web.json_response(seen_by(api))

    async def mark(_: web.Request) -> web.Response:
        api.written = Writes()
        return web.json_response({})

    async def multiply(request: web.Request) -> web.Response:
        Copies(api, site).make(outage_s=int(request.query["outage"]))
        return web.json_response({})

    async def switch_workers(request: web.Request) -> web.Response:
        workers.is_paused = request.match_info["action"] == "pause"
        return web.json_response({})

    app = web.Application()
    app.add_routes([web.get("/seen", seen), web.post("/mark", mark), web.post("/multiply", multiply)])
    app.add_routes([web.post("/workers/{action:pause|resume}", switch_workers)])
    return app


async def serve(job: Tree) -> None:
    """Serve until the process is ended; the file `ready` has the addresses once both listen."""
    site = Site(job["namespaces"], job["each"], job["targets"])
    api = filled(site)
    server = FakeApiServer(api)
    server._streams = TogetherStreams(api)
    workers = FakeWorkers(api)
    async with server:
        runner = web.AppRunner(build_control_app(api, site, workers), access_log=None)
        await runner.setup()
        await web.TCPSite(runner, "127.0.0.1", 0).start()
        _tell(job["ready"], {"url": server.url, "asked": runner.addresses[0][1]})
        await workers.run()


def _tell(place: str, result: Tree) -> None:
    Path(place).write_text(json.dumps(result))


if __name__ == "__main__":
    # JSON objects have no cycles, and collecting millions of them would stop the server for seconds.
    gc.disable()
    asyncio.run(serve(json.loads(Path(sys.argv[1]).read_bytes())))
