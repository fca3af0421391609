"""What only tests need of the Talos simulator: an admin endpoint for faults, and request forwarding."""
