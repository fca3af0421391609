"""`gitops-ctl pause` and `resume`. Start at `command`; `api.write_holds` explains what a pause is."""
