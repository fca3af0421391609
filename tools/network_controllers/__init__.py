"""Derives the facts of the controller adapters from Cisco's Terraform providers and Network as Code modules."""
