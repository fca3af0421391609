"""The part of device configuration that runs in the network worker and holds credentials. Start with `reconciler`."""
