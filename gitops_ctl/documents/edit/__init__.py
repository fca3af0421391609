"""Edit YAML documents in place, keeping comments and layout.

Start at `editor`.
"""
