"""Simulated IOS-XE switches.

`switch` and `server` are a switch that can be configured, served over SSH from this process. `state` and `netconf` are
a switch that can be upgraded: one state file, seen through NETCONF here and through gNOI by its other half.
"""
