"""Runs Pods as applications hosted on a device: the values (`model`), the next step (`plan`), `inputs` and status.

This package does no I/O. A driver translates the Pod and sends the steps. `worker/node/pods.py` runs the loop.
"""
