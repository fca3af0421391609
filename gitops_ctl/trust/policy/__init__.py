"""Parse, check and edit trust policies.

`parser` reads a file into the `model`, which answers who may do what. `template` writes the first policy, `editing`
extends one, and `public_keys` reads the keys for both.
"""
