"""The Network as Code data model: loading, merging and resolving, without Kubernetes or device access."""
