"""Proposals that a rollout opens for people to merge, and their descriptions."""
