"""The code that manages switches and routers.

Three subpackages act on a CiscoDevice, and none imports another:

- `config` writes Network as Code to it. Start here.
- `upgrades` installs software on it, one device or a whole fleet.
- `nodes` gives it a Node, judges its health and runs the workers of its namespace.

They share the `worker` process, which alone has a device's credentials, and the values in `model`, with the budgets and
the Lease that keep two writers apart. What is specific to a vendor is in `drivers`. A driver builds on `yang`, which
turns data into trees and compares them, on the NETCONF and gNOI clients in `access`, and on `apps` for Pods on a
device.

`selftest` checks that one device behaves as those three subpackages assume. `recording` writes a device's replies to a
file that can be posted in public.
"""
