"""The gNOI server of a simulated switch: the OS, System, File and certificate services, with fault injection.

By default it follows the specification strictly. Its state is a JSON file that it shares with the NETCONF server in
`simulators.iosxe`.
"""
