"""Rules for documents beyond their schemas.

A domain registers its rules in `document_rules` (one document), `set_rules` (several), `tree_rules` (other files) or
`holds`.
"""
