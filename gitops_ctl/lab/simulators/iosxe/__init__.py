"""Simulated IOS-XE switches.

`switch` and `server` simulate a configurable switch, served over SSH from this process. `state` and `netconf` simulate
an upgradable switch: one state file, served through NETCONF here and through gNOI by `simulators.gnoi`.
"""
