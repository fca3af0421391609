"""The import path in 0.1.0 of 2026-12-26, which programs still use; see docs/reference/python.md."""

from gitops_ctl.trust.verify.first_seen import FirstSeen, SeenTip

__all__ = ["FirstSeen", "SeenTip"]
