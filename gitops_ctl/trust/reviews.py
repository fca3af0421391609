"""A former import path that programs of earlier releases use; see docs/reference/python.md."""

from gitops_ctl.trust.verify.reviews import Review, ReviewEvidence

__all__ = ["Review", "ReviewEvidence"]
