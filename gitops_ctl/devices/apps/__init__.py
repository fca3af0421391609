"""Pods as IOS-XE applications: translation, the next step, and the NETCONF requests."""
