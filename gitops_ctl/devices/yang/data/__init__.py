"""Shows a device configuration, and changes to it, by the keys of its YAML data rather than by YANG paths.

Start with `tree`.
"""
