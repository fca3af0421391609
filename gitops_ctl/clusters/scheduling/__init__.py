"""Topology-aware scheduling: turns an inventory into Node labels, profiles, Kueue flavors and queue quotas."""
