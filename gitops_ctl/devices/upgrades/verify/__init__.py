"""Recomputes published hashes and names the field that differs."""
