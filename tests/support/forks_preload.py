"""What the processes of forks.py have imported before they begin."""

import gc
from importlib import import_module

gc.disable()
for _name in (
    *("pkgutil", "kubernetes.aio.config", "kubernetes.aio.client.configuration"),
    *(f"tests.support.{name}" for name in ("cli", "git_children", "git_forks")),
    *(f"gitops_ctl.cli.{name}" for name in ("bootstrap", "control", "diff", "events", "explain", "report", "status")),
    *(
        "gitops_ctl.cli.manager",
        "gitops_ctl.cli.worker",
        "gitops_ctl.cni.worker.room",
        "gitops_ctl.cni.worker.connecting",
    ),
    "gitops_ctl.git.push_child",
):
    import_module(_name)
gc.freeze()
gc.enable()
