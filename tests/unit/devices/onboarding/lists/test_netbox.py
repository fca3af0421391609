"""The mock answers with the shape of /api/dcim/devices/, and like NetBox it ignores a filter that it does not know."""

import json
import ssl
import threading
from contextlib import ExitStack
from http.server import BaseHTTPRequestHandler, HTTPServer
from types import SimpleNamespace
from typing import ClassVar
from urllib.parse import parse_qs, urlencode, urlsplit

import pytest
import urllib3

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.errors import Refused
from gitops_ctl.devices.onboarding.lists.netbox import read_netbox
from tests.support.core.repository.servers import Authority

TOKEN = {"NETBOX_TOKEN": "0123456789abcdef"}
MAX_PAGE_SIZE = 2


def build_record(base, number, name, address, *, maker="cisco", platform=None, status="active", site="ams"):
    def nest(path, slug):
        return slug and {"id": 1, "url": f"{base}/api/{path}/1/", "display": slug, "name": slug, "slug": slug}

    ip = address and {"id": number, "url": f"{base}/api/ipam/ip-addresses/{number}/", "address": address}
    return {
        "id": number,
        "url": f"{base}/api/dcim/devices/{number}/",
        "name": name,
        "device_type": {**nest("dcim/device-types", "c9300-48p"), "manufacturer": nest("dcim/manufacturers", maker)},
        "role" if number % 2 else "device_role": nest("dcim/device-roles", "access"),  # renamed in NetBox 3.6
        "platform": nest("dcim/platforms", platform),
        "site": nest("dcim/sites", site),
        "status": {"value": status, "label": status.title()},
        "primary_ip": ip,
        "tags": [],
        "custom_fields": {},
    }


class NetBox(BaseHTTPRequestHandler):
    """`script` has, by the number of a request, a status with its headers, or how many devices are gone by then."""

    script: ClassVar[dict] = {}
    requests: ClassVar[list] = []

    def do_GET(self):
        self.requests.append(self.headers["Host"])
        if isinstance(step := self.script.get(len(self.requests), 0), tuple):
            return self.reply(step[0], "{}", step[1])
        url = urlsplit(self.path)
        query = parse_qs(url.query)
        if url.path != "/netbox/api/dcim/devices/":
            return self.reply(200, "<html>Log in</html>")
        if self.headers["Authorization"] != f"Token {TOKEN['NETBOX_TOKEN']}":
            return self.reply(403, json.dumps({"detail": "Invalid token"}))
        if not set(query.get("site", [])) <= {"ams", "fra"}:
            return self.reply(400, json.dumps({"site": ["Select a valid choice."]}))
        base = f"http://{self.headers['Host']}/netbox"
        records = [
            build_record(base, 1, "sw1", "192.0.2.1/24", platform="cisco-ios-xe"),
            build_record(base, 2, None, "2001:db8::2/64"),
            build_record(base, 3, "sw1-member2", None),
            build_record(base, 4, "n9k", "192.0.2.4/24", platform="cisco-nx-os"),
            build_record(base, 5, "pdu", "192.0.2.5/24", maker="apc"),
            build_record(base, 6, "new", "192.0.2.6/24", status="planned"),
            build_record(base, 7, "sw7", "192.0.2.7/24", site="fra"),
        ]
        for name, key in (("site", "slug"), ("status", "value")):
            records = [record for record in records if name not in query or record[name][key] in query[name]]
        records = records[step:]
        start = int(query.get("offset", ["0"])[0])
        end = start + min(int(query["limit"][0]) or MAX_PAGE_SIZE, MAX_PAGE_SIZE)
        following = f"http://localhost:{self.server.server_port}/netbox/api/dcim/devices/?{urlencode(query | {'offset': end}, doseq=True)}"
        page = {"count": len(records), "next": following if end < len(records) else None, "results": records[start:end]}
        return self.reply(200, json.dumps(page))

    def reply(self, status, text, headers=()):
        self.send_response(status)
        for name, value in dict(headers).items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(text.encode())

    def log_message(self, *_):
        pass


@pytest.fixture(scope="module")
def url():
    with HTTPServer(("127.0.0.1", 0), NetBox) as server, pytest.MonkeyPatch.context() as patch:
        patch.setenv("no_proxy", "127.0.0.1,localhost")
        thread = threading.Thread(target=server.serve_forever, args=(0.01,))
        thread.start()
        yield f"http://127.0.0.1:{server.server_port}/netbox"
        server.shutdown()
        thread.join()


@pytest.fixture(autouse=True)
def _forget_requests():
    NetBox.script, NetBox.requests = {}, []


def list_names(url, **options):
    return [device.name for device in read_netbox(url, (), TOKEN, **options).devices]


