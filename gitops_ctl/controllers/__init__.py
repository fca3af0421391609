"""Network controllers such as Catalyst Center: one isolated worker per endpoint, and its adapters."""
