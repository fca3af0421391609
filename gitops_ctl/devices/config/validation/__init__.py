"""Validates Network as Code data (`project`) and configuration objects (`spec`) with the dialect of their driver."""
