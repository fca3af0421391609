"""A former import path that programs of earlier releases use; see docs/reference/python.md."""

from gitops_ctl.documents.diagnostic import Diagnostic

Problem = Diagnostic
