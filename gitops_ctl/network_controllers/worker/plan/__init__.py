"""Pure planning: from a document, an observation and the journal to drift and operations."""
