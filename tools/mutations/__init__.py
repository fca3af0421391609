"""Remove guards from the source one at a time, and check that `make test` notices each.

`mutations.toml` lists the edits. `python -m tools.mutations` runs them all, or those whose file is named.
"""
