"""Observe Talos machines, Cilium and kube-proxy in a target cluster."""
