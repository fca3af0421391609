"""Reconcile ClusterQueues, including drains and migrations between flavors."""
