"""What counts as trouble in a status, and in the credentials that an object refers to."""

import base64
import json
from datetime import UTC, datetime, timedelta

import pytest

from gitops_ctl.api.summary import summarize
from gitops_ctl.core.http import HttpResponse
from gitops_ctl.kube.config import load_cluster
from gitops_ctl.kube.resources import CONFIG_MAP, SECRET
from gitops_ctl.notify.trouble import credentials, objects
from gitops_ctl.notify.trouble.expiry import find_gnoi_trouble, find_own_login_trouble, parse_token_end
from gitops_ctl.server.certificates import CertificateAuthority, build_kubeconfig, read_validity
from tests.doubles.apiserver.api import ApiServer
from tests.doubles.apiserver.direct import direct_client
from tests.support.api.documents import a_condition, a_source, a_sync, with_status
from tests.support.clocks import SteppedClock
from tests.support.clusters.talos.pki import TalosPki
from tests.support.notify.endpoints import a_subject

NOW = datetime(2026, 1, 1, tzinfo=UTC)


def a_token(claims):
    return f"e30.{base64.urlsafe_b64encode(json.dumps(claims).encode()).decode().rstrip('=')}.c2ln"


def not_ready(reason, **spec):
    return summarize(with_status(a_source(**spec), conditions=[a_condition(status="False", reason=reason)]))


class Forge:
    """Gives one response to every request."""

    def __init__(self, status=200, header="", **body):
        headers = {"github-authentication-token-expiration": header} if header else {}
        self.response = HttpResponse(status, headers, json.dumps(body).encode())
        self.urls = []

    async def request(self, _method, url, **_options):
        self.urls.append(url)
        return self.response


@pytest.fixture
async def client():
    return direct_client(ApiServer(), component="manager", clock=SteppedClock())


@pytest.fixture
def ca_file(tmp_path):
    CertificateAuthority(tmp_path, "ca", clock=SteppedClock())
    return tmp_path / "ca.crt"


async def store_secret(client, **values):
    data = {key: base64.b64encode(value).decode() for key, value in values.items()}
    await client.create(SECRET.path("default"), {"metadata": {"name": "login"}, "data": data})


@pytest.mark.parametrize(
    ("ready", "expected"),
    [
        ("DeviceUnreachable", ("DevicesUnreachable", "site north")),
        ("DeviceCredentialRefused", ("LoginRefused", "")),
        ("AuthenticationFailed", ("LoginRefused", "")),
    ],
)
def test_an_outage_belongs_to_a_site_and_a_refused_login_to_all(ready, expected):
    trouble = objects.describe_access_trouble(a_subject(), not_ready(ready, driftDetectInterval="1h"), site="north")
    assert (trouble.reason, trouble.group, trouble.interval_s) == (*expected, 3600)


def test_a_paused_device_and_one_that_is_being_upgraded_have_no_trouble():
    assert not objects.has_access_trouble(not_ready("DeviceUnreachable", driftPolicy="pause"))
    assert not objects.has_access_trouble(not_ready("UpgradeInProgress"))


@pytest.mark.parametrize(
    ("ready", "suspend", "count"),
    [
        ("RemoteUnavailable", False, 1),
        ("AuthenticationFailed", False, 1),
        ("PathNotAuthorised", False, 0),
        ("Suspended", True, 0),
    ],
)
def test_a_refused_commit_is_no_failing_fetch(ready, suspend, count):
    assert len(objects.find_fetch_trouble(a_subject(), not_ready(ready, suspend=suspend))) == count


@pytest.mark.parametrize(("end", "errors"), [("2025-12-31", [True]), ("2026-01-31", [False]), ("2026-02-01", [])])
def test_a_certificate_is_a_warning_for_30_days_and_then_an_error(end, errors):
    device = with_status(a_source(), certificate={"notAfter": f"{end}T00:00:00Z"})
    assert [trouble.is_error for trouble in find_gnoi_trouble(device, now=NOW)] == errors


@pytest.mark.parametrize(
    "token", ["", "a.b.c", a_token({}), a_token([]), a_token({"exp": "1"}), a_token({"exp": 1e99})]
)
def test_other_tokens_have_no_known_end(token):
    assert parse_token_end(token) is None


