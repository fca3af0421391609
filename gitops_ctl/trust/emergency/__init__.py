"""An *emergency*: one person reverts one accepted change without a review, and a second one ratifies it later (ADR 148).

Start with `rule`, which the verifier calls.
"""
