"""The Kubernetes control plane as processes or in kind, and its simulated Nodes. Start at `control_plane.py`."""
