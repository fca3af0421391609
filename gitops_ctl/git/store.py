"""A former import path that programs of earlier releases use; see docs/reference/python.md."""

from gitops_ctl.core.repository.store import ObjectStore

__all__ = ["ObjectStore"]
