"""Download and spool software images."""
