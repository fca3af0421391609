"""Move a Talos cluster between kube-proxy and Cilium's kube-proxy replacement.

`plan` has the checks and steps of the migration. `values` finds Cilium's Helm values in Git, and `helm` deploys them.
"""
