"""Test files with the same mark `exclusive(NAME)` never run beside each other.

A file stays on one worker (`--dist loadfile`). The worker holds a lock from the first test of the file to its last.

| Name | Why |
|---|---|
| `device nodes` | Rules for Nodes know no namespace, and the device and rollout controllers watch every namespace. |
| `kueue webhooks` | The webhooks of Kueue have one address. |
| `manager plane`, `target plane` | Each of these control planes serves one test at a time. |
"""

from collections.abc import Generator
from contextlib import ExitStack
from pathlib import Path

import pytest

from gitops_ctl.core.system.file_lock import lock_path

_NAME_FOR_FIXTURE = {"managed": "manager plane", "target_harness": "target plane"}
_held = pytest.StashKey[ExitStack]()


def find_turn(item: pytest.Item) -> str:
    """Return the name of the lock that a test needs, or nothing."""
    if mark := item.get_closest_marker("exclusive"):
        return mark.args[0]
    fixtures = getattr(item, "fixturenames", ())
    return next((name for fixture, name in _NAME_FOR_FIXTURE.items() if fixture in fixtures), "")


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_runtest_protocol(item: pytest.Item, nextitem: pytest.Item | None) -> Generator[None, object, object]:
    """Wait for the turn before the test's timeout starts."""
    stash = item.config.stash
    name = find_turn(item)
    if name and hasattr(item.config, "workerinput") and _held not in stash:
        # The directories of all workers of a run have one parent.
        lock = Path(item.config.option.basetemp).parent / f"{name}.exclusive"
        lock.touch()
        stash[_held] = ExitStack()
        stash[_held].enter_context(lock_path(lock))

    try:
        return (yield)
    finally:
        if _held in stash and (nextitem is None or nextitem.path != item.path):
            stash[_held].close()
            del stash[_held]
