"""The cache of what was read from backups."""

import os

from gitops_ctl.workflows.twins import cache


def test_a_run_that_saves_removes_the_entries_that_are_a_month_older(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    cache.CacheEntry("old").save(1)
    (file,) = tmp_path.rglob("*.json")
    os.utime(file, (0, 0))
    cache.CacheEntry("recent").save(2)

    cache._remove_old_entries.cache_clear()
    cache.CacheEntry("new").save(3)
    assert [cache.CacheEntry(name).load(int) for name in ("old", "recent", "new")] == [None, 2, 3]


def test_an_entry_from_the_future_removes_no_other(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    cache.CacheEntry("wrong clock").save(1)
    (file,) = tmp_path.rglob("*.json")
    os.utime(file, (2**33, 2**33))
    partial = file.with_name("tmp-of-an-interrupted-run")
    partial.touch()
    os.utime(partial, (0, 0))

    cache._remove_old_entries.cache_clear()
    cache.CacheEntry("new").save(2)
    assert (cache.CacheEntry("new").load(int), partial.exists()) == (2, False)
