"""Explain the state of a rollout and of its targets."""
