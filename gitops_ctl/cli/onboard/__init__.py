"""`gitops-ctl onboard`: from names and addresses of switches to their first comparison with Git."""
