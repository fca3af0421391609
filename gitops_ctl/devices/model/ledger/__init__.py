"""The reservation ledger: the one list of the devices that any rollout holds.

A budget spans many devices and rollouts, but Kubernetes has no transaction across objects. If each reservation were an
object, two writers could both count one free slot and both take it. So all reservations are in one ConfigMap, and
counting and adding one is a single compare-and-swap.

A record is Reserved before its upgrade is created, Bound once it names that upgrade, and Granted when the worker may
start. It counts against the budgets until it is removed, which needs proof that the device is no longer changing. It
never expires, because a silent device may be reloading. For the same reason a damaged, emptied or replaced ledger is an
error and is never repaired: an empty one would offer the slots of devices that are down.

`model` has the records and `codec` their stored form. `devices/upgrades/ledger` changes and stores them.
"""
