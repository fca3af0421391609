"""Convert Flux Kustomizations and HelmReleases."""
