"""`gitops-ctl demo topology`: racks come into an inventory."""
