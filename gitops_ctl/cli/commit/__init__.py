"""`gitops-ctl commit`. Start at `flow`, which has the steps that every committing command takes."""
