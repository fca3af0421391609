"""Simulated switches that run in the background, for `gitops-ctl lab`."""
