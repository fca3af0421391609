"""Operations on Kubernetes clusters that go beyond applying objects.

- `operations` moves a Talos cluster to Cilium's kube-proxy replacement and maintains it, through the client in `talos`.
- `scheduling` turns a rack inventory into Node labels and Kueue quotas, and runs ModelDeployments.
"""
