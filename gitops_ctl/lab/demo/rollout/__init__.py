"""`gitops-ctl demo rollout`: upgrade twelve switches."""
