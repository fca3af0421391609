"""A former import path that programs of earlier releases use; see docs/reference/python.md."""

from gitops_ctl.trust.verify.first_seen import FirstSeen, SeenTip

__all__ = ["FirstSeen", "SeenTip"]
