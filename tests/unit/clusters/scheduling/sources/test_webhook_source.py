"""Webhook sources against a real HTTPS server on loopback, with our defaults and those of gpustack-operator."""

import asyncio
from base64 import b64encode

import pytest

from gitops_ctl.clusters.scheduling.sources.fetch import read_snapshot
from gitops_ctl.clusters.scheduling.sources.snapshot import MAX_BYTES
from gitops_ctl.clusters.scheduling.sources.status import SnapshotFailure
from gitops_ctl.clusters.scheduling.sources.triggers import SourceReference, sources_for_reference
from gitops_ctl.core.errors import Forbidden, Unavailable
from gitops_ctl.kube.resources import TOPOLOGY_SOURCE
from tests.support.clusters.scheduling.inventory_server import Authority, answer, inventory_service, server_context
from tests.support.clusters.scheduling.source_harness import (
    HALL,
    NAMESPACE,
    REGION,
    STANDARD_ZONE,
    SourceHarness,
    snapshot,
)

pytestmark = pytest.mark.ci

TOKEN = "only-for-tests-4c1d"
ROTATED = "only-for-tests-9e7f"
HIDDEN = "a-word-of-the-answer"
OFTEN = {"pollInterval": "10s", "timeout": "10s"}
GOOD = answer(snapshot({"node-a": HALL}))


@pytest.fixture(scope="module")
def authority():
    return Authority("inventory-ca")


@pytest.fixture
async def service(authority, tmp_path):
    async with inventory_service(server_context(tmp_path, authority.issue("inventory"))) as result:
        result.next = GOOD
        yield result


@pytest.fixture
async def harness(topology_source_harness, service, authority):
    """With the CA in a ConfigMap, the token in a Secret, and a source that reads both."""
    await topology_source_harness.config_map(authority.pem, "ca", "ca.crt")
    await secret(topology_source_harness, "token", token=f" {TOKEN}\n")
    await source(topology_source_harness, service.url)
    return topology_source_harness


async def secret(harness: SourceHarness, name: str, **data: str):
    encoded = {key: b64encode(value.encode()).decode() for key, value in data.items()}
    tree = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "data": encoded}
    path = f"/api/v1/namespaces/{NAMESPACE}/secrets/{name}"
    await harness.client.apply(path, tree, manager="tests", force=True)


def reference(name: str):
    return {"namespace": NAMESPACE, "name": name}


async def source(harness: SourceHarness, url: str, name: str = "first", **changes):
    arm = {
        "url": url,
        "pollInterval": "1m",
        "timeout": "1m",
        "maxStaleness": "1m",
        "caBundleConfigMapRef": reference("ca"),
        "bearerTokenSecretRef": reference("token"),
        **changes,
    }
    given = {key: value for key, value in arm.items() if value is not None}
    await harness.source(name, webhook=given)


def everything_said(harness: SourceHarness) -> str:
    return f"{harness.status()} {harness.told}"


async def refused(harness: SourceHarness, output: str):
    """Reconcile once and assert the failure message."""
    assert await harness.look() == 60.0
    assert harness.words() == {
        "Ready": "False WebhookReadFailed",
        "Valid": "False WebhookReadFailed",
        "OwnershipConflict": "False NoConflict",
    }
    assert output in harness.condition("Valid")["message"]
    assert harness.features == []
    for hidden in (TOKEN, HIDDEN):
        assert hidden not in everything_said(harness)


async def test_a_bearer_token_over_a_private_authority_gives_the_snapshot(harness, service):
    assert await harness.look() == 60.0
    assert (harness.labels, harness.words()["Ready"]) == ({"node-a": HALL}, "True Observed")
    [request] = service.requests
    assert request.startswith("GET /inventory?hall=7 HTTP/1.1\r\n")
    assert service.header("authorization") == f"Bearer {TOKEN}"
    assert service.header("accept-encoding") == "identity"
    names = {line.partition(":")[0].lower() for line in request.split("\r\n")[1:] if line}
    assert names == {"host", "authorization", "accept-encoding", "user-agent"}
    assert (harness.status()["sourceKind"], harness.status()["lastSuccessfulRevision"]) == ("Webhook", "r1")


