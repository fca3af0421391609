"""The nac commands."""