async def test_a_login_that_ends_tomorrow_is_trouble_unless_it_renews_itself(tmp_path, ca_file):
    token = a_token({"exp": (NOW + timedelta(days=1)).timestamp()})
    (tmp_path / "token").write_text(token)
    file = tmp_path / "access"
    for login, count in (({"token": token}, 1), ({"tokenFile": "token"}, 0)):
        file.write_bytes(build_kubeconfig(server="https://gitops.example.net", ca=ca_file, user="lead", login=login))
        assert len(find_own_login_trouble(await load_cluster(file, allow_exec=False), now=NOW)) == count


async def test_the_client_certificate_of_a_sync_and_the_ca_of_a_source_expire(client, ca_file):
    files = {"client-certificate-data": ca_file, "client-key-data": ca_file.with_suffix(".key")}
    login = {key: base64.b64encode(file.read_bytes()).decode() for key, file in files.items()}
    await store_secret(
        client, value=build_kubeconfig(server="https://edge.example.net", ca=ca_file, user="a", login=login)
    )
    await client.create(
        CONFIG_MAP.path("default"), {"metadata": {"name": "ca"}, "data": {"ca.crt": ca_file.read_text()}}
    )
    sync = a_sync(namespace="default", kubeConfigSecretRef={"name": "login", "key": "value"})
    source = a_source(namespace="default", caConfigMapRef={"name": "ca"})
    assert await credentials.check_sync(client, sync) + await credentials.check_source_ca(client, source) == []

    client.clock.wall_offset += read_validity(ca_file)[1] - NOW - timedelta(days=5)
    found = await credentials.check_sync(client, sync) + await credentials.check_source_ca(client, source)
    assert [trouble.subject.kind for trouble in found] == ["Sync", "GitSource"]


@pytest.mark.parametrize(
    ("token", "forge", "path", "ends"),
    [
        (b"ghp_a", Forge(header="2026-01-20 23:00:00 UTC"), "v3/user", ["2026-01-20T23:00:00Z"]),
        (b"github_pat_a", Forge(header="2026-01-20 23:00:00 +0100"), "v3/user", ["2026-01-20T22:00:00Z"]),
        (b"github_pat_a", Forge(header="2026-01-01 00:16:41 UTC"), "v3/user", []),
        (b"ghp_a", Forge(), "v3/user", []),
        (b"glpat-a", Forge(expires_at="2026-01-20"), "v4/personal_access_tokens/self", ["2026-01-20T00:00:00Z"]),
        (b"glpat-a", Forge(expires_at=None), "v4/personal_access_tokens/self", []),
        (b"glpat-a", Forge(404), "v4/personal_access_tokens/self", []),
        (b"a password", Forge(), "", []),
    ],
)
async def test_the_git_server_is_asked_when_a_token_expires(client, token, forge, path, ends):
    await store_secret(client, username=b"git", password=token)
    source = a_source(namespace="default", credentialsSecretRef={"name": "login"})
    found = await credentials.check_source_tokens(client, source, http=forge)
    assert [trouble.message.split()[-1] for trouble in found] == ends
    assert forge.urls == [f"https://git.example.net/api/{path}"] * bool(path)


@pytest.mark.parametrize(("status", "counts"), [(200, (1, 0)), (401, (0, 1))])
async def test_a_token_for_git_and_forge_counts_once_and_a_rejected_one_is_unknown(client, status, counts):
    await store_secret(client, token=b"glpat-a", password=b"glpat-a")
    login = {"credentialsSecretRef": {"name": "login"}}
    spec = {"provider": "gitlab", "baseURL": "https://git.example.net", "project": "team/net", **login}

    async def check(client, source):
        return await credentials.check_source_tokens(client, source, http=Forge(status, expires_at="2026-01-20"))

    found, unknown = await credentials.check_each(client, [a_source(namespace="default", forge=spec, **login)], check)
    assert (len(found), len(unknown)) == counts


@pytest.mark.parametrize(("days_left", "errors"), [(31, []), (29, [False]), (-1, [True])])
async def test_a_talosconfig_expires_with_its_client_certificate(client, tmp_path, days_left, errors):
    await store_secret(client, talosconfig=TalosPki(tmp_path).talosconfig())  # valid until tomorrow
    client.clock.wall_offset += datetime.now(UTC) - NOW + timedelta(days=1 - days_left)
    cluster = {
        "apiVersion": "ichor.maesh.dev/v1alpha1",
        "kind": "TalosCluster",
        "metadata": {"namespace": "default", "name": "north"},
        "spec": {"talosconfigSecretRef": {"name": "login"}},
    }
    assert [trouble.is_error for trouble in await credentials.check_talos_cluster(client, cluster)] == errors
