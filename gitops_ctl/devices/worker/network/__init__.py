"""The network worker, which holds device credentials and sessions."""
