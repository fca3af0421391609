"""What only tests need of the gNOI simulator: a process with an admin endpoint for faults, and a second dialect."""
