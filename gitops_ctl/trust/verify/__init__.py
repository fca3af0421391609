"""Verify and authorize one commit or tag.

Start at `commit`: `signers` identifies the signer, and `authorize` applies the rules. The other modules treat merges,
reviews and consents.
"""
