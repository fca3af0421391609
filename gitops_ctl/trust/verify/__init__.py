"""Verify the signature of one commit or tag, and authorize it against the trust policy.

Start at `commit`: `signers` identifies the signer, and `authorize` applies the rules. The other modules handle merges,
reviews, consents, revocations, tags and first-seen times.
"""
