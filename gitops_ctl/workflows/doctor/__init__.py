"""The checks of `gitops-ctl doctor` that read the cluster, and its `bundle` for a bug report. Start at `cluster`."""
