"""Which real components a test needs, as its fixtures and marks say."""

import pytest

from tools.peers.kueue_manager import NEWEST_KUEUE, OLDEST_KUEUE, KueueRelease

_SERVER_MARKS = ("cluster", "contract", "peers", "e2e")
_COMPILED = ("kwok", "nfd", "kueue", "newest")


def uses(item: pytest.Item, *prefixes: str) -> bool:
    """Whether a test has a fixture whose name begins like this, or names the component in a mark `needs`."""
    marked = [name for mark in item.iter_markers("needs") for name in mark.args]
    names = (*getattr(item, "fixturenames", ()), *marked)
    return any(name.startswith(prefixes) for name in names)


def may_use_server(item: pytest.Item) -> bool:
    """Whether a test talks to a real component, or may."""
    is_marked = any(item.get_closest_marker(name) for name in _SERVER_MARKS)
    return is_marked or "control_plane" in getattr(item, "fixturenames", ())


def needs_compiler(item: pytest.Item) -> bool:
    return uses(item, *_COMPILED)


def prefers_newest(config: pytest.Config) -> bool:
    """Whether the tests that can use either release of Kubernetes, Gitea or Kueue get the newest."""
    return config.getoption("newest")


def choose_kueue(config: pytest.Config) -> KueueRelease:
    return NEWEST_KUEUE if prefers_newest(config) else OLDEST_KUEUE
