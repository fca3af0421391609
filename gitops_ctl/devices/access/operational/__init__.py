"""Read and parse the operational state of a device."""
