"""Keeps `Problem`, the former name of `Diagnostic`, importable for older programs; see docs/reference/python.md."""

from gitops_ctl.documents.diagnostic import Diagnostic

Problem = Diagnostic
