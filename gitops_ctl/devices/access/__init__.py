"""Clients for devices (`netconf`, `gnoi`) and image servers (`images`), and the worker's local `journal`.

Vendor-specific logic is in the drivers, which report a device's state in the types of `operational`. A call that
changes a device is not retried: it returns a `CallOutcome` (`outcome`). If that is unknown, the caller reads the
device's state to find out.
"""
