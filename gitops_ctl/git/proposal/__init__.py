"""Reconcile Proposals into branches and pull requests."""
