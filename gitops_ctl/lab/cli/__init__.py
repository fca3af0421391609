"""`gitops-ctl lab`: simulated switches, as an example or for the rehearsal of a repository."""