async def test_mutual_tls_gives_the_snapshot(harness, authority, tmp_path):
    chain, key = authority.issue("gitops-ctl")
    await secret(harness, "client", **{"tls.crt": chain, "tls.key": key})
    context = server_context(tmp_path, authority.issue("inventory"), clients=authority)
    async with inventory_service(context) as service:
        service.next = GOOD
        mutual = {"bearerTokenSecretRef": None, "tlsClientCertificateSecretRef": reference("client")}
        await source(harness, service.url, **mutual)
        await harness.look()
        assert (harness.labels, harness.words()["Ready"]) == ({"node-a": HALL}, "True Observed")
        assert service.header("authorization") == ""


async def test_a_redirect_is_a_failure_and_nothing_is_sent_there(harness, service):
    service.next = answer(HIDDEN, status="302 Found", headers=f"Location: https://127.0.0.1:{service.port}/other\r\n")
    await refused(harness, "302")
    assert len(service.requests) == 1


@pytest.mark.parametrize("has_length", [True, False], ids=["with a length", "without a length"])
async def test_a_byte_more_than_a_mebibyte_is_too_long(has_length, harness, service):
    body = HIDDEN.encode().ljust(MAX_BYTES + 1, b"#")
    service.next = answer(body) if has_length else b"HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n" + body
    await refused(harness, f"longer than {MAX_BYTES} bytes")


async def test_a_mebibyte_is_not_too_long(harness, service):
    service.next = answer(snapshot({"node-a": HALL}).encode().ljust(MAX_BYTES, b"\n"))
    await harness.look()
    assert harness.words()["Ready"] == "True Observed"


@pytest.mark.parametrize("status", ["400 Bad Request", "500 Internal Server Error", "204 No Content", "429 Wait"])
async def test_every_other_status_is_named_and_its_body_is_not_shown(status, harness, service):
    service.next = answer(HIDDEN, status=status, headers="Retry-After: 1\r\n")
    await refused(harness, status[:3])
    assert len(service.requests) == 1, "nothing is repeated"


async def test_a_private_authority_needs_its_bundle(harness, service):
    await source(harness, service.url, caBundleConfigMapRef=None)
    await refused(harness, "certificate of the server is not trusted")
    assert service.requests == []


async def test_a_server_slower_than_the_deadline_is_a_failure(harness, service):
    async def silence(_writer):
        await asyncio.sleep(3600)

    service.next = silence
    await source(harness, service.url, timeout="200ms")
    await refused(harness, "timeout of 200ms")


async def test_a_drip_does_not_hold_the_deadline_up(harness, service):
    async def drip(writer):
        writer.write(b"HTTP/1.1 200 OK\r\nContent-Length: 1000000\r\n\r\n")
        while True:
            writer.write(b"#")
            await writer.drain()
            await asyncio.sleep(0.01)

    service.next = drip
    await source(harness, service.url, timeout="300ms")
    await refused(harness, "timeout of 300ms")


async def test_the_deadline_counts_from_the_reading_of_the_credentials(harness, service, monkeypatch):
    asked = harness.client.get

    async def slow(path, **options):
        if "/secrets/" in path:
            await asyncio.sleep(3600)
        return await asked(path, **options)

    monkeypatch.setattr(harness.client, "get", slow)
    await source(harness, service.url, timeout="200ms")
    await refused(harness, "timeout of 200ms")
    assert service.requests == []


async def test_a_rotated_token_is_used_by_the_next_reconcile(harness, service):
    await harness.look()
    await secret(harness, "token", token=ROTATED)
    await harness.look(after=10)
    assert service.header("authorization") == f"Bearer {ROTATED}"


async def test_the_token_is_what_the_api_server_has_and_not_what_a_cache_shows(harness, service):
    stale = {"features": harness.features, "sources": harness.all("topologysources", "worker.gpustack.ai")}
    harness.restart(sources=lambda: tuple(stale["sources"]), features=lambda: tuple(stale["features"]))
    await secret(harness, "token", token=ROTATED)
    harness.api.audit.clear()
    await harness.look()
    assert service.header("authorization") == f"Bearer {ROTATED}"
    read = [(item.resource, item.name) for item in harness.api.audit if item.verb == "get"]
    assert read == [("topologysources", "first"), ("configmaps", "ca"), ("secrets", "token")]


