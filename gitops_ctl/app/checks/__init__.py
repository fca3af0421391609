"""The child processes in which the manager checks what a repository contains, with the rules of all domains.

`pull_request` checks one pull request, and `spare` is started ahead of one. `git/source` starts them.
"""

from gitops_ctl.core.system.imports import import_without

import_without("structlog", "rich")  # 5 MiB for tracebacks that we never print
