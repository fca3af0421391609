"""Stateful HTTPS simulators of network controllers."""
