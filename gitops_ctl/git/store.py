"""The import path up to 0.1.0 of 2026-12-28, which programs still use; see docs/reference/python.md."""

from gitops_ctl.core.repository.store import ObjectStore

__all__ = ["ObjectStore"]