async def test_neither_body_nor_token_of_a_401_is_shown(harness, service, caplog):
    service.next = answer(f"{HIDDEN} {TOKEN}", status="401 Unauthorized", headers=f"WWW-Authenticate: {TOKEN}\r\n")
    with caplog.at_level("INFO"):
        await refused(harness, "401")
    assert TOKEN not in caplog.text
    assert HIDDEN not in caplog.text


@pytest.mark.parametrize("data", [{"token": " \n"}, {"other": TOKEN}])
async def test_an_empty_token_is_missing(data, harness, service):
    await harness.client.delete(f"/api/v1/namespaces/{NAMESPACE}/secrets/token")
    await secret(harness, "token", **data)
    await refused(harness, "token missing")
    assert service.requests == []


@pytest.mark.parametrize("names", [(), ("bearerTokenSecretRef", "tlsClientCertificateSecretRef")])
async def test_exactly_one_credential_is_needed_also_at_run_time(names, harness, service):
    """The schema rejects such a source, but one that predates the schema is checked by the reconciler and the reader."""
    arm = {"url": service.url, "pollInterval": "10s", "timeout": "10s", "maxStaleness": "1m"}
    tree = {"spec": {"webhook": {**arm, **{name: reference("token") for name in names}}}}
    result = await read_snapshot(tree, client=harness.client, get=harness.ports.http)
    assert isinstance(result, SnapshotFailure)
    assert "exactly one of bearerTokenSecretRef and tlsClientCertificateSecretRef" in result.detail
    assert service.requests == []


async def test_a_webhook_goes_stale_expires_and_recovers_automatically(harness, service):
    await source(harness, service.url, **OFTEN)
    assert await harness.look() == 10.0
    service.next = answer(HIDDEN, status="503 Service Unavailable")
    assert await harness.look(after=30) == 10.0
    assert (harness.labels, harness.words()["Ready"]) == ({"node-a": HALL}, "False Stale")
    assert await harness.look(after=25) == 5.0, "what is left of maxStaleness is shorter than the interval"
    assert await harness.look(after=95) == 10.0
    assert (harness.features, harness.words()["Ready"]) == ([], "False Expired")
    assert await harness.look(after=10) == 10.0
    assert harness.words()["Ready"] == "False Expired"
    service.next = GOOD
    assert await harness.look(after=10) == 10.0
    assert (harness.labels, harness.words()["Ready"]) == ({"node-a": HALL}, "True Observed")
    assert [reason for _, reason, _ in harness.told] == ["Observed", "Stale", "Expired", "Observed"]


async def test_staleness_is_counted_from_the_status_and_survives_a_restart(harness, service):
    await harness.look()
    service.next = answer("", status="503 Service Unavailable")
    harness.restart()
    await harness.look(after=59)
    assert harness.words()["Ready"] == "False Stale"
    harness.restart()
    await harness.look(after=1)
    assert (harness.features, harness.words()["Ready"]) == ([], "False Expired")


async def test_a_slow_webhook_in_conflict_is_observed_within_a_minute(harness, service):
    for name in ("first", "second"):
        await source(harness, service.url, name, pollInterval="10m")
    assert await harness.look() == 60.0
    assert harness.condition()["message"].endswith("second")
    assert harness.words()["Ready"] == "False OwnershipConflict"


async def test_a_staleness_below_the_poll_interval_warns_by_default(harness, service):
    await source(harness, service.url, pollInterval="10m")
    await harness.look()
    assert harness.words()["Valid"] == "True Observed"
    warns = harness.ports.options.short_staleness == "warn"
    assert ("short-staleness" in harness.condition("Valid")["message"]) == warns


async def test_what_a_source_reads_enqueues_it_and_nothing_else_does(harness):
    trees = harness.all("topologysources", "worker.gpustack.ai")
    for kind, name, woken in (("ConfigMap", "ca", ("first",)), ("Secret", "token", ("first",)), ("Secret", "x", ())):
        assert sources_for_reference(trees, SourceReference(kind, NAMESPACE, name)) == woken


