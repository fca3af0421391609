"""Telemetry: an IOSXETelemetry asks for samples of a device, and the network worker serves them as metrics.

Start at `worker`. `requests` checks a spec, `streams` keeps its subscriptions open, and `series` holds their numbers.
"""
