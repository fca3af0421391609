"""Vendor-neutral types for the operational state of a device (`model`), and the conclusions drawn from it."""
