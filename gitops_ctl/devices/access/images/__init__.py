"""Download software images, and keep them in the spool, a cache on the local disk."""
