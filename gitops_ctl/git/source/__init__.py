"""The GitSource controller: fetch a ref, verify its history and publish accepted revisions."""
