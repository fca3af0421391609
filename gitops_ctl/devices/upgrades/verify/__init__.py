"""Recomputes the hashes that rollouts and related objects publish, and names the field that differs."""
