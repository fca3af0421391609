"""Logs, metrics, and the HTTP endpoints for probes and scrapes.

Start at `metrics`: each kind of process has one subclass of `ProcessMetrics`, from which the reference page is generated.
"""
