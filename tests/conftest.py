"""Fixtures and rules for every test."""

import signal

import structlog
from hypothesis import settings

from gitops_ctl.app.registry import register_domains
from tests.support.cluster.control_plane import (
    audit_log,
    control_plane,
    kube_admin,
    kube_user,
    namespace,
    newest_control_plane,
    pytest_configure,
)
from tests.support.clusters.scheduling.control_planes import peer_plane
from tests.support.clusters.scheduling.kueue import kueue, kueue_manager, kueue_release
from tests.support.clusters.scheduling.nfd import nfd
from tests.support.devices.access.spacing import spaced_connections, unspaced_connections
from tests.support.git.forge.gitea import gitea, gitea_unsigned
from tests.support.logs import unconfigured_logs
from tests.support.runner.hypothesis_profiles import RANDOM
from tests.support.simulation.counts import pytest_terminal_summary

__all__ = [
    "audit_log",
    "control_plane",
    "gitea",
    "gitea_unsigned",
    "kube_admin",
    "kube_user",
    "kueue",
    "kueue_manager",
    "kueue_release",
    "namespace",
    "newest_control_plane",
    "nfd",
    "peer_plane",
    "pytest_configure",
    "pytest_terminal_summary",
    "spaced_connections",
    "unconfigured_logs",
    "unspaced_connections",
]

pytest_plugins = [
    "tests.support.runner.components",
    "tests.support.runner.levels",
    "tests.support.runner.libraries",
    "tests.support.runner.resumption",
    "tests.support.runner.sampling",
    "tests.support.runner.session",
    "tests.support.runner.turns",
]

# Rules are global to a process: register them up front, so that no test depends on which ran before it.
register_domains()


# structlog's default draws each traceback with all local variables, which can block a test's event loop for seconds.
structlog.dev.ConsoleRenderer.get_active().exception_formatter = structlog.dev.plain_traceback

# A script's background job ignores SIGINT, and so would each command that a test stops with Ctrl-C.
if signal.getsignal(signal.SIGINT) is signal.SIG_IGN:
    signal.signal(signal.SIGINT, signal.default_int_handler)

# The same examples in each run, so that a change is judged by what it changes; `make soak` draws others each time.
# How long an example takes says something about the machine, not about the law.
settings.register_profile("everyday", deadline=None, derandomize=True)
settings.register_profile(RANDOM, deadline=None)
settings.load_profile("everyday")
