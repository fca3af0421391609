"""Published hashes are recomputed, and the member that differs is named."""
