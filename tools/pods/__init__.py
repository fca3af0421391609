"""Run the image and the chart in real Pods: `make test-pods`."""

CANNOT_RUN = 77
"""The exit status on a machine that can run no Pod."""
