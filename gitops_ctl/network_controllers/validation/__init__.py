"""Validation of network controller documents and of their raw data."""
