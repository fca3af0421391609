"""The weights of the LRU cache."""

from gitops_ctl.core.lru import LruCache


def test_the_entry_that_was_used_longest_ago_goes_first():
    cache = LruCache(4)
    cache.put("a", 1, weight=2)
    cache.put("b", 2, weight=2)
    cache.get("a")
    cache.put("c", 3)
    assert list(map(cache.get, "abc")) == [1, None, 3]


def test_an_entry_over_the_limit_stays_alone_until_the_next():
    cache = LruCache(4)
    cache.put("a", 1)
    assert (cache.put("b", 2, weight=9), list(map(cache.get, "ab"))) == (2, [None, 2])
    cache.put("c", 3)
    assert list(map(cache.get, "bc")) == [None, 3]
