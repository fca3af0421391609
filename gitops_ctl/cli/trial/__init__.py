"""`gitops-ctl try`: its options, its report and its example. The work is in `workflows.trial`."""
