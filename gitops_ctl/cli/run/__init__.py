"""Entry points of the manager, the workers and the pull request check."""

from gitops_ctl.core.system.imports import import_without

import_without("structlog", "rich")  # 5 MiB for tracebacks that we never print
