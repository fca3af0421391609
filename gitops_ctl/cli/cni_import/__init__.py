"""`gitops-ctl cni import`: its options, and the order of its steps."""
