"""A finalizer that an earlier test left cannot break a test that parses source."""

import ast
import gc

import pytest

pytestmark = pytest.mark.ci


def test_a_finalizer_that_parses_source_runs_outside_another_parse():
    parsed = []

    class Leftover:
        def __del__(self):
            parsed.append(ast.parse("a[1] + b"))

    gc.collect(0)
    leftover = Leftover()
    leftover.cycle = leftover
    del leftover

    tree = ast.parse("x = [[[[1, 2]]]]\n" * 1000)
    gc.collect()

    assert (len(tree.body), len(parsed)) == (1000, 1)
