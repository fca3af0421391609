"""`gitops-ctl backup` and `gitops-ctl restore`."""
