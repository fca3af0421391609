"""VRFs and networks. Start with `model.py`, which says how they become entries."""
