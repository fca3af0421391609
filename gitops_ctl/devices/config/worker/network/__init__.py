"""Checks that a write leaves the network working. Start with `check`; `compare` has the rules."""
