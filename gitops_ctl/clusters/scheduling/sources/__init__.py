"""Reconcile TopologySources into NodeFeatures, which Node Feature Discovery turns into Node labels."""
