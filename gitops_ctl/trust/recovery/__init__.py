"""Recovery commits, which take the place of rejected commits without a force push (ADR 0030).

Start at `search`, which has the rules. `stall` and `revert` prepare a recovery in a checkout.
"""
