"""Decisions about a frozen rollout and its status. Nothing here writes."""
