"""Locate and edit Cilium's Helm values in a repository."""
