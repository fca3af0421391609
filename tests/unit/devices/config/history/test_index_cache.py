"""The search index of a history at a URL is kept between searches."""

import pytest

from gitops_ctl.core.ids import NamespacedName
from gitops_ctl.devices.config.history import index_cache
from gitops_ctl.devices.config.history.model import StateOrigin
from gitops_ctl.devices.config.history.reader import HistoryReader
from gitops_ctl.devices.config.history.repository import HistoryRepository
from gitops_ctl.devices.config.history.search_index import DIRECTORY_NAME, IndexFiles, build_index
from gitops_ctl.devices.config.history.states import StoredState
from tests.support.devices.config.history import START


@pytest.fixture(autouse=True)
def cache(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    return tmp_path / "cache"


def record(path, port, device="sw1"):
    content = f"""<native xmlns="http://cisco.com/ns/yang/Cisco-IOS-XE-native"><interface><Loopback><name>{port}</name>
        <shutdown/></Loopback></interface></native>"""
    HistoryRepository(path).append(NamespacedName("net", device), content.encode(), StateOrigin(release="17.15"), START)
    return path


async def find_ports(path):
    answer = await HistoryReader(None, "", locations=[path.as_uri()]).search("shutdown")
    return [match.path[0] for match in answer.matches]


@pytest.mark.ci
async def test_only_a_changed_device_is_listed_again(tmp_path, monkeypatch):
    for port in (1, 2):
        history = record(tmp_path / "history.git", port)
        assert await find_ports(history) == [f"interface Loopback{port}"]

    monkeypatch.setattr(StoredState, "build_listing", lambda *_: pytest.fail("listed again"))
    assert await find_ports(history) == ["interface Loopback2"]


async def test_former_devices_and_the_least_used_histories_are_deleted(tmp_path, cache, monkeypatch):
    monkeypatch.setattr(index_cache, "MAX_HISTORIES", 1)
    await find_ports(record(tmp_path / "a.git", 1, "sw1"))
    await find_ports(record(tmp_path / "b.git", 1, "sw2"))
    (tmp_path / "b.git").rename(tmp_path / "former.git")
    await find_ports(record(tmp_path / "b.git", 1, "sw3"))
    assert [(path.name, path.stat().st_mode & 0o777) for path in cache.rglob("sw*")] == [("sw3", 0o600)]


async def test_a_search_works_without_a_usable_cache(tmp_path, cache):
    cache.write_text("")
    assert await find_ports(record(tmp_path / "history.git", 1)) == ["interface Loopback1"]


def test_an_index_can_only_be_read_with_the_lines_of_its_entry(tmp_path):
    device = NamespacedName("net", "sw1")
    files = IndexFiles(tmp_path)
    index = build_index([], [])
    files.write(device, "location walnut", index)
    assert files.read(device, "location walnut") == index
    assert files.read(device, "location masked") is None
    assert b"walnut" not in tmp_path.joinpath(DIRECTORY_NAME, *device).read_bytes()
