"""The transaction that applies a change through a driver's session, and recovers from interruptions. Start with `run`."""
