"""Decide who may change what: signatures, the trust policy, commit verification and provenance.

Start at `chain`, which walks the history and explains the design. For each commit, `signatures` finds the signer,
`changes` turns the changed documents into verbs, and `verify` checks those against the `policy`. The domains use only
`provenance`, which `attribution` builds, to ask who introduced a field.

The commands work in a `checkout`: `committing` signs a commit, and `review_branches` and `approvers` serve the review.
"""
