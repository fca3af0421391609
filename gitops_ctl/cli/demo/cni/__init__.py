"""`gitops-ctl demo cni`: from kube-proxy to Cilium and back."""
