"""The path from which scripts import this simulator in a checkout of 0.3.0. It is now part of the package."""

from gitops_ctl.lab.simulators.controllers.nexus_dashboard.server import NexusDashboardSimulator

__all__ = ["NexusDashboardSimulator"]
