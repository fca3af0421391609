"""The node worker, which maintains the Node of each device."""
