"""The durable journal of claims on device operations."""
