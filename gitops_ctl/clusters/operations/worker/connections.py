"""Connections to real machines through the Talos API."""

from contextlib import AbstractAsyncContextManager
from functools import lru_cache

from gitops_ctl.clusters.operations.worker.observe.machine import Connect, MachineConnection, MachineSpec
from gitops_ctl.clusters.talos.client import TalosClient
from gitops_ctl.clusters.talos.talosconfig import parse_talosconfig
from gitops_ctl.core.clock import Clock


def build_connector(clock: Clock) -> Connect:
    """Return a function that opens a new Talos API connection from a machine's spec and a talosconfig.

    Invalid credentials or addresses fail before anything is sent.
    """
    # The cache is keyed by content, so a replaced talosconfig takes effect immediately.
    parsed = lru_cache(maxsize=8)(parse_talosconfig)

    def connect(spec: MachineSpec, talosconfig: bytes) -> AbstractAsyncContextManager[MachineConnection]:
        return TalosClient.connect(
            spec.address,
            talosconfig=parsed(talosconfig),
            clock=clock,
            expect=spec.expected,
            endpoint=spec.endpoint,
        )

    return connect
