"""`gitops-ctl demo rollout`: twelve switches are upgraded."""
