"""Keeps `TreeLimits`, the former name of `ParseLimits`, importable; see docs/reference/python.md."""

from gitops_ctl.documents.parsing.yaml_parser import ParseLimits

TreeLimits = ParseLimits
