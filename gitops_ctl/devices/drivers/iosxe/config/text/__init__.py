"""Checks a configuration from NETCONF against the text of `show running-config`.

`comparison` finds the lines that NETCONF does not show, and `masking` takes the secrets out of those.
"""
