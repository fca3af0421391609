"""Reconcile Kueue ResourceFlavors from the hardware and profiles of Nodes."""
