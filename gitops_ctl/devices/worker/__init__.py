"""The device workers, which are the only processes that connect to switches.

`node` writes the status of each device's Node. `network` samples devices, runs preflights, and hosts the upgrade worker
(`rollout.worker`) and the configuration worker (`iosxe.worker`).
"""
