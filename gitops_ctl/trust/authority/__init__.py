"""Who may change the documents that decide a write to a device or a network controller (ADR 47)."""
