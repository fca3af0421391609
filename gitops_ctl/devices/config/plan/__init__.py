"""Pure planners: the changes for one device, and the order of devices in a fleet."""
