"""Entry points of the manager, the workers and the pull request check."""

from gitops_ctl.kube.telemetry.plain_structlog import import_structlog_without_rich

import_structlog_without_rich()
