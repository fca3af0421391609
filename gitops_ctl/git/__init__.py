"""The controllers that work with a Git server: sources, proposals and the forge clients."""
