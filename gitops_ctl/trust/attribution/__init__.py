"""Find the commit and signer that introduced a field or document.

Start at `build`. `introducers` follows one value back through the history.
"""
