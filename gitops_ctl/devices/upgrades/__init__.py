"""Software rollouts: freeze a plan, have it approved in Git, and upgrade the devices within the fleet's budgets.

The manager and a worker share the work, and talk only through one IOSXESoftwareUpgrade per device:

1. `plan` freezes the targets, sources and limits, and hashes them. An approval names that hash.
2. `steps` admits one target at a time: lock the device, reserve it in the `ledger`, create its upgrade, and grant it.
3. `worker` claims each request before it sends it, so that none is sent twice.
4. `steps` releases the device only when the outcome is proven and the device has stayed healthy.

Time alone never frees a device, because a silent switch may still be reloading. Start with `RolloutPipeline.run` in
`pipeline`, which is one reconcile. `evaluate` has its pure decisions, which `explain` repeats for the command line.
`plan_action` in `worker.plan` has the steps of one device.
"""
