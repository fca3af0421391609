"""Fetch and push in child processes."""
