"""`gitops-ctl demo`: from a signed commit to the cluster."""
