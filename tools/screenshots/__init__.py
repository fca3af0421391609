"""Take the screenshots of the manual from the running product."""
