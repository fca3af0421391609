"""Checks that a write leaves the network working. Start with `write_guard` and `check`.

The rules are in `gitops_ctl.devices.access.operational`: see `compare`, `interface_excuses` and `need_routes` there.
"""
