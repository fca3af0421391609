"""`gitops-ctl demo controllers`: report and apply sites and IP pools on a Catalyst Center."""
