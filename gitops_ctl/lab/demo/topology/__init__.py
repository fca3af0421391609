"""`gitops-ctl demo topology`: add racks to a Node inventory."""
