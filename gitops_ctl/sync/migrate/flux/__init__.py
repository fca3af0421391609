"""Convert Flux Kustomizations, HelmReleases and ResourceSets."""
