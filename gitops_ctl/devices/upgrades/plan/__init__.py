"""Turns a rollout's spec into a frozen, hashed plan, and parses published plans. No I/O."""
