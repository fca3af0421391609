"""The packed form of a device configuration reads back as the plain one, and unusable text is never taken for data."""

import base64
import tracemalloc
import zlib

import pytest

from gitops_ctl.api.cisco.iosxe_config_status import MAX_HISTORY_ENTRIES
from gitops_ctl.api.names import PACKED_KEY
from gitops_ctl.kube.packed_config import (
    HISTORY_ENTRIES,
    MAX_SOURCE_BYTES,
    get_packed_text,
    get_stored,
    pack_history,
    pack_source,
    replace_source,
    unpack_config,
    unpack_response,
)
from gitops_ctl.kube.packed_field import pack_json
from tests.support.devices.config.configs import a_config, an_outcome

pytestmark = pytest.mark.ci

DATA = {"vlan": {"vlans": [{"id": 10, "name": "B\u00fcro"}]}, "system": {"ip_routing": True}}
TEXT = pack_source(DATA)


def build_history(*results):
    return [an_outcome(result, generation=100 - number) for number, result in enumerate(results)]


def store_history(history):
    return {**a_config(), "status": {name: value for name, value in pack_history(history).items() if value}}


@pytest.mark.parametrize("kind", ["IOSXEConfig", "IOSXRConfig", "DeviceConfig"])
def test_an_object_and_a_list_read_back_plain(kind):
    stored = {**replace_source(a_config(), {PACKED_KEY: TEXT}), "kind": kind}
    listed = {"apiVersion": stored["apiVersion"], "kind": f"{kind}List", "items": [stored]}

    for obj in (unpack_response(stored), *unpack_response(listed)["items"]):
        assert obj == replace_source(stored, DATA)
        assert (get_stored(obj), get_packed_text(obj)) == (stored, TEXT)


@pytest.mark.parametrize("other", [{"kind": "NetworkControllerConfig"}, {"apiVersion": "example.net/v1"}, {"kind": []}])
def test_another_kind_is_left_alone(other):
    stored = replace_source(a_config(), {PACKED_KEY: TEXT}) | other
    assert unpack_response(stored) is stored


@pytest.mark.parametrize(
    "inline",
    [
        {PACKED_KEY: ""},
        {PACKED_KEY: 1},
        {PACKED_KEY: "1:not Base64"},
        {PACKED_KEY: TEXT[:-8]},
        {PACKED_KEY: TEXT.replace("1:", "2:", 1)},
        {PACKED_KEY: pack_json(b"[]")},
        {PACKED_KEY: pack_json(b"null")},
        {PACKED_KEY: pack_json(b'{"a":' * 100_000 + b"1" + b"}" * 100_000)},
        {PACKED_KEY: TEXT, "ntp": {}},
    ],
    ids=["empty", "number", "no Base64", "cut off", "newer", "list", "null", "too deep", "with data"],
)
def test_an_unusable_source_keeps_the_key_that_every_worker_refuses(inline):
    assert unpack_config(replace_source(a_config(), inline))["spec"]["source"]["inline"] == inline


def test_a_source_over_the_limit_is_neither_packed_nor_unpacked():
    fitting = {"a": "x" * (MAX_SOURCE_BYTES - len('{"a":""}'))}
    stored = replace_source(a_config(), {PACKED_KEY: pack_source(fitting)})
    assert unpack_config(stored) == replace_source(stored, fitting)
    assert pack_source({"a": fitting["a"] + "x"}) == ""

    compressor = zlib.compressobj()
    parts = [compressor.compress(part) for part in (b'{"a":"', *[b"x" * 2**20] * 64, b'"}')]
    text = "1:" + base64.b64encode(b"".join(parts) + compressor.flush()).decode()
    stored = {**replace_source(a_config(), {PACKED_KEY: text}), "status": {"earlierHistory": text}}
    tracemalloc.start()
    try:
        assert unpack_config(stored) is stored
        assert tracemalloc.get_traced_memory()[1] < 4 * MAX_SOURCE_BYTES
    finally:
        tracemalloc.stop()


@pytest.mark.parametrize(
    ("results", "plain"),
    [(["Applied"], 1), (["Applied"] * 10, 1), (["Failed", "RolledBack", "Applied", "Applied"], 3), (["Failed"] * 3, 3)],
)
def test_the_history_stays_plain_back_to_the_newest_success(results, plain):
    history = build_history(*results)
    stored = store_history(history)

    assert stored["status"]["history"] == history[:plain]
    assert unpack_config(stored)["status"] == {"history": history}


def test_the_entries_that_an_older_worker_adds_push_out_the_oldest():
    newest, *history = build_history(*["Applied"] * (MAX_HISTORY_ENTRIES + 1))
    stored = store_history(history)
    stored["status"]["history"].insert(0, newest)

    assert HISTORY_ENTRIES == MAX_HISTORY_ENTRIES
    assert unpack_config(stored)["status"]["history"] == [newest, *history[:-1]]
