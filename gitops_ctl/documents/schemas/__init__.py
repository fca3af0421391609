"""Schemas of built-in and custom kinds.

Start at `catalog`, which finds the schema of a document.
"""
