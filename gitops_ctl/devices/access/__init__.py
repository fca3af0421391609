"""Clients for network devices (NETCONF and gNOI) and for image servers. Only workers import it."""
