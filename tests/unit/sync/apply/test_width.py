"""How many objects of a batch are applied at once."""

import pytest

from gitops_ctl.sync.apply.width import APPLY_CONCURRENCY, compute_width

SMALL, LARGE = {"data": "x" * 500}, {"data": "x" * 20_000}


@pytest.mark.parametrize(
    ("manifests", "width"),
    [([], APPLY_CONCURRENCY), ([LARGE, *[SMALL] * 99], APPLY_CONCURRENCY), ([SMALL, *[LARGE] * 99], 8)],
)
def test_a_batch_of_mostly_large_objects_is_applied_fewer_at_a_time(manifests, width):
    assert compute_width(manifests) == width
