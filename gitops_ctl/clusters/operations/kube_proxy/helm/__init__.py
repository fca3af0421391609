"""The opt-in Helm Job that deploys Cilium: its spec, its values and its manifest, as pure functions."""
