"""Detect and report drift, and rate-limit its repair.

`report` finds which fields differ and who changed them, by `diff` against a dry run. `ignored` keeps the fields of
`spec.ignoreFields`, and `backoff` slows the repairs when another writer keeps reverting them.
"""
