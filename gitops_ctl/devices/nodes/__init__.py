"""Managed topology: the Nodes, identity, health evidence and workers of CiscoDevices."""
