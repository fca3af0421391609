"""Validation rules for documents beyond their schemas.

Other packages register their rules in `document_rules` (for one document), `set_rules` (for several) or `holds`.
"""
