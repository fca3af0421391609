"""A former import path that programs of earlier releases use; see docs/reference/python.md."""

from gitops_ctl.documents.parsing.yaml_parser import ParseLimits

TreeLimits = ParseLimits
