"""A local system as a systemd service, and the access of its users."""
