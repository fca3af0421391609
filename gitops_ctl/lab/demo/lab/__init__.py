"""`gitops-ctl demo lab`: apply Kubernetes objects from signed commits."""
