"""`--sample SEED` runs only `count` cases of each test or file with the mark `sampled(count)`. The seed selects them."""

import random
from collections import defaultdict

import pytest


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--sample", metavar="SEED", help="run only a sample of the cases of the tests marked `sampled`")


@pytest.hookimpl(trylast=True)  # after -m, which leaves only the cases that would run
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    seed = config.getoption("sample")
    if seed is None:
        return

    cases = defaultdict(list)
    for item in items:
        if marks := [(mark.args[0], node.nodeid) for node, mark in item.iter_markers_with_node("sampled")]:
            count, marked = min(marks)
            cases[marked.partition("[")[0], count].append(item)

    left_out = set()
    for (name, count), group in cases.items():
        random.Random(f"{seed} {name}").shuffle(group)
        left_out.update(group[count:])

    config.hook.pytest_deselected(items=list(left_out))
    items[:] = [item for item in items if item not in left_out]
