"""A lock for tests that create or delete kube-proxy objects, whose names are fixed, on the shared control plane."""

import fcntl
from collections.abc import Iterator
from contextlib import contextmanager

from tests.support.cluster.control_plane import ControlPlaneHandle


@contextmanager
def kube_proxy_turn(plane: ControlPlaneHandle) -> Iterator[None]:
    """As long as this lasts no other test of the run touches them."""
    with plane.kubeconfig.with_suffix(".kube-proxy-turn").open("ab") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield
