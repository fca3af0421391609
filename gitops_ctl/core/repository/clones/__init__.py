"""The cache of local clones and its garbage collection."""
