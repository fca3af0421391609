"""Applies IOS commands to a device's Network as Code data, in order and as IOS would. No I/O.

Start at `apply.apply_ticket`, which follows the modes. `lookup` reads each line, `effects` says which lines it takes
away and adds, and `editor` changes the data so that it has exactly the resulting lines.
"""
