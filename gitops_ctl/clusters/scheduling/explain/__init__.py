"""Explain and preview scheduling decisions for the command line."""
