"""Pure planners for the migration between kube-proxy and Cilium."""