def test_a_ca_of_the_site_is_accepted_without_a_key_usage_once_it_is_trusted(url, tmp_path, monkeypatch):
    authority = Authority(has_key_usage=False)
    (tmp_path / "ca.crt").write_bytes(authority.pem)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(authority.issue(tmp_path))
    monkeypatch.setattr(urllib3.util.ssl_, "VERIFY_X509_STRICT", ssl.VERIFY_X509_STRICT)
    with HTTPServer(("127.0.0.1", 0), NetBox) as server, ExitStack() as stack:
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        stack.callback(server.shutdown)
        secure = f"https://localhost:{server.server_port}/netbox"

        refuse(secure)
        monkeypatch.setenv("REQUESTS_CA_BUNDLE", str(tmp_path / "ca.crt"))
        assert list_names(secure) == list_names(url)


def refuse(url, **options):
    with pytest.raises(Refused) as caught:
        list_names(url, **options)
    assert caught.value.code is ErrorCode.DEVICE_LIST_INVALID
    return caught.value


def test_every_page_is_asked_of_the_given_address_whatever_next_says(url):
    assert list_names(url) == ["sw1", "2001-db8-2", "sw7"]
    assert NetBox.requests == [urlsplit(url).netloc] * 4


def test_a_redirect_is_followed_only_within_the_given_address(url):
    NetBox.script = {1: (301, {"Location": f"{url}/api/dcim/devices/?limit=2"})}
    assert len(list_names(url)) == 3
    NetBox.script, NetBox.requests = {1: (301, {"Location": url.replace("127.0.0.1", "localhost")})}, []
    assert "localhost" in refuse(url).message
    assert NetBox.requests == [urlsplit(url).netloc]


def test_a_list_that_changes_between_pages_is_read_again_but_not_for_ever(url):
    NetBox.script = dict.fromkeys(range(2, 9), 1)
    listed = read_netbox(url, (), TOKEN)
    assert ([device.name for device in listed.devices], "sw1-member2" in listed.notes[0]) == (
        ["2001-db8-2", "sw7"],
        True,
    )
    NetBox.script, NetBox.requests = dict.fromkeys((2, 4, 6), 1), []
    refuse(url)
    assert len(NetBox.requests) == 6


def test_a_limited_rate_is_waited_for_unless_that_takes_too_long(url):
    async def sleep(seconds):
        waits.append(seconds)

    waits, clock = [], SimpleNamespace(sleep=sleep)
    NetBox.script = {2: (429, {"Retry-After": "7"})}
    assert (len(list_names(url, clock=clock)), waits) == (3, [7])
    NetBox.script, NetBox.requests = {1: (429, {"Retry-After": "3600"})}, []
    assert ("3600" in refuse(url, clock=clock).hint, waits) == (True, [7])
    NetBox.script, NetBox.requests = dict.fromkeys(range(99), (429, {})), []
    assert ("429" in refuse(url, clock=clock).message, len(NetBox.requests)) == (True, 6)


def test_all_pages_are_read_and_each_skipped_device_is_named(url):
    listed = read_netbox(f"{url}/api/", (), TOKEN)

    assert [(device.name, device.host, device.groups, device.place) for device in listed.devices] == [
        ("sw1", "192.0.2.1", ("access", "ams"), "NetBox device 1"),
        ("2001-db8-2", "2001:db8::2", ("access", "ams"), "NetBox device 2"),
        ("sw7", "192.0.2.7", ("access", "fra"), "NetBox device 7"),
    ]
    assert [device.site for device in listed.devices] == ["ams", "ams", "fra"]
    assert [note.rpartition(": ")[2] for note in listed.notes] == ["sw1-member2", "n9k", "pdu", "new"]


def test_filters_come_from_the_url_and_the_options_and_one_without_effect_is_named(url):
    listed = read_netbox(f"{url}/dcim/devices/?site=ams&per_page=1", ("status=planned", "rol=core"), TOKEN)

    assert [device.name for device in listed.devices] == ["new"]
    assert ["rol" in note for note in listed.notes] == [True]


@pytest.mark.parametrize(
    ("path", "filters", "environ", "word"),
    [
        ("", (), {}, "NETBOX_TOKEN"),
        ("", (), {"NETBOX_TOKEN": "Token hunter2"}, "NETBOX_TOKEN"),
        ("", ("site=mars",), TOKEN, "valid choice"),
        ("", ("site",), TOKEN, "NAME=VALUE"),
        ("/other", (), TOKEN, "API"),
    ],
)
def test_a_failure_names_its_cause(url, path, filters, environ, word):
    with pytest.raises(Refused) as caught:
        read_netbox(url + path, filters, environ)

    assert word in caught.value.message + caught.value.hint
    assert "hunter2" not in caught.value.message
