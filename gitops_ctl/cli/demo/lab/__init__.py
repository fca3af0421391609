"""`gitops-ctl demo lab`: from a signed commit to the cluster."""
