"""The modules that the processes of forks.py import in advance."""

import gc
from importlib import import_module

gc.disable()
for _name in (
    "pkgutil",
    "kubernetes.aio.config",
    "kubernetes.aio.client.configuration",
    *(f"tests.support.{name}" for name in ("runner.cli", "core.repository.children", "core.repository.forks")),
    *(
        f"gitops_ctl.cli.commands.{name}"
        for name in (
            "bootstrap",
            "control",
            "diff",
            "events",
            "explain",
            "follow",
            "pause",
            "plan",
            "report",
            "resume",
            "status",
        )
    ),
    *(f"gitops_ctl.cli.{name}.command" for name in ("commit", "onboard", "upgrade")),
    "gitops_ctl.cli.commit.plan_command",
    "gitops_ctl.cli.run.manager",
    "gitops_ctl.cli.run.cluster_worker",
    "gitops_ctl.clusters.operations.worker.worker",
    "gitops_ctl.clusters.operations.worker.connections",
    "gitops_ctl.core.repository.remote.push_child",
    # The commands import these only while they run.
    "gitops_ctl.devices.config.explain.status_differences",
    "gitops_ctl.devices.drivers.iosxe.config.driver",
    "gitops_ctl.notify.trouble.expiry",
    "gitops_ctl.server.state",
):
    import_module(_name)
gc.freeze()
gc.enable()
