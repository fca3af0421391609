"""The part of device configuration that runs in the network worker and holds credentials. Start with `pipeline`.

A change passes through these modules, in this order:

- `worker` watches the objects, and `reconciler` decides when a device is contacted.
- `pipeline` runs one reconcile: `planner` compares the device with the spec, and `decision` says what follows.
- `writer` holds the Lease and stores each step, while `transaction` talks to the device and `network_check` checks it.
- `status` builds the new status, and `store` writes it.
"""
