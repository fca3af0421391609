"""Pure planners of the manager: which devices may be written now. Start with `fleet`, which calls the others.

- A *grant* is the manager's decision on one generation of one object, in `status.grant`.
- A *slot* is a grant that lets the worker change the device now. `slots`, `pace` and `cabling` limit their number.
- The *devices of a commit* are those whose spec it introduced; see `commits`. Its `canary` is written first.
- A *wave* is the devices that are written at the same time.
- A *halt* is a failed write that stops the other devices of its commit; see `halts` and `undo`.
- An object is *settled* once its device has had the current generation.
"""
