"""Post commit statuses and pull request comments to the forge."""
