"""Validation of Network as Code data and IOSXEConfig documents."""
