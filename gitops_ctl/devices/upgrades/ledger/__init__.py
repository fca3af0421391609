"""Device ownership: the reservation ledger, its budgets, and the per-device lock."""
