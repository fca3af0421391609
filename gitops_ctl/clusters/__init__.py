"""Operations on Kubernetes clusters that go beyond applying objects.

- `kube_proxy` moves a Talos cluster between kube-proxy and Cilium's replacement, through the client in `talos`.
- `scheduling` turns a rack inventory into Node labels and Kueue quotas, and runs ModelDeployments.
"""
