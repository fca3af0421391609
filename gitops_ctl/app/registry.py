"""The list of domains whose document rules and Sync hooks are installed in a process.

Domains do not import each other or the Sync controller, and importing one registers nothing. The manager, `check`,
`diff` and the pull request check all call `register_domains`, so they validate documents with the same rules.
"""

from collections.abc import Mapping
from importlib import import_module
from typing import Final

from gitops_ctl.clusters.scheduling.options import SchedulingOptions

DOMAINS: Final = ("trust", "cluster_operations", "iosxe", "nodes", "network_controllers", "upgrades", "scheduling")
"""Modules of `app.domains`, imported on first use. Rules for the same kind run in this order."""


def register_domains(
    scheduling: SchedulingOptions | None = None, *, nodes: Mapping[str, Mapping[str, str]] | None = None
) -> None:
    """Register the document validation rules and Sync hooks of every domain.

    A repeated call only replaces `scheduling` and `nodes`.

    Args:
        scheduling: options that the scheduling rules depend on; None for the defaults.
        nodes: labels by Node name, to validate TopologySources against; None if they are unknown.
    """
    for name in DOMAINS:
        import_module(f"gitops_ctl.app.domains.{name}").register()
    from gitops_ctl.clusters.scheduling.validation.rules import configure  # noqa: PLC0415 - as lazy as the domains

    configure(scheduling or SchedulingOptions(), nodes=nodes)
