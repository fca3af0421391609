"""The Terraform functions that templates can call."""