@pytest.mark.slow
@pytest.mark.parametrize("bad", ["an unknown node", "another standard zone"])
async def test_invalid_content_keeps_the_last_revision_until_it_expires(bad, harness, service):
    levels = (STANDARD_ZONE, REGION)
    await source(harness, service.url, **OFTEN)
    await harness.client.patch_merge("/api/v1/nodes/node-a", {"metadata": {"labels": {STANDARD_ZONE: "z1"}}})
    await harness.client.patch_merge(TOPOLOGY_SOURCE.path(name="first"), {"spec": {"levels": list(levels)}})
    good = answer(snapshot({"node-a": {STANDARD_ZONE: "z1", REGION: "north"}}))
    wrong = {"unknown": {}} if bad == "an unknown node" else {"node-a": {STANDARD_ZONE: "z9", REGION: "north"}}
    service.next = answer(snapshot(wrong, "r2"))
    assert await harness.look() == 10.0
    assert (harness.features, harness.words()["Ready"]) == ([], "False SnapshotInvalid")
    service.next = good
    await harness.look(after=10)
    assert (harness.labels, harness.words()["Ready"]) == ({"node-a": {REGION: "north"}}, "True Observed")
    service.next = answer(snapshot(wrong, "r2"))
    assert await harness.look(after=30) == 10.0
    assert harness.words() == {
        "Ready": "False Stale",
        "Valid": "False SnapshotInvalid",
        "OwnershipConflict": "False NoConflict",
    }
    assert (harness.labels, harness.status()["lastSuccessfulRevision"]) == ({"node-a": {REGION: "north"}}, "r1")
    assert await harness.look(after=120) == 10.0
    assert (harness.features, harness.words()["Ready"]) == ([], "False Expired")


async def test_a_body_that_is_no_snapshot_is_a_failed_read_and_quotes_nothing(harness, service):
    service.next = answer(f"{HIDDEN}: [")
    await refused(harness, "cannot be read as YAML")


async def test_what_the_manager_may_not_read_is_a_failure_that_names_it(harness, service, monkeypatch):
    asked = harness.client.get

    async def get(path, **options):
        if "/secrets/" in path:
            raise Forbidden("secrets is forbidden")
        return await asked(path, **options)

    monkeypatch.setattr(harness.client, "get", get)
    await refused(harness, f"Secret {NAMESPACE}/token cannot be read: Forbidden")
    assert service.requests == []


async def test_an_api_server_that_does_not_give_the_token_is_asked_again_soon(harness, service, monkeypatch):
    asked = harness.client.get

    async def get(path, **options):
        if "/secrets/" in path:
            raise Unavailable("no answer")
        return await asked(path, **options)

    monkeypatch.setattr(harness.client, "get", get)
    with pytest.raises(Unavailable):
        await harness.look()
    assert (harness.status(), service.requests) == ({}, [])


@pytest.mark.parametrize("text", [None, " ", "no certificate"])
async def test_a_bundle_that_is_none_is_a_failure(text, harness, service):
    await harness.config_map(text, "ca", "ca.crt")
    await refused(harness, "does not exist" if text is None else "no ca.crt" if not text.strip() else "CA bundle")
    assert service.requests == []


async def test_a_token_that_is_no_text_is_a_failure(harness, service):
    tree = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "token"}, "data": {"token": "/w=="}}
    path = f"/api/v1/namespaces/{NAMESPACE}/secrets/token"
    await harness.client.apply(path, tree, manager="tests", force=True)
    await refused(harness, "is not valid UTF-8")


async def test_half_a_client_certificate_is_a_failure(harness, service, authority):
    await secret(harness, "client", **{"tls.crt": authority.issue("gitops-ctl")[0]})
    mutual = {"bearerTokenSecretRef": None, "tlsClientCertificateSecretRef": reference("client")}
    await source(harness, service.url, **mutual)
    await refused(harness, "tls.key missing")


@pytest.mark.parametrize(
    "text",
    [
        snapshot({"node-a": HALL}, revision=TOKEN),
        snapshot({TOKEN: HALL}),
        snapshot({"node-a": {REGION: TOKEN}}),
        snapshot({f"query failed for {HIDDEN}": HALL}),
        snapshot({"node-a": {f"query failed for {HIDDEN}": "x"}}),
    ],
    ids=["token as revision", "token as node", "token as value", "prose as node", "prose as key"],
)
async def test_neither_the_token_nor_prose_in_a_snapshot_is_repeated(text, harness, service):
    service.next = answer(text)
    await harness.look()
    output = f"{everything_said(harness)} {harness.labels}"
    assert (TOKEN in output, HIDDEN in output, harness.condition()["status"]) == (False, False, "False")
