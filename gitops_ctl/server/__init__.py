"""A complete system on one machine: a real control plane as ordinary processes on the loopback address."""
