"""`gitops-ctl demo cni`: migrate from kube-proxy to Cilium and back."""
