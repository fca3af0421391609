"""Who holds which device: the ledger of reservations with its budgets, and the lock on each device."""
