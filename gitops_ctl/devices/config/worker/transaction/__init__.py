"""The NETCONF transaction that applies a configuration change and recovers from interruptions."""
