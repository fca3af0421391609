"""`gitops-ctl follow`."""
