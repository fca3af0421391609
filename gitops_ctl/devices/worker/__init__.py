"""The device workers, which are the only processes that connect to switches.

`node` writes the status of each device's Node and runs its Pods. `network` samples devices, runs preflights, and hosts
the upgrade worker (`upgrades.worker`) and the configuration worker (`config.worker`). Start with `device_context`, the
state that both keep for each device. What differs between network operating systems comes from `drivers.operations`.
"""
