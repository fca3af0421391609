"""The child process in which the manager checks one pull request, with the rules of all domains."""

import sys

import msgspec

from gitops_ctl.app.registry import register_domains
from gitops_ctl.cli.run import pull_nac, pull_rollout_preview
from gitops_ctl.clusters.scheduling.options import SchedulingOptions
from gitops_ctl.git.source.checks.sandbox import serve


def prepare(settings: str) -> None:
    """Register all rules and previews. Empty `settings` select the default options."""
    register_domains(msgspec.json.decode(settings, type=SchedulingOptions) if settings else None)
    pull_rollout_preview.register()
    pull_nac.register()


if __name__ == "__main__":
    serve(sys.argv[1:], prepare=prepare)
