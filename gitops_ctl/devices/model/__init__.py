"""Devices, their Nodes and the fleet policy as immutable values. No I/O and no clock."""
