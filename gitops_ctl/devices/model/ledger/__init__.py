"""The reservation ledger and its stored form."""
