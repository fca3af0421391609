"""What only tests need of the Talos simulator: an admin endpoint for faults, and request forwarding."""

from gitops_ctl.lab.simulators.talos import cosi

__all__ = ["cosi"]  # for scripts that replace entries of `cosi.RESOURCES` before they call `main`
