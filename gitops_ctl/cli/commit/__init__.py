"""`gitops-ctl commit`."""
