"""Spreading work over forked processes."""

import os
import subprocess
import sys

import pytest

from gitops_ctl.core.system.forks import count_processes, map_items, map_slices

pytestmark = [pytest.mark.ci, pytest.mark.filterwarnings("ignore:.*use of fork:DeprecationWarning")]


def test_results_keep_their_order_and_no_child_is_left():
    results = map_slices(lambda part: [(item, os.getpid()) for item in part], range(10), processes=3)
    assert [item for item, _ in results] == list(range(10))
    children = {pid for _, pid in results} - {os.getpid()}
    assert len(children) == 2
    for pid in children:
        with pytest.raises(ChildProcessError):
            os.waitpid(pid, os.WNOHANG)


def test_progress_counts_the_items_of_the_children_too():
    parent = os.getpid()
    reading, writing = os.pipe()

    def wait_for_the_child(item):
        if item == "e":  # by now the child has finished "d"
            os.write(writing, b".")
        if item == "c" and os.getpid() == parent:
            os.read(reading, 1)
        return item.upper()

    shown = []
    assert map_items(wait_for_the_child, "abcde", shown.append, processes=2) == [*"ABCDE"]
    os.close(reading)
    os.close(writing)
    assert shown[:2] == [0, 1]
    assert shown[3] >= 4


def test_the_slice_of_a_child_that_dies_is_done_by_the_parent():
    parent = os.getpid()
    assert map_slices(lambda part: list(part) if os.getpid() == parent else os._exit(1), "abcd", processes=2) == [
        *"abcd"
    ]


def test_the_exception_is_that_of_the_earliest_item():
    with pytest.raises(KeyError, match="b"):
        map_slices(lambda part: [{"a": 1}[item] for item in part], "abc", processes=3)


@pytest.mark.parametrize(
    ("code", "expected"),
    [
        ("print(count_processes(3))", 3),
        ("threading.Thread(target=lambda: print(count_processes(3))).start()", 1),
        ("async def count(): print(count_processes(3))\nimport asyncio; asyncio.run(count())", 1),
        ("resource.setrlimit(resource.RLIMIT_CPU, (60, 60)); print(count_processes(3))", 1),
    ],
    ids=["alone", "thread", "event loop", "sandbox"],
)
def test_only_a_process_without_threads_event_loop_and_limits_forks(code, expected):
    start = "import os, resource, threading; os.sched_getaffinity = lambda _: range(8)"
    script = f"{start}\nfrom {count_processes.__module__} import count_processes\n{code}"
    done = subprocess.run([sys.executable, "-c", script], capture_output=True, check=True)
    assert int(done.stdout) == expected
