"""Logs and metrics. Every layer may import this package."""
