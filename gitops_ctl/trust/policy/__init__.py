"""Parse and check trust policies.

`parser` reads a file into the `model`, which answers who may do what.
"""
