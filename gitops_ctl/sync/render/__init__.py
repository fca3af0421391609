"""Turn the files of a Sync into objects with Helm, Kustomize and variable substitution. See ADR 27."""
