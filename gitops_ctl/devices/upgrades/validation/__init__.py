"""Validation of rollout, device and fleet policy documents in Git."""
