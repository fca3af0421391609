"""A client library for forges: pull requests, reviews and commit statuses behind one protocol."""
