"""First-time setup: `gitops-ctl init`, signing keys, edits of the trust policy, and parts of `bootstrap`."""
