"""Clients for devices (`netconf`, `gnoi`) and image servers (`images`), and the worker's claim `journal`.

Nothing here knows a vendor. A call that changes a device is never retried: it returns a `CallOutcome` (`outcome`), which
may be unknown, and the caller then observes the device. Drivers fill the types of `operational` for that.
"""
