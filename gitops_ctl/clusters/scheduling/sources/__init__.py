"""Reconcile TopologySources into Node labels."""
