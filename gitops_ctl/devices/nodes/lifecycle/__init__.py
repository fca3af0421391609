"""Reconcile CiscoDevices and their Nodes."""
