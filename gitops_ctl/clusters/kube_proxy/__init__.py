"""Kube-proxy migration: moves a Talos cluster between kube-proxy and Cilium's kube-proxy replacement."""
