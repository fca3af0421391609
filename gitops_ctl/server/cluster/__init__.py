"""The local control plane and its add-ons."""
